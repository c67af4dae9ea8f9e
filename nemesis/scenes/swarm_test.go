package scenes

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

func planMixedFor(t *testing.T, seed uint64, offers cluster.Offers, nodes ...history.NodeID) nemesis.Schedule {
	t.Helper()
	mix, err := FindMix(nil, MixedProfile)
	require.NoError(t, err)
	s, err := mix.Plan(rand.New(rand.NewPCG(seed, 3)), nemesis.Profile{
		Nodes: nodes, Kinds: nemesis.Kinds(), Offers: offers, Duration: time.Minute,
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
			require.True(t, nemesis.Survivable(step.Fault), step.Fault)
			seen[step.Fault.Kind()], seen[step.Scene] = true, true
			seen["burst"] = seen["burst"] || step.Scene == "" && step.Load == nemesis.Burst
			if disk, ok := step.Fault.(nemesis.Disk); ok {
				require.Contains(t, []cluster.DiskFaultKind{cluster.DiskSlow, cluster.DiskStalled}, disk.Trouble)
			}
		}
	}
	for _, kind := range append(mixedKinds, "crash", "burst") {
		require.Equal(t, kind != "clock", seen[kind], kind)
	}
	for _, s := range append(protocolScenes, recoveryScenes...) {
		require.True(t, seen[s.name], s.name)
	}
}

func TestAllCrashPointsOfAScheduleCutThePowerOrNone(t *testing.T) {
	seen := map[bool]bool{}
	for _, s := range mixedSchedules(t, maintainedProfile()) {
		cutsPower := map[bool]bool{}
		for _, step := range s {
			if crash, ok := step.Fault.(nemesis.Crash); ok {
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
