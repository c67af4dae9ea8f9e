package hunt

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness"
)

func TestASlowStartIsExplainedOnce(t *testing.T) {
	var told []string
	h := &Hunt{Progress: func(line string) { told = append(told, line) }}
	starting := func(number int, began time.Time, line string) *run {
		r := &run{number: number, service: &serviceWatch{began: began}}
		r.service.Startup(line)
		return r
	}
	const cause = "still waiting for n1: it answered 404"
	playing := []*run{
		starting(1, time.Now().Add(time.Hour), "starting 3 nodes"),
		starting(2, time.Now().Add(-time.Hour), cause),
		starting(3, time.Now().Add(-time.Hour), cause),
	}

	h.noteSlowStarts(playing)
	h.noteSlowStarts(playing)
	require.Equal(t, []string{"run 2: " + cause}, told)
}

func TestAnInterruptedStartGivesItsCause(t *testing.T) {
	var told []string
	h := &Hunt{Progress: func(line string) { told = append(told, line) }}
	r := &run{number: 1, service: &serviceWatch{}, stopped: true, err: fmt.Errorf("it answered 404 (%w)", context.Canceled)}

	require.NoError(t, h.finishUnstarted(t.Context(), r))
	require.Len(t, told, 1)
	require.Contains(t, told[0], "it answered 404")
}

func TestASingleNodeThatCrashesBeforeItServesIsNamed(t *testing.T) {
	h := newHunt()
	h.Judge = func(context.Context, harness.Dir) (harness.Result, error) {
		return harness.Result{Failures: harness.Failures{{Reason: "n1 panicked"}}}, nil
	}
	r := &run{attacks: []*Attack{{Nodes: 1}}, service: &serviceWatch{}, unproven: true}

	require.NoError(t, h.finishUnstarted(t.Context(), r))
	require.Regexp(t, "A single node was not tested.*n1 panicked", h.conclude().Warnings)
}
