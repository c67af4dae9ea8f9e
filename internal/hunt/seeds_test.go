package hunt

import (
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/record/signature"
	"senkei/internal/run/experiment/experimenttest"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
	"senkei/nemesis/scenes"
)

// newSimulatedHunt returns a hunt on virtual time whose budget allows about so many runs, of a second each.
func newSimulatedHunt(t *testing.T, runs int, script func(*fakeRun)) *fakeHunt {
	sys, err := systems.Find(systems.Reference)
	require.NoError(t, err)
	if rt, _, err := runtimes.Choose(t.Context(), sys, record.GoSim); err != nil || rt.CheckAvailable(t.Context()) != nil {
		t.Skip("this machine cannot simulate Go programs")
	}

	f := newSideBySideHunt(t, func(r *fakeRun) {
		r.sceneTime, r.test.Time = 0, 1
		r.result.Counts.OK = 100
		script(r)
	})
	f.Setup.Runtime = record.MachineSim
	f.Setup.Time = harness.Duration(time.Duration(max(1, runs/runtime.NumCPU())) * time.Second)
	f.Setup.ValueBytes = 8 // so that no seed probes long values
	return f
}

// profiles returns the names of the runs' profiles, in the order of their seeds.
func profiles(runs []*fakeRun) (names []string) {
	for _, r := range slices.SortedFunc(slices.Values(runs), func(a, b *fakeRun) int { return a.number - b.number }) {
		names = append(names, scenes.Name(r.test.Profile))
	}
	return names
}

var simulatedOpenings = []string{"isolate-leader-reads", "pause-leader-reads", "kill-all-twice", "power-cut-all-twice"}

func TestASimulatedHuntPlaysEachFamilyEvenBeyondItsBudget(t *testing.T) {
	f := newSimulatedHunt(t, 1, func(r *fakeRun) { r.startTime = 10 * time.Second })
	require.Equal(t, checker.Valid, f.run(t).Status)
	require.Equal(t, simulatedOpenings, profiles(f.runs)[:4])
}

func TestASimulatedHuntFillsItsBudgetWithMixedSeeds(t *testing.T) {
	f := newSimulatedHunt(t, 40, behaves)
	o := f.run(t)
	require.Equal(t, checker.Valid, o.Status)
	require.Equal(t, []string{scenes.Availability, scenes.MixedProfile}, slices.Compact(profiles(f.runs)[4:]))
	require.InDelta(t, time.Duration(f.Setup.Time), f.took, float64(2*time.Second))
	require.Empty(t, f.runner.Kept())
}

func TestASimulatedHuntStopsAtAViolationAndKeepsIt(t *testing.T) {
	f := newSimulatedHunt(t, 100_000, inRuns(losesWrites, 3))
	o := f.run(t)
	require.Equal(t, checker.Invalid, o.Status)
	require.Len(t, f.runner.Kept(), 1)
	require.Equal(t, f.runner.Kept()[0].Dir, o.Run)
	require.Less(t, f.took, 10*time.Second)
}

func TestASimulatedHuntGoesOnAfterAKnownFailure(t *testing.T) {
	f := newSimulatedHunt(t, 20, losesWrites)
	f.Known = signature.Known{lostWrites.Entry()}
	o := f.run(t)
	require.Zero(t, o.ExitCode)
	require.Equal(t, len(f.runs), o.Tally.Total().Known)
	require.Len(t, f.runner.Kept(), 1, "one example is enough")
}

func TestASimulatedHuntBeginsAgainOnDisksWithAJournal(t *testing.T) {
	f := newSimulatedHunt(t, 1, inRuns(breaksJournalOrder, 1))
	o := f.run(t)
	require.Equal(t, checker.Invalid, o.Status)

	onJournal := slices.DeleteFunc(f.runs, func(r *fakeRun) bool { return r.test.Disk != record.JournalDisk })
	require.Equal(t, simulatedOpenings, profiles(onJournal)[:4])
	require.Equal(t, len(onJournal), o.JournalRuns)
}

func TestAWorkloadThatAlwaysStarvesKeepsASimulatedHuntUnknown(t *testing.T) {
	f := newSimulatedHunt(t, 300, func(r *fakeRun) {
		if r.test.Workload == "set" {
			starves(r)
		}
	})
	o := f.run(t)
	require.Equal(t, checker.Unknown, o.Status)
	require.Contains(t, o.Summary, "every try of the workload set tested too little")
}

func TestASeedThatOverstaysTheBudgetIsKeptAsUndecided(t *testing.T) {
	f := newSimulatedHunt(t, 20, inRuns(func(r *fakeRun) { r.startTime = time.Hour }, 2))
	o := f.run(t)
	require.Equal(t, checker.Unknown, o.Status)
	require.Regexp(t, "seed 2 exceeded the budget.*busiest node was "+experimenttest.BusiestNode, o.Summary)
	require.Equal(t, f.runner.Kept()[0].Dir, o.Run)
	require.Less(t, f.took, time.Minute)
}

func TestASimulatedHuntOpensWithThePromiseOfAvailability(t *testing.T) {
	f := newSimulatedHunt(t, 1, behaves)
	f.Setup.MajorityServes = true
	require.Equal(t, Played, statusOf(f.run(t), scenes.Availability))
}
