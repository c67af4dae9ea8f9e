package hunt

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/record/signature"
)

func TestAnUndecidedOpeningIsTriedAgainAtOnceAndAlone(t *testing.T) {
	f := newFakeHunt(t, inRuns(starves, 1))
	f.run(t)
	for i, scene := range openings {
		retry := f.runs[1+i]
		require.Equal(t, []string{scene}, retry.scenes)
		require.Equal(t, scene == "power-cut-all-twice", retry.disks, "Senkei's disks may have been the cause")
	}
}

func TestAnAttackIsTriedAgainAtOnceOnlyOneTime(t *testing.T) {
	const scene = "kill-follower-twice"
	f := newFakeHunt(t, func(r *fakeRun) { r.stuck = scene })
	o := f.run(t)
	require.True(t, f.runs[1].has(scene))
	require.True(t, f.runs[2].has(scene))
	require.False(t, f.runs[3].has(scene))
	require.Equal(t, NotReached, statusOf(o, scene))
}

func TestDiskFaultsThatHitNothingAreGivenUp(t *testing.T) {
	f := newFakeHunt(t, func(r *fakeRun) {
		if r.disks {
			r.result.Checks, r.disksUnused = starved, true
		}
	})
	o := f.run(t)
	require.Equal(t, checker.Valid, o.Status)
	require.Zero(t, o.Tally.Total().Inconclusive)
	require.Equal(t, Impossible, statusOf(o, "power-cut-all-twice"))
	require.Equal(t, openings[1:], f.runs[1].scenes)
}

func TestNoSceneBeginsInTheLastSecondsOfTheBudget(t *testing.T) {
	f := newFakeHunt(t, behaves)
	require.Equal(t, checker.Valid, f.run(t).Status)

	deadline := f.runs[0].began.Add(5 * time.Minute)
	for _, r := range f.runs {
		require.True(t, r.began.Add(time.Duration(r.test.Time)+reserve).Before(deadline))
	}
	require.InDelta(t, 5*time.Minute, f.took, float64(reserve+2*runTimeMin))
}

func TestTheBudgetDoesNotCutShortAStoreThatIsSlowToRecover(t *testing.T) {
	f := newFakeHunt(t, func(r *fakeRun) {
		r.sceneTime = 2 * time.Minute
		losesWrites(r)
	})
	f.Setup.Time = harness.Duration(liveBudgetMin)
	require.Equal(t, checker.Invalid, f.run(t).Status)
	require.Greater(t, f.took, 2*time.Minute)
}

func TestARunThatHangsIsEndedAndKeptAsUndecided(t *testing.T) {
	f := newFakeHunt(t, inRuns(func(r *fakeRun) { r.sceneTime = 24 * time.Hour }, 2))
	o := f.run(t)
	require.Equal(t, checker.Unknown, o.Status)
	require.Contains(t, o.Summary, "seed 2 exceeded the budget")
	require.DirExists(t, string(o.Run))
	require.Less(t, f.took, time.Hour)
}

func TestARunRecordsTheCommandThatRepeatsIt(t *testing.T) {
	o := newFakeHunt(t, losesWrites).run(t)
	recorded, err := o.Run.ReadTest()
	require.NoError(t, err)
	require.Regexp(t, `^senkei run .*--workload.register .*--schedule.*schedule.yaml.* --time.7s$`, recorded.Replay)
}

func TestABudgetMustAllowARun(t *testing.T) {
	f := newFakeHunt(t, behaves)
	f.Setup.Time = harness.Duration(liveBudgetMin - time.Second)
	_, err := New(t.Context(), f.Settings)
	require.ErrorContains(t, err, "--budget")
}

func TestAViolationEndsTheOtherRuns(t *testing.T) {
	f := newSideBySideHunt(t, func(r *fakeRun) {
		r.sceneTime = time.Minute
		if r.number == 2 {
			r.sceneTime = time.Second
			losesWrites(r)
		}
	})
	o := f.run(t)
	require.Equal(t, checker.Invalid, o.Status)
	require.Equal(t, "writes were lost", o.Summary)
	require.Equal(t, 1, o.Tally.Total().Runs)
	require.Len(t, f.runs, lanesMax)
	require.Less(t, f.took, time.Minute)
	require.DirExists(t, string(o.Run))
}

func TestAHuntGoesOnWithTheAttacksThatAFailedRunDidNotReach(t *testing.T) {
	for _, c := range []struct {
		keepGoing bool
		known     signature.Known
		stops     bool
		exitCode  int
	}{
		{stops: true, exitCode: 1},
		{keepGoing: true, exitCode: 1},
		{known: signature.Known{lostWrites.Entry()}},
	} {
		f := newFakeHunt(t, inRuns(func(r *fakeRun) {
			r.sceneLimit = 1
			losesWrites(r)
		}, 1))
		f.KeepGoing, f.Known = c.keepGoing, c.known
		o := f.run(t)

		require.Equal(t, c.exitCode, o.ExitCode)
		require.NotContains(t, o.Summary, "no violation")
		require.Equal(t, c.stops, f.runs[0].test.FailFast)
		require.Equal(t, c.stops, len(f.runs) == 1)
		if !c.stops {
			require.Equal(t, openings[1:], f.runs[1].scenes)
		}
	}
}

func TestAKnownFailureDoesNotHideANewOne(t *testing.T) {
	staleRead := signature.Failure{Signature: signature.Signature{Property: "linearizability"}}
	f := newFakeHunt(t, func(r *fakeRun) {
		losesWrites(r)
		if r.number == 3 {
			r.fail(staleRead)
		}
	})
	f.Known = signature.Known{lostWrites.Entry()}
	o := f.run(t)
	require.Len(t, f.runs, 3)
	require.Equal(t, staleRead.Signature, o.Result.Signature)
}

func breaksJournalOrder(r *fakeRun) {
	r.fail(signature.Failure{Signature: signature.Signature{Property: "durability", Fault: signature.UnorderedPowerCut}})
}

func TestAViolationThatOnlyPOSIXAllowsIsSetAside(t *testing.T) {
	f := newFakeHunt(t, inRuns(breaksJournalOrder, 1))
	o := f.run(t)
	require.Equal(t, checker.Invalid, o.Status)
	require.Equal(t, record.JournalDisk, f.runs[1].test.Disk)
	require.Equal(t, openings, f.runs[1].scenes)
	require.Equal(t, len(f.runs)-1, o.JournalRuns)
}

func TestAHuntLeadsWithAFailureThatRealDisksAllow(t *testing.T) {
	f := newSideBySideHunt(t, func(r *fakeRun) {
		switch {
		case r.number <= 2: // both are under way when the first fails
			breaksJournalOrder(r)
		case r.test.Disk == record.JournalDisk:
			r.sceneTime = time.Minute
			losesWrites(r)
		}
	})
	o := f.run(t)
	require.Equal(t, 3, o.Tally.Total().Violated)
	require.Equal(t, signature.PowerCut, o.Groups[0].Signature.Fault)
}

func TestAHuntKeepsTheDisksThatTheUserChose(t *testing.T) {
	f := newFakeHunt(t, breaksJournalOrder)
	f.Setup.Disk = record.PosixDisk
	require.Equal(t, checker.Invalid, f.run(t).Status)
	require.Len(t, f.runs, 1)
}

// stopsItsNeighbors returns a script in which the second run ends the hunt with an error, while the first is under way
// with the given verdict.
func stopsItsNeighbors(err error, first checker.Verdict) func(*fakeRun) {
	return func(r *fakeRun) {
		r.sceneTime = time.Minute
		switch r.number {
		case 1:
			r.result.Checks = first
		case 2:
			r.sceneTime, r.err = time.Second, err
		}
	}
}

func TestAStoppedRunStillShowsAnExit(t *testing.T) {
	broken := errors.New("the daemon is gone")
	o, err := newSideBySideHunt(t, stopsItsNeighbors(broken, exited)).tryToRun(t)
	require.ErrorIs(t, err, broken)
	require.Equal(t, checker.Unknown, o.Status)
	require.Equal(t, 1, o.Tally.Total().Undecided)
	require.Zero(t, o.Tally.Total().Inconclusive, "the third run was only interrupted")
}

func TestAViolationOutranksAnError(t *testing.T) {
	broken := errors.New("the daemon is gone")
	invalid := checker.Verdict{Status: checker.Invalid}
	require.Equal(t, checker.Invalid, newSideBySideHunt(t, stopsItsNeighbors(broken, invalid)).run(t).Status)

	o := newFakeHunt(t, func(r *fakeRun) { r.result.Checks, r.err = invalid, broken }).run(t)
	require.Equal(t, checker.Invalid, o.Status)
	require.Regexp(t, broken.Error(), o.Warnings)
}

func TestAViolationIsShrunkOnlyIfThatFitsTheBudget(t *testing.T) {
	shrinking := func(budget, sceneTime time.Duration) *Shrinking {
		f := newFakeHunt(t, func(r *fakeRun) {
			r.sceneTime, r.sceneLimit = sceneTime, 1
			losesWrites(r)
		})
		f.Setup.Time = harness.Duration(budget)
		return f.run(t).Shrinking
	}
	require.Equal(t, 2*liveShrinkTimeMax, shrinking(time.Hour, 5*time.Second).Budget)
	require.Zero(t, shrinking(liveBudgetMin, 5*time.Second).Budget)
	require.Zero(t, shrinking(time.Hour, time.Minute).Budget, "the user would wait too long")
	require.Nil(t, newFakeHunt(t, behaves).run(t).Shrinking)
}
