package hunt

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster"
)

func TestRunsShareTheMachineOnlyOnceALightStoreHasBeenMeasured(t *testing.T) {
	light := newSideBySideHunt(t, func(r *fakeRun) { r.startTime = 5 * time.Second })
	light.run(t)
	require.Equal(t, lanesMax, light.mostAtATime(1))
	require.Greater(t, light.runs[1].began.Sub(light.runs[0].began), 6*time.Second)

	heavy := newSideBySideHunt(t, func(r *fakeRun) { r.startTime = heavyStartTime })
	heavy.run(t)
	require.Equal(t, 1, heavy.mostAtATime(1))
}

func TestJobsBoundTheClustersAtATime(t *testing.T) {
	for _, jobs := range []int{1, 2} {
		for _, f := range []*fakeHunt{newSideBySideHunt(t, behaves), newSimulatedHunt(t, 20, behaves)} {
			f.Jobs = jobs
			f.run(t)
			require.Equal(t, jobs, f.mostAtATime(1))
		}
	}
}

func TestLocalProcessesOfAnUnknownStoreTakeTurns(t *testing.T) {
	f := newFakeHunt(t, behaves)
	f.Jobs = 2
	f.run(t)
	require.Equal(t, 1, f.mostAtATime(1))
}

func TestContainersShareTheMachineUnlessTheyMayMountItsPaths(t *testing.T) {
	h := newHunt(t)
	h.Setup.Runtime = "docker"
	require.Equal(t, sideBySide, h.firstLaneMode())
	h.Setup.ComposeAllow = []string{"/data"}
	require.Equal(t, exclusive, h.firstLaneMode())
}

func TestRunsTakeTurnsIfASecondClusterDoesNotStart(t *testing.T) {
	f := newSideBySideHunt(t, func(r *fakeRun) {
		if r.neighbors > 0 {
			r.startErr = errors.New("the subnet is taken")
		}
	})
	o := f.run(t)
	require.Equal(t, checker.Valid, o.Status)
	require.Contains(t, o.Warnings, "Warning: A cluster did not start beside another: the subnet is taken")
	require.Equal(t, 1, f.mostAtATime(4))
	require.Equal(t, f.runs[1].scenes, f.runs[3].scenes, "the attacks have kept their turn")
}

func TestRunsTakeTurnsIfANodeExitsBesideAnotherCluster(t *testing.T) {
	f := newSideBySideHunt(t, inRuns(func(r *fakeRun) { r.startErr = cluster.ErrExited }, 2))
	require.Equal(t, checker.Unknown, f.run(t).Status)
	require.Equal(t, 1, f.mostAtATime(4))
}

func TestRunsShareTheMachineAgainIfTheVariantWasToBlame(t *testing.T) {
	f := newSideBySideHunt(t, func(r *fakeRun) {
		if len(r.test.Nodes) == 1 {
			r.startErr = errors.New("no quorum")
		}
	})
	f.run(t)
	require.Len(t, f.said("runs now take turns"), 1)

	lastSingle := 0
	for _, r := range f.runs {
		if len(r.test.Nodes) == 1 {
			lastSingle = r.number
		}
	}
	require.Zero(t, f.runs[lastSingle-1].neighbors)
	require.Equal(t, lanesMax, f.mostAtATime(lastSingle))
}
