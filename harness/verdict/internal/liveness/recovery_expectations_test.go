package liveness

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
	"senkei/nemesis"
)

func TestMissingRecoveryIsReported(t *testing.T) {
	kill := nemesis.Schedule{{At: 2 * time.Second, For: 2 * time.Second, Fault: nemesis.Kill{Targets: on("n1")}}}
	p := Availability{Nodes: five, Applied: kill, Periods: periodsOf(kill, five, 8*time.Second), Within: time.Minute}
	summary := func(afterKill history.Outcome) string {
		ops := []history.Op{write(1, 1.1, history.OK), write(5, 5.1, afterKill)}
		return strings.Join(scan(p, history.History{Ops: ops}).Because(), "\n")
	}
	require.Regexp(t, `no write succeeded .* until the clients stopped`, summary(history.Failed))
	require.NotContains(t, summary(history.OK), "until the clients stopped")
}

func TestRecoveryIsUnknownIfItCouldNotBeTested(t *testing.T) {
	const s = time.Second
	finalRead := history.Op{In: history.Input{F: history.Read}, Outcome: history.OK, Start: 15 * s, End: 15 * s}
	refused := []history.Op{write(5, 5.1, history.Failed), write(10.5, 10.6, history.Failed), finalRead}
	for _, c := range []struct {
		name    string
		fault   nemesis.Fault
		periods []Period
	}{
		{"no majority during a step without a fault", nil, []Period{{0, 11 * s, Lost}, {11 * s, 16 * s, Healthy}}},
		{"the majority is lost again", nil, []Period{{0, 5 * s, Healthy}, {5 * s, 16 * s, Lost}}},
		{"never a majority", nil, []Period{{0, 16 * s, Lost}}},
		{"no majority after the fault", nemesis.Kill{}, []Period{{0, 4 * s, Healthy}, {4 * s, 16 * s, Lost}}},
		{"the clients stop too soon", nemesis.Kill{}, []Period{{0, 10 * s, Lost}, {10 * s, 11 * s, Healthy}}},
	} {
		step := nemesis.Step{
			At: 4 * s, For: 6 * s, Fault: c.fault, Expect: nemesis.Expectations{{Of: nemesis.ExpectRecovery, Is: "2s"}},
		}
		run := newScene(growing, refused...)
		v := scan(Expectations{Expected: nemesis.Schedule{step}.Expectations(), Observations: run.observations, Periods: c.periods},
			run.history)
		assert.Equal(t, checker.Unknown, v.Status, "%s: %s", c.name, v.Parts[0].Reason)
	}
}

func TestAShortStepWithoutAWriteDoesNotShowAvailability(t *testing.T) {
	step := nemesis.Step{At: 4 * time.Second, For: time.Second, Expect: nemesis.Expectations{{Of: nemesis.ExpectAvailable, Is: "true"}}}
	for outcome, want := range map[history.Outcome]checker.Status{history.OK: checker.Valid, history.Failed: checker.Unknown} {
		run := newScene(growing, write(5.5, 5.6, outcome), write(9, 9.1, history.OK))
		v := scan(Expectations{Expected: nemesis.Schedule{step}.Expectations(), Observations: run.observations}, run.history)
		assert.Equal(t, want, v.Status, v.Parts[0].Reason)
	}
}
