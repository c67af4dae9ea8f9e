package hunt

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness"
)

func lacksRule(r *fakeRun) {
	r.result.Checks = checker.Verdict{Parts: []checker.Verdict{{Kind: checker.NotUnderstood, Reason: "add a rule for status 418"}}}
}

func TestAMisunderstoodAnswerEndsTheHunt(t *testing.T) {
	f := newFakeHunt(t, inRuns(lacksRule, 2))
	o := f.run(t)
	require.Equal(t, checker.Unknown, o.Status)
	require.Len(t, f.runs, 2)
	require.Contains(t, o.StopReason, "rules do not fit")
}

func TestAHuntThatKeepsGoingOutlastsARareAnswerAndNamesItsRule(t *testing.T) {
	script := func(r *fakeRun) {
		inRuns(losesWrites, 1)(r)
		inRuns(lacksRule, 2)(r)
	}
	simulated := newSimulatedHunt(t, 1, script)
	simulated.Jobs, simulated.Setup.Time = 1, harness.Duration(20*time.Second)

	for _, f := range []*fakeHunt{newFakeHunt(t, script), simulated} {
		f.KeepGoing = true
		o := f.run(t)
		require.Equal(t, checker.Invalid, o.Status)
		require.Greater(t, len(f.runs), 2)
		require.Empty(t, o.StopReason)
		require.Contains(t, o.Warnings, "In 1 run: Add a rule for status 418.")
	}
}

func TestAHuntThatKeepsGoingStopsIfNoRunIsUnderstood(t *testing.T) {
	f := newFakeHunt(t, lacksRule)
	f.KeepGoing = true
	require.Contains(t, f.run(t).StopReason, "rules do not fit")
	require.Len(t, f.runs, 1)
}

func TestAHuntSaysThatItStoppedBecauseTheStoreNeverServed(t *testing.T) {
	f := newFakeHunt(t, func(r *fakeRun) {
		r.rate = 0
		starves(r)
	})
	require.Contains(t, f.run(t).StopReason, "no operation has succeeded")
}

func TestAnInterruptionIsAReasonToStopButTheBudgetAndAViolationAreNot(t *testing.T) {
	require.Empty(t, newFakeHunt(t, behaves).run(t).StopReason)
	require.Empty(t, newFakeHunt(t, losesWrites).run(t).StopReason)

	f := newFakeHunt(t, losesWrites)
	f.KeepGoing, f.interruptAfter = true, 2*time.Minute
	require.Equal(t, "the hunt was interrupted", f.run(t).StopReason)
}
