package nemesis

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
)

func planMixedFor(t *testing.T, seed uint64, offers cluster.Offers, nodes ...history.NodeID) Schedule {
	t.Helper()
	mix, err := FindMix(MixedProfile)
	require.NoError(t, err)
	s, err := mix.Plan(rand.New(rand.NewPCG(seed, 3)), Profile{
		Nodes: nodes, Kinds: Kinds(), Offers: offers, Duration: time.Minute,
	})
	require.NoError(t, err)
	require.NotEmpty(t, s)
	return s
}

func TestMixedProfileReachesEverySceneAndOnlySurvivableFaults(t *testing.T) {
	seen := map[string]bool{}
	for seed := range uint64(200) {
		for _, step := range planMixedFor(t, seed, nil, "n1", "n2", "n3") {
			require.NoError(t, step.Fault.Check())
			require.True(t, Survivable(step.Fault), step.Fault)
			seen[step.Fault.Kind()], seen[step.Scene] = true, true
			seen["burst"] = seen["burst"] || step.Scene == "" && step.Load == Burst
			if disk, ok := step.Fault.(Disk); ok {
				require.Contains(t, []cluster.DiskTrouble{cluster.DiskSlow, cluster.DiskStalled}, disk.Trouble)
			}
		}
	}
	for _, kind := range append(mixedKinds, "crash", "burst") {
		require.Equal(t, kind != "clock", seen[kind], kind)
	}
	for _, s := range append(protocolScenes, recoveryScenes...) {
		require.True(t, seen[s.storedName()], s.name)
	}
}

func TestAllCrashPointsOfAScheduleCutThePowerOrNone(t *testing.T) {
	seen := map[bool]bool{}
	for _, s := range mixedSchedules(t, maintainedProfile()) {
		cutsPower := map[bool]bool{}
		for _, step := range s {
			if crash, ok := step.Fault.(Crash); ok {
				cutsPower[crash.Power] = true
				seen[crash.Power] = true
			}
		}
		require.LessOrEqual(t, len(cutsPower), 1)
	}
	require.Len(t, seen, 2)
}

func TestMixedProfileUsesOnlyWhatTheClusterOffers(t *testing.T) {
	offers := cluster.Offer(cluster.CanKill, cluster.CanInspect, cluster.CanCutLinks, cluster.CanTestLinks)
	for seed := range uint64(50) {
		s := planMixedFor(t, seed, offers, "n1")
		require.Equal(t, []string{"kill"}, s.Kinds())
		for _, step := range s {
			if step.Scene == "" {
				require.False(t, step.NeedsLeader(cluster.Roles{}.For([]history.NodeID{"n1"})), step.Fault)
			}
		}
	}
}

func TestSubsetRenumbersStepsAndDropsTheirDependents(t *testing.T) {
	s, err := ReadSchedule(strings.NewReader(`
- {at: 1s, for: 1s, fault: kill, targets: one}
- {after: step 1 ends, for: 1s, fault: pause, targets: one}
- {at: 5s, for: 1s, fault: pause, targets: leader}
- {after: [step 3 is over, 1s], for: 1s, fault: delay, targets: step-3, delay: 1s}
- {at: 9s, for: 1s, fault: kill, targets: step-1}
`), Kinds())
	require.NoError(t, err)
	var text strings.Builder
	require.NoError(t, WriteSchedule(&text, s.Subset(func(i int) bool { return i != 0 })))
	require.Equal(t, `- {at: 5s, for: 1s, fault: pause, targets: leader}
- {after: [step 1 is over, 1s], for: 1s, fault: delay, targets: step-1, delay: 1s}
`, text.String())
	require.Equal(t, OfStep(3, Over), s[3].After[0], "the original is unchanged")
}

func TestSubsetRenumbersTheStepWhoseTargetIsSpared(t *testing.T) {
	pause := func(spec Spec) Step { return Step{For: time.Second, Fault: Pause{Targets{Spec: spec}}} }
	s := Schedule{pause(One), pause(Follower), pause(FollowerBut(2))}
	require.Equal(t, Schedule{pause(Follower), pause(FollowerBut(1))}, s.Subset(func(i int) bool { return i != 0 }))
	require.Equal(t, Schedule{pause(One)}, s.Subset(func(i int) bool { return i != 1 }))
}

func TestMixedProfileLeavesTimeToServe(t *testing.T) {
	for seed := range uint64(100) {
		s := planMixedFor(t, seed, nil, "n1")
		if s[len(s)-1].Scene != "" { // scenes wait for the store
			continue
		}
		var end, calm time.Duration
		for _, step := range s {
			if step.For == time.Minute { // the speed of the disks
				continue
			}
			calm += max(0, step.At-end)
			end = max(end, step.At+step.For)
		}
		require.Greater(t, calm, end/5, "seed %d", seed)
	}
}
