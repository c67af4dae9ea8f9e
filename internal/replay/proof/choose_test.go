package proof

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/run/experiment"
	"senkei/nemesis"
)

const recordedSeed = 7

// failedRun returns a run of eight faults, of which the fourth is a pause, and says that all of them took effect.
func failedRun() (experiment.Spec, course) {
	spec := experiment.Spec{Test: harness.Test{
		Runtime: record.GoSim, Seed: recordedSeed, Time: harness.Duration(2 * time.Minute), OpsPerKey: 400,
	}}
	leader := nemesis.Targets{Spec: nemesis.Leader}

	var spans []history.FaultInterval
	for i := range 8 {
		step := nemesis.Step{At: time.Duration(i+1) * 10 * time.Second, For: time.Second, Fault: nemesis.Kill{Targets: leader}}
		if i == 3 {
			step.Fault = nemesis.Pause{Targets: leader}
		}
		spec.Faults = append(spec.Faults, step)
		spans = append(spans, history.FaultInterval{ID: i + 1, Start: step.At, End: step.At + step.For})
	}
	return spec, newCourse(spec, spans, nil)
}

// needsPause is a store that fails in every run with a pause.
func needsPause(spec experiment.Spec) outcome {
	if slices.Contains(spec.Faults.Kinds(), "pause") {
		return same
	}
	return pass
}

func TestTheScenarioIsTheCheapestVariantThatFails(t *testing.T) {
	trial := &FixCheck{Target: target, Loop: loopOn(needsPause)}
	spec, c := failedRun()
	require.NoError(t, trial.chooseScenario(t.Context(), spec, c))

	require.Equal(t, []string{"pause"}, trial.Spec.Faults.Kinds())
	require.EqualValues(t, 8*time.Second, trial.Spec.Test.Time)
}

// choose returns the scenario for failedRun, and the runs of the race. The recorded seed needs only the pause, and fresh
// seeds go as the store says.
func choose(t *testing.T, store func(experiment.Spec) outcome) (scenario experiment.Spec, raced []experiment.Spec) {
	synctest.Test(t, func(t *testing.T) {
		trial := &FixCheck{Target: target, Loop: loopOn(func(spec experiment.Spec) outcome {
			if spec.Test.Seed == recordedSeed {
				return needsPause(spec)
			}
			raced = append(raced, spec)
			o := store(spec)
			o.Takes = time.Second
			return o
		})}
		trial.Loop.Deadline = time.Now().Add(150 * time.Second)

		spec, c := failedRun()
		require.NoError(t, trial.chooseScenario(t.Context(), spec, c))
		scenario = trial.Spec
	})
	return scenario, raced
}

func TestAShortVariantThatAlwaysFailsWinsAtOnce(t *testing.T) {
	_, raced := choose(t, needsPause)
	require.Len(t, raced, raceFailures)
}

func TestAScenarioKeepsTheFaultsThatOtherSeedsNeed(t *testing.T) {
	scenario, raced := choose(t, func(spec experiment.Spec) outcome {
		if len(spec.Faults) == 8 {
			return same
		}
		return pass
	})
	require.Len(t, scenario.Faults, 8)
	require.Less(t, len(raced), 30)
}

func TestTheWholeScenarioStaysIfNoVariantFails(t *testing.T) {
	scenario, _ := choose(t, func(experiment.Spec) outcome { return pass })
	require.Len(t, scenario.Faults, 8)
}

func TestTheRaceEndsIfItsRunsOnlyFailInOtherWays(t *testing.T) {
	scenario, raced := choose(t, func(experiment.Spec) outcome { return other })
	require.Len(t, scenario.Faults, 8)
	require.Less(t, len(raced), 30)
}

func TestAScenarioIsChosenOnSeedsThatNoTrialCounts(t *testing.T) {
	store := func(spec experiment.Spec) outcome {
		if seed := spec.Test.Seed; seed != recordedSeed && seed < ReservedSeed {
			t.Errorf("seed %d is not reserved", seed)
		}
		return needsPause(spec)
	}
	spec, c := failedRun()
	require.NoError(t, (&FixCheck{Target: target, Loop: loopOn(store)}).chooseScenario(t.Context(), spec, c))
}

func TestAScenarioWithAnExpectationKeepsAllItsFaults(t *testing.T) {
	trial := &FixCheck{Target: target, Loop: loopOn(func(experiment.Spec) outcome { return same })}
	spec, c := failedRun()
	spec.Faults[0].Expect = nemesis.Expectations{{Of: nemesis.ExpectLeader}}

	require.NoError(t, trial.chooseScenario(t.Context(), spec, c))
	require.Equal(t, spec.Faults, trial.Spec.Faults)
}

func TestAnotherFailureWhileChoosingIsReported(t *testing.T) {
	store := func(spec experiment.Spec) outcome {
		if spec.Test.Seed == ReservedSeed {
			return other
		}
		return needsPause(spec)
	}
	trial := &FixCheck{Target: target, Loop: loopOn(store)}
	spec, c := failedRun()

	require.NoError(t, trial.chooseScenario(t.Context(), spec, c))
	require.Len(t, trial.Samples, 1)
	require.Equal(t, "node", trial.Samples[0].Signature)
}

func TestASlowSeedEndsTheChoiceOnTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := func(spec experiment.Spec) outcome {
			o := needsPause(spec)
			if spec.Test.Seed == ReservedSeed {
				o.Takes = 24 * time.Hour
			}
			return o
		}
		trial := &FixCheck{Target: target, Loop: loopOn(store)}
		trial.Loop.Deadline = time.Now().Add(45 * time.Second)
		spec, c := failedRun()

		require.NoError(t, trial.chooseScenario(t.Context(), spec, c))
		require.Equal(t, trial.Loop.Deadline, time.Now())
		require.Equal(t, spec.Faults, trial.Spec.Faults, "no fresh seed has shown that a fault can go")
		require.Len(t, trial.Samples, 1)
		require.Contains(t, trial.Samples[0].Reason, "exceeded the budget")
	})
}
