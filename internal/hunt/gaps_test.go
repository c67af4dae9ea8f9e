package hunt

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/nemesis"
)

func TestAHuntIsValidOnlyAfterEveryFamily(t *testing.T) {
	f := newFakeHunt(t, func(r *fakeRun) { r.sceneTime = 14 * time.Second })
	f.Setup.Time = harness.Duration(liveBudgetMin)
	o := f.run(t)
	require.Equal(t, checker.Unknown, o.Status)
	require.Regexp(t, `^played 2 of \d+ attacks .* a partition and a kill of all nodes in full, and needs about --budget 3m`, o.Summary)

	f = newFakeHunt(t, func(r *fakeRun) { r.sceneTime = 3 * time.Second })
	f.Setup.Time = harness.Duration(liveBudgetMin)
	require.Equal(t, checker.Valid, f.run(t).Status)
	require.Len(t, f.runs, 1)
}

func TestAnImpossibleFamilyIsAWarning(t *testing.T) {
	f := newFakeHunt(t, behaves)
	f.lacks = []cluster.Capability{cluster.CanCutPower}
	o := f.run(t)
	require.Equal(t, checker.Valid, o.Status)
	require.Len(t, o.Warnings, 1)
	require.Regexp(t, `^Warning: a power cut is impossible here, and was not tested \(.*the fake cannot.*\)\.$`, o.Warnings[0])

	f = newFakeHunt(t, behaves)
	f.lacks = []cluster.Capability{cluster.CanCutPower}
	f.canSimulate = true
	require.Contains(t, f.run(t).Warnings[0], "A simulation can cut the power: hunt with --runtime sim.")
}

func TestAFamilyThatIsSkippedWithAnotherIsAWarning(t *testing.T) {
	f := newFakeHunt(t, behaves)
	f.Setup.Skip = nemesis.Skip{"kill-all-twice"}
	require.Equal(t, []string{"Warning: --skip also leaves out every attack with a kill of all nodes."}, f.run(t).Warnings)
}

func TestAHuntAccountsForEveryAttack(t *testing.T) {
	f := newFakeHunt(t, behaves)
	f.Setup.Time = harness.Duration(40 * time.Second)
	f.Setup.Skip = nemesis.Skip{"isolate-all"}
	f.hasRealOffers = true

	status := map[string]Status{}
	for _, a := range f.run(t).Attacks {
		status[a.Workload+" "+a.Name] = a.Status
	}
	require.Equal(t, Played, status["register isolate-leader-reads"], "a leader is guessed")
	require.Equal(t, Skipped, status["register isolate-all"])
	require.Equal(t, Impossible, status["register transfer-to-lagging-node"], "the store cannot hand over its leadership")
	require.Equal(t, NotReached, status["session kill-all-twice"])
}

func TestARetryMakesUpOnlyForAStarvedRun(t *testing.T) {
	require.Equal(t, checker.Valid, newFakeHunt(t, inRuns(starves, 1)).run(t).Status)

	o := newFakeHunt(t, inRuns(func(r *fakeRun) { r.result.Checks = exited }, 1)).run(t)
	require.Equal(t, checker.Unknown, o.Status)
	require.Contains(t, o.Summary, exited.Reason)
	require.NotContains(t, o.Summary, "--budget")
}

// starvesWith returns the script of a store that starves in every run with one of the scenes.
func starvesWith(scenes ...string) func(*fakeRun) {
	return func(r *fakeRun) {
		if slices.ContainsFunc(scenes, r.has) {
			starves(r)
			r.result.Missed = []string{"the nodes talk past the link"}
		}
	}
}

func TestAnAttackThatAlwaysStarvesKeepsTheHuntUnknown(t *testing.T) {
	o := newFakeHunt(t, starvesWith("power-cut-majority")).run(t)
	require.Equal(t, checker.Unknown, o.Status)
	require.Contains(t, o.Summary, "every try of power-cut-majority (register on 3 nodes) tested too little")
}

func TestAnAttackThatStarvesInItsOnlyTryLeavesTheHuntValid(t *testing.T) {
	f := newFakeHunt(t, func(r *fakeRun) {
		if r.has("power-cut-majority") {
			r.sceneTime = 5 * time.Minute
			starves(r)
		}
	})
	require.Equal(t, checker.Valid, f.run(t).Status)
	require.Len(t, f.runsWith("power-cut-majority"), 1)
}

func TestAStarvedRunWithASignOfAViolationKeepsTheHuntUnknown(t *testing.T) {
	f := newFakeHunt(t, inRuns(func(r *fakeRun) { r.result.Checks, r.violations = starved, 1 }, 1))
	require.Equal(t, checker.Unknown, f.run(t).Status)
}

func TestAFaultThatCannotBeInjectedIsNotBlamedOnTheBudget(t *testing.T) {
	f := newFakeHunt(t, starvesWith("isolate-leader-reads", "isolate-all", "isolate-leader-long"))
	f.Setup.Time = harness.Duration(80 * time.Second)
	o := f.run(t)
	require.Equal(t, checker.Unknown, o.Status)
	require.Regexp(t, "failed to play a partition$", o.Summary[:strings.Index(o.Summary, ". The first")])
	require.NotContains(t, o.Summary, "--budget")
	require.Regexp(t, `In \d runs: A fault was not applied: the nodes talk past the link`, o.Warnings)
}

func TestSkippingPartitionsKeepsThePauses(t *testing.T) {
	f := newFakeHunt(t, behaves)
	f.Setup.Skip = nemesis.Skip{"partition"}
	require.Empty(t, f.run(t).Warnings)
	require.Contains(t, f.runs[0].schedule.Kinds(), "pause")
	for _, r := range f.runs {
		require.NotContains(t, r.schedule.Kinds(), "partition")
	}
}

func TestAHuntStopsAtTheFirstBypass(t *testing.T) {
	f := newFakeHunt(t, inRuns(func(r *fakeRun) { r.test.Bypass = "n1 and n2 talk past the link" }, 2))
	o := f.run(t)
	require.Equal(t, checker.Unknown, o.Status)
	require.Contains(t, o.Summary, "n1 and n2 talk past the link")
	require.Len(t, f.runs, 2)
}

func TestAKillOfAllNodesCountsEvenIfItsSceneNeverEnds(t *testing.T) {
	for killed, want := range map[string]checker.Status{"n1, n2, n3": checker.Valid, "n1, n2": checker.Unknown} {
		f := newFakeHunt(t, func(r *fakeRun) { r.stuck, r.killed = "kill-all-twice", killed })
		require.Equal(t, want, f.run(t).Status, killed)
	}
}
