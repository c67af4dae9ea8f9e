package search

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/history"
	"senkei/internal/check/signature"
	"senkei/internal/virtual/job"
	"senkei/nemesis"
)

// kills returns a schedule with a kill every ten seconds.
func kills(count int) (s nemesis.Schedule) {
	for i := range count {
		s = append(s, nemesis.Step{
			At: time.Duration(i+1) * 10 * time.Second, For: time.Second,
			Fault: nemesis.Kill{Targets: nemesis.Targets{Spec: nemesis.Leader}},
		})
	}
	return s
}

func TestCandidatesAreSmallerAndComeSmallestFirst(t *testing.T) {
	sizes := func(s nemesis.Schedule) (all []int) {
		for _, subset := range subsetsOf(s) {
			all = append(all, len(subset))
		}
		return all
	}
	require.Empty(t, sizes(kills(1)))
	require.Equal(t, []int{1, 2, 2, 2}, sizes(kills(3)))
	require.Equal(t, []int{1, 2, 3, 5, 10, 11}, sizes(kills(20)))
}

func TestACandidateRunsOnlyAroundItsFaults(t *testing.T) {
	whole := harness.Test{Time: harness.Duration(time.Minute)}
	faults := kills(4)[2:]

	test, planned := candidate{faults: faults, seed: 7}.plan(whole)
	require.Equal(t, faults, planned)
	require.EqualValues(t, 41*time.Second+tailTime, test.Time)
	require.EqualValues(t, 7, test.Seed)

	test, planned = candidate{faults: faults, early: true}.plan(whole)
	require.Equal(t, []time.Duration{leadTime, leadTime + 10*time.Second}, []time.Duration{planned[0].At, planned[1].At})
	require.EqualValues(t, leadTime+11*time.Second+tailTime, test.Time)
	require.Equal(t, 30*time.Second, faults[0].At, "the original is unchanged")
}

func TestEveryCandidateSurvivesTheWayToTheDriver(t *testing.T) {
	mix, err := nemesis.FindMix(nemesis.MixedProfile)
	require.NoError(t, err)
	for seed := range uint64(20) {
		s, err := mix.Plan(rand.New(rand.NewPCG(seed, 3)), nemesis.Profile{
			Nodes: []history.NodeID{"n1", "n2", "n3"}, Kinds: nemesis.Kinds(), Duration: 20 * time.Second,
		})
		require.NoError(t, err)
		for _, subset := range append(subsetsOf(s), s) {
			test, faults := candidate{faults: subset, early: true}.plan(harness.Test{Time: harness.Duration(time.Minute)})
			sent, err := job.New(test, faults)
			require.NoError(t, err)
			received, err := sent.Schedule()
			require.NoError(t, err)
			require.Equal(t, faults, received)
		}
	}
}

func TestShrinkingFollowsNoOtherFailure(t *testing.T) {
	lossAcross := func(fault signature.Fault) *Run {
		r := &Run{}
		r.Result.Signature = signature.Signature{Property: signature.Durability, Fault: fault}
		r.Result.Failures = signature.Failures{{Signature: r.Result.Signature}}
		return r
	}
	k := Shrinker{best: lossAcross(signature.PowerCut)}
	k.Target = k.best.Result.Signature
	for fault, want := range map[signature.Fault]bool{
		signature.PowerCut: true, signature.Kill: false, signature.UnorderedPowerCut: false,
	} {
		_, isAlike := k.failsAlike(lossAcross(fault))
		require.Equal(t, want, isAlike, fault)
	}
}
