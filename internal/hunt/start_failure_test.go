package hunt

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/harness/record/signature"
	"senkei/harness/runner"
	"senkei/internal/base/dockerapi"
)

func TestAStoreThatDoesNotStartOnSenkeisDisksIsTriedWithoutThem(t *testing.T) {
	f := newFakeHunt(t, func(r *fakeRun) {
		if r.disks {
			r.startErr = errors.New("O_DIRECT is not supported")
		}
	})
	o := f.run(t)
	require.Equal(t, checker.Valid, o.Status)
	require.Equal(t, openings[1:], f.runs[1].scenes)
	require.Regexp(t, "a power cut is impossible here.*O_DIRECT", o.Warnings)
	for _, r := range f.runs[1:] {
		require.False(t, r.disks)
	}
}

func TestAVariantThatFailsFirstCostsNoBudget(t *testing.T) {
	f := newFakeHunt(t, func(r *fakeRun) {
		if r.disks {
			r.startTime, r.startErr = 5*time.Minute, errors.New("timed out")
		}
	})
	require.Equal(t, checker.Valid, f.run(t).Status)
}

func TestAStoreThatNeverStartsIsAnError(t *testing.T) {
	broken := errors.New("no such flag")
	f := newFakeHunt(t, func(r *fakeRun) { r.startErr = broken })
	o, err := f.tryToRun(t)
	require.ErrorIs(t, err, broken)
	require.Nil(t, o.Tally)
	require.Len(t, f.runs, 2, "with Senkei's disks, and without")
}

func TestAClusterThatHasStartedBeforeHasNoExcuseAlone(t *testing.T) {
	taken := errors.New("the subnet is taken")
	o, err := newFakeHunt(t, inRuns(func(r *fakeRun) { r.startErr = taken }, 2)).tryToRun(t)
	require.ErrorIs(t, err, taken)
	require.Equal(t, checker.Unknown, o.Status)
}

func TestNoVariantIsBlamedForTheMachine(t *testing.T) {
	for _, cause := range []error{runner.ErrDiskFull, dockerapi.ErrImageUnavailable, record.ErrRuntimeFailed} {
		f := newFakeHunt(t, func(r *fakeRun) { r.startErr = cause })
		_, err := f.tryToRun(t)
		require.ErrorIs(t, err, cause)
		require.Len(t, f.runs, 1)
	}
}

func TestANodeThatExitsInALaterStartKeepsTheHuntUnknown(t *testing.T) {
	o := newFakeHunt(t, inRuns(func(r *fakeRun) { r.startErr = cluster.ErrExited }, 2)).run(t)
	require.Equal(t, checker.Unknown, o.Status)
	require.Contains(t, o.Summary, cluster.ErrExited.Error())
}

func TestASingleNodeThatWaitsForItsPeersIsGivenUp(t *testing.T) {
	f := newFakeHunt(t, func(r *fakeRun) {
		if len(r.test.Nodes) == 1 {
			r.startTime = time.Hour
		}
	})
	o := f.run(t)
	require.Equal(t, checker.Valid, o.Status)
	require.Regexp(t, "A single node was not tested.*the store did not serve", o.Warnings)
	require.Len(t, f.said("on 1 node"), 1)
}

func TestASingleNodeThatCrashesBeforeItServesIsNamed(t *testing.T) {
	f := newFakeHunt(t, func(r *fakeRun) {
		if len(r.test.Nodes) == 1 {
			r.rate = 0
			r.result = harness.Result{Failures: signature.Failures{{Reason: "n1 panicked"}}}
		}
	})
	require.Regexp(t, "A single node was not tested.*n1 panicked", f.run(t).Warnings)
}

func TestAStoreThatStartsButNeverServesIsNotTriedAgain(t *testing.T) {
	f := newFakeHunt(t, func(r *fakeRun) { r.rate, r.result.Checks = 0, starved })
	require.Equal(t, checker.Unknown, f.run(t).Status)
	require.Len(t, f.runs, 2, "with Senkei's disks, and without")
}

func TestASlowStartIsExplainedOnce(t *testing.T) {
	const cause = "still waiting for n1: it answered 404"
	f := newFakeHunt(t, func(r *fakeRun) {
		r.startup = "starting 3 nodes"
		if r.number > 1 {
			r.startTime, r.startup = 2*quietStartTime, cause
		}
	})
	f.run(t)
	require.Equal(t, []string{"run 2: " + cause}, f.said(cause))
	require.Empty(t, f.said("starting 3 nodes"))
}

func TestAnInterruptedStartGivesItsCause(t *testing.T) {
	f := newFakeHunt(t, func(r *fakeRun) { r.startTime, r.startup = time.Hour, "it answered 404" })
	f.interruptAfter = quietStartTime / 2
	require.Contains(t, f.run(t).Summary, "interrupted")
	require.Len(t, f.said("it answered 404"), 1)
}
