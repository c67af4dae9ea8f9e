package shrink

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/record/signature"
	"senkei/history"
	"senkei/internal/gosim/job"
	"senkei/internal/run/experiment"
	"senkei/internal/run/experiment/experimenttest"
	"senkei/internal/sim/simulation"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
)

var (
	lostWrite = signature.Signature{Property: signature.Durability, Symptom: signature.MissingWrites, Fault: signature.PowerCut}
	crash     = signature.Signature{Property: signature.Node, Symptom: signature.Panic, Fault: signature.Kill}
	noLeader  = signature.Signature{Property: signature.Expectations, Symptom: "leader: none (no fault)"}

	quiet = Options{Progress: func(string) {}}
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
	faults := kills(4)[2:]
	whole := experiment.Spec{Test: harness.Test{Time: harness.Duration(time.Minute)}, Faults: faults}

	late := endingAfterFaults(whole)
	require.Equal(t, faults, late.Faults)
	require.EqualValues(t, 46*time.Second, late.Test.Time)

	early := endingAfterFaults(whole.Hastened())
	require.Equal(t, []time.Duration{2 * time.Second, 12 * time.Second}, []time.Duration{early.Faults[0].At, early.Faults[1].At})
	require.EqualValues(t, 18*time.Second, early.Test.Time)
	require.Equal(t, 30*time.Second, faults[0].At, "the original is unchanged")
}

func TestEveryCandidateSurvivesTheWayToTheDriver(t *testing.T) {
	mix, err := scenes.FindMix(nil, scenes.MixedProfile)
	require.NoError(t, err)
	for seed := range uint64(20) {
		s, err := mix.Plan(rand.New(rand.NewPCG(seed, 3)), nemesis.Profile{
			Nodes: []history.NodeID{"n1", "n2", "n3"}, Kinds: nemesis.Kinds(), Duration: 20 * time.Second,
		})
		require.NoError(t, err)
		for _, subset := range append(subsetsOf(s), s) {
			spec := experiment.Spec{Test: harness.Test{Time: harness.Duration(time.Minute)}, Faults: subset}.Hastened()
			sent, err := job.New(spec.Test, spec.Faults)
			require.NoError(t, err)
			received, err := sent.Schedule()
			require.NoError(t, err)
			require.Equal(t, spec.Faults, received)
		}
	}
}

// withPauses returns a run of 30 faults, of which the 11th and the 12th are pauses.
func withPauses() experiment.Spec {
	faults := kills(30)
	for _, i := range []int{10, 11} {
		faults[i].Fault = nemesis.Pause{Targets: nemesis.Targets{Spec: nemesis.Leader}}
	}
	return experiment.Spec{Test: harness.Test{Runtime: record.GoSim, Seed: 3, Time: harness.Duration(time.Hour)}, Faults: faults}
}

func countPauses(spec experiment.Spec) (pauses int) {
	for _, step := range spec.Faults {
		if _, isPause := step.Fault.(nemesis.Pause); isPause {
			pauses++
		}
	}
	return pauses
}

// needsTwoPauses is a store that loses a write after two pauses, on one seed in three.
func needsTwoPauses(spec experiment.Spec) experimenttest.Outcome {
	if countPauses(spec) == 2 && spec.Test.Seed%3 == 0 {
		return experimenttest.Fails(lostWrite)
	}
	return experimenttest.Passes()
}

// shrinkOn records spec on a fake store, and shrinks that run.
func shrinkOn(
	ctx context.Context, loop *experiment.Loop, store func(experiment.Spec) experimenttest.Outcome, spec experiment.Spec, o Options,
) (Result, error) {
	loop.Runner = &experimenttest.Runner{Store: store}
	return Simulated(ctx, loop, &experiment.Run{Spec: spec, Result: store(spec).Result}, o)
}

func TestShrinkingKeepsOnlyTheFaultsThatMatter(t *testing.T) {
	r, err := shrinkOn(t.Context(), &experiment.Loop{}, needsTwoPauses, withPauses(), quiet)
	require.NoError(t, err)

	require.Len(t, r.Best.Spec.Faults, 2)
	require.Equal(t, 2, countPauses(r.Best.Spec))
	require.Equal(t, lostWrite, r.Target)
	require.Empty(t, r.Stopped)
	require.True(t, r.IsSmallerThan(&experiment.Run{Spec: withPauses()}))
}

func TestTheSmallestRunDoesNotDependOnTheNumberOfJobs(t *testing.T) {
	alone, err := shrinkOn(t.Context(), &experiment.Loop{}, needsTwoPauses, withPauses(), quiet)
	require.NoError(t, err)

	synctest.Test(t, func(t *testing.T) {
		rng := rand.New(rand.NewPCG(1, 1))
		uneven := func(spec experiment.Spec) experimenttest.Outcome {
			outcome := needsTwoPauses(spec)
			outcome.Takes = time.Duration(1 + rng.IntN(100))
			return outcome
		}
		together, err := shrinkOn(t.Context(), &experiment.Loop{Jobs: 5}, uneven, withPauses(), quiet)
		require.NoError(t, err)

		require.Equal(t, alone.Runs, together.Runs)
		require.Equal(t, alone.Best.Spec.Faults, together.Best.Spec.Faults)
		require.Equal(t, alone.Best.Spec.Test.Seed, together.Best.Spec.Test.Seed)
	})
}

func TestShrinkingFollowsNoOtherFailure(t *testing.T) {
	for _, fault := range []signature.Fault{signature.Kill, signature.UnorderedPowerCut} {
		other := lostWrite
		other.Fault = fault
		store := func(spec experiment.Spec) experimenttest.Outcome {
			if countPauses(spec) == 2 {
				return experimenttest.Fails(lostWrite)
			}
			return experimenttest.Fails(other)
		}

		r, err := shrinkOn(t.Context(), &experiment.Loop{}, store, withPauses(), quiet)
		require.NoError(t, err)
		require.Equal(t, 2, countPauses(r.Best.Spec), fault)
		require.Equal(t, signature.Failures{{Signature: other}}, r.Others)
	}
}

func TestShrinkingKeepsTheFailureThatIsNotKnown(t *testing.T) {
	store := func(spec experiment.Spec) experimenttest.Outcome {
		if countPauses(spec) == 2 {
			return experimenttest.Fails(crash, lostWrite)
		}
		return experimenttest.Fails(crash)
	}
	o := quiet
	o.Known = signature.Known{crash.String()}

	r, err := shrinkOn(t.Context(), &experiment.Loop{}, store, withPauses(), o)
	require.NoError(t, err)
	require.Equal(t, lostWrite, r.Target)
	require.Equal(t, 2, countPauses(r.Best.Spec))
}

// expectingNoLeader returns a run whose first step expects that the later faults leave no leader.
func expectingNoLeader() experiment.Spec {
	spec := withPauses()
	step := nemesis.Step{At: time.Second, For: time.Second, Expect: nemesis.Expectations{{Of: nemesis.ExpectLeader}}}
	return spec.WithFaults(slices.Concat(nemesis.Schedule{step}, spec.Faults))
}

func TestAMissedExpectationIsNotShrunk(t *testing.T) {
	store := func(experiment.Spec) experimenttest.Outcome { return experimenttest.Fails(noLeader) }
	_, err := shrinkOn(t.Context(), &experiment.Loop{}, store, expectingNoLeader(), quiet)
	require.ErrorContains(t, err, "need not hold under fewer faults")
}

func TestNoSmallerRunIsBlamedForAnExpectation(t *testing.T) {
	whole := expectingNoLeader()
	store := func(spec experiment.Spec) experimenttest.Outcome {
		if spec.HasExpectations() && len(spec.Faults) < len(whole.Faults) {
			return experimenttest.Fails(noLeader)
		}
		return needsTwoPauses(spec)
	}

	r, err := shrinkOn(t.Context(), &experiment.Loop{}, store, whole, quiet)
	require.NoError(t, err)
	require.Len(t, r.Best.Spec.Faults, 2)
	require.Empty(t, r.Others)
}

func TestShrinkingTakesBackTheChoicesThatDoNotMatter(t *testing.T) {
	spec := withPauses()
	spec.Test.Reads, spec.Test.ValueBytes, spec.Test.Skew = 0.9, 700, 2
	spec.Test.Chosen = []string{"--reads=0.9", "--value-bytes=700"}
	store := func(spec experiment.Spec) experimenttest.Outcome {
		if spec.Test.ValueBytes == 0 {
			return experimenttest.Passes()
		}
		return needsTwoPauses(spec)
	}

	r, err := shrinkOn(t.Context(), &experiment.Loop{}, store, spec, quiet)
	require.NoError(t, err)
	require.Equal(t, []string{"--value-bytes=700"}, r.Best.Spec.Test.Chosen)
	require.Zero(t, r.Best.Spec.Test.Reads)
	require.EqualValues(t, 2, r.Best.Spec.Test.Skew, "the user's own setting stays")
}

func TestAFailureThatIsGoneIsNotShrunk(t *testing.T) {
	for says, now := range map[string]experimenttest.Outcome{
		"no violation on the present build": experimenttest.Passes(),
		`but has "node: panic`:              experimenttest.Fails(crash),
	} {
		loop := &experiment.Loop{Runner: &experimenttest.Runner{Store: func(experiment.Spec) experimenttest.Outcome { return now }}}
		recorded := &experiment.Run{Spec: withPauses(), Result: experimenttest.Fails(lostWrite).Result}
		_, err := Simulated(t.Context(), loop, recorded, quiet)
		require.ErrorContains(t, err, says)
	}
}

func TestShrinkingStopsAtItsLimitOfRuns(t *testing.T) {
	o := quiet
	o.RunsMax = 7
	r, err := shrinkOn(t.Context(), &experiment.Loop{Jobs: 3}, needsTwoPauses, withPauses(), o)
	require.NoError(t, err)
	require.Equal(t, 7, r.Runs)
	require.Equal(t, simulation.OutOfRuns, r.Stopped)
	require.Less(t, len(r.Best.Spec.Faults), 30, "the smallest run so far")
}

func TestASlowCandidateDoesNotDefeatTheBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := func(spec experiment.Spec) experimenttest.Outcome {
			outcome := needsTwoPauses(spec)
			if len(spec.Faults) == 1 {
				outcome.Takes = 24 * time.Hour
			}
			return outcome
		}
		began := time.Now()

		loop := &experiment.Loop{Deadline: began.Add(time.Minute)}
		r, err := shrinkOn(t.Context(), loop, store, withPauses(), quiet)
		require.NoError(t, err)
		require.Equal(t, time.Minute, time.Since(began))
		require.Equal(t, simulation.OutOfTime, r.Stopped)
		require.Len(t, r.Best.Spec.Faults, 12)
		require.Len(t, loop.Overstayed, 1)
	})
}
