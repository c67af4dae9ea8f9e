package why

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/record/diagnosis"
	"senkei/harness/record/signature"
	"senkei/internal/base/gostack"
	"senkei/internal/gosim/trace"
	"senkei/internal/run/experiment"
)

// decideAt returns a scene whose search has ended at a step of the given host, with these counts on either side.
func decideAt(host string, before, after diagnosis.Share) *scene {
	s := newScene()
	s.failure = experiment.NewTarget(nil, nil).MovedTo(panicked)
	stack := s.stack("running", "append")
	e := s.add(trace.Event{Kind: trace.Pass, Node: host, Process: 1, At: time.Second, Goroutine: 7, Stack: stack})
	s.setTrace(s.written)

	before.Step, before.At = e.Step-1, e.At
	after.Step, after.At = e.Step, e.At
	s.before, s.after, s.isExact = before, after, true
	return s
}

func (s *scene) summary() string {
	return strings.Join(s.conclude([]diagnosis.Share{s.before, s.after}, nil).Summary, "\n")
}

func TestAStepIsDecisiveOnlyBeyondChance(t *testing.T) {
	all := diagnosis.Share{Failed: finalFailures}
	for _, c := range []struct {
		before, after diagnosis.Share
		isDecisive    bool
	}{
		{diagnosis.Share{Failed: 10, Passed: 1, Other: 20}, diagnosis.Share{Failed: 12, Other: 17}, false},
		{diagnosis.Share{Passed: 1}, all, false},
		{diagnosis.Share{Failed: 7, Passed: 1}, all, false},
		{diagnosis.Share{Failed: 4, Passed: 4}, all, false},
		{diagnosis.Share{Failed: 3, Passed: 5}, all, true},
		{diagnosis.Share{Failed: 12, Passed: 12}, all, true},
		{diagnosis.Share{Passed: 4}, all, true},
	} {
		s := decideAt("n1", c.before, c.after)
		require.Equal(t, c.isDecisive, len(s.runningEvidence().observations) > 0, c)
		require.Equal(t, c.isDecisive, strings.Contains(s.summary(), "became certain"), c)
		require.Equal(t, !c.isDecisive, strings.Contains(s.summary(), "may be chance"), c)
	}
}

func TestAFailureDoesNotBecomeCertainIfNothingPassedBefore(t *testing.T) {
	all := diagnosis.Share{Failed: finalFailures}

	summary := decideAt("n1", diagnosis.Share{Other: 8}, all).summary()
	require.NotContains(t, summary, "certain")
	require.Contains(t, summary, "No continuation passed from the earlier step: 8 of 8 had another failure")

	summary = decideAt("n1", diagnosis.Share{Passed: 3, Other: 5}, all).summary()
	require.Contains(t, summary, "certain")
	require.NotContains(t, summary, "No continuation passed")
}

func TestStepsOfOneMillisecondAreToldApart(t *testing.T) {
	s := decideAt("n1", diagnosis.Share{Passed: 4}, diagnosis.Share{Failed: 10, Other: 5})
	s.isExact = false
	s.after.Step += 2
	s.after.At += time.Microsecond
	require.Contains(t, s.summary(), "From 3 steps later, 10 of 15 fail")

	s.after.Failed = finalFailures
	s.after.Other = 0
	require.Contains(t, s.summary(), "within 3 steps, at 1.000 s.")

	s.after.At += ms
	require.Contains(t, s.summary(), "between 1.000 s and 1.001 s")
}

func TestADecisiveStepOfAClientProgramIsNoPlace(t *testing.T) {
	s := decideAt(trace.ClientHost, diagnosis.Share{Passed: 8}, diagnosis.Share{Failed: finalFailures})
	ev := s.runningEvidence()
	require.NotEmpty(t, ev.observations)
	require.Empty(t, ev.observations[0].site)
}

func TestADeathInFatalfIsThatOfItsCaller(t *testing.T) {
	stack := gostack.Stack{{Function: "example.com/log.write"}, {Function: "example.com/log.(*Logger).Fatalf"}, {Function: "main.open"}}
	require.Equal(t, stack[2:], trimFatalLogger(stack))

	stack[1].Function = "main.fatalities"
	require.Equal(t, stack, trimFatalLogger(stack))
}

func TestAFewFailuresOfAnUnfinishedSearchAreNoMoment(t *testing.T) {
	for failed, isSettled := range map[int]bool{firstFailures: false, finalFailures: true} {
		s := newScene()
		s.failure = experiment.NewTarget(nil, nil).MovedTo(signature.Signature{Property: signature.Linearizability})
		s.read = readOp("n1", "1", 3*time.Second)
		s.before = diagnosis.Share{Step: 10, At: 500 * ms, Passed: shareRuns}
		s.after = diagnosis.Share{Step: 90, At: time.Second, Failed: failed}

		d := s.conclude([]diagnosis.Share{s.before, s.after}, nil)
		require.Equal(t, isSettled, s.moment() == s.after.At)
		require.Equal(t, isSettled, d.Found == diagnosis.Period)
	}
}
