package experiment_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/record/signature"
	"senkei/harness/runner"
	"senkei/internal/run/experiment"
	"senkei/internal/run/experiment/experimenttest"
	"senkei/internal/run/tally"
)

// seeds returns a simulated spec for each of the seeds 1 to n.
func seeds(n int) (specs []experiment.Spec) {
	for seed := range uint64(n) {
		specs = append(specs, experiment.Spec{Test: harness.Test{Runtime: record.GoSim, Seed: seed + 1}})
	}
	return specs
}

// lasting returns a runner whose runs pass after a second, apart from those of the given seeds.
func lasting(times map[uint64]time.Duration) *experimenttest.Runner {
	return &experimenttest.Runner{Store: func(spec experiment.Spec) experimenttest.Outcome {
		outcome := experimenttest.Passes()
		outcome.Takes = max(time.Second, times[spec.Test.Seed])
		return outcome
	}}
}

// collect returns the runs that Each passes on.
func collect(t *testing.T, loop *experiment.Loop, specs []experiment.Spec) (runs []*experiment.Run, _ error) {
	err := loop.Each(t.Context(), specs, func(r *experiment.Run) error {
		runs = append(runs, r)
		return nil
	})
	return runs, err
}

func TestRunsArriveInTheOrderOfTheirSpecs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		loop := &experiment.Loop{Runner: lasting(map[uint64]time.Duration{1: time.Minute, 4: time.Hour}), Jobs: 3}
		runs, err := collect(t, loop, seeds(20))
		require.NoError(t, err)

		require.Len(t, runs, 20)
		for i, r := range runs {
			require.EqualValues(t, i+1, r.Spec.Test.Seed)
		}
	})
}

func TestAsManyRunsAsJobsGoOnAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		_, err := collect(t, &experiment.Loop{Runner: lasting(nil), Jobs: 4}, seeds(12))
		require.NoError(t, err)
		require.Equal(t, 3*time.Second, time.Since(began))
	})
}

func TestRunsUnderWayArriveAfterAStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		runner := lasting(map[uint64]time.Duration{2: time.Minute})
		arrived := 0
		err := (&experiment.Loop{Runner: runner, Jobs: 2}).Each(t.Context(), seeds(50), func(*experiment.Run) error {
			arrived++
			return experiment.ErrStop
		})
		require.NoError(t, err)
		require.Equal(t, 2, arrived)
		require.Len(t, runner.Specs(), 2)
	})
}

func TestAnErrorOutranksAnEarlierStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		failing := &experimenttest.Runner{Store: func(spec experiment.Spec) experimenttest.Outcome {
			if spec.Test.Seed == 2 {
				return experimenttest.Outcome{Takes: time.Minute, Err: runner.ErrDiskFull}
			}
			return experimenttest.Passes()
		}}
		stop := func(*experiment.Run) error { return experiment.ErrStop }
		err := (&experiment.Loop{Runner: failing, Jobs: 2}).Each(t.Context(), seeds(5), stop)
		require.ErrorIs(t, err, runner.ErrDiskFull)
	})
}

func TestNoRunBeginsAfterTheDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		loop := &experiment.Loop{Runner: lasting(nil), Deadline: time.Now().Add(2500 * time.Millisecond)}
		runs, err := collect(t, loop, seeds(10))
		require.ErrorIs(t, err, experiment.ErrOutOfTime)

		require.Len(t, runs, 3)
		require.Equal(t, checker.Valid, runs[2].Result.Checks.Status, "an ordinary run may pass the deadline")
	})
}

func TestAnOwedRunBeginsAfterTheDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		loop := &experiment.Loop{Runner: lasting(nil), Deadline: time.Now().Add(-time.Hour)}
		run, err := loop.Once(t.Context(), seeds(1)[0])
		require.NoError(t, err)
		require.Equal(t, checker.Valid, run.Result.Checks.Status)
	})
}

func TestARunThatOverstaysIsEndedAndKeptAsUndecided(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		runner := lasting(map[uint64]time.Duration{2: 24 * time.Hour})
		runs, err := collect(t, &experiment.Loop{Runner: runner, Deadline: began.Add(time.Minute)}, seeds(3))
		require.ErrorIs(t, err, experiment.ErrOutOfTime)
		require.Equal(t, time.Minute, time.Since(began))

		slow := runs[1]
		require.Equal(t, []*experiment.Run{slow}, runner.Kept())
		require.Equal(t, tally.Undecided, tally.OutcomeOf(slow.Result.Checks))
		require.Equal(t, "seed 2 exceeded the budget, and was ended after 59s; its busiest node was n2", slow.BriefReason())
	})
}

func TestARunIsEndedOnlyIfItIsMuchSlowerThanUsual(t *testing.T) {
	for name, c := range map[string]struct {
		runtime        string
		usual, last    time.Duration
		wantOverstayed bool
	}{
		"within the least patience": {record.GoSim, time.Second, 29 * time.Second, false},
		"beyond it":                 {record.GoSim, time.Second, 31 * time.Second, true},
		"on a store that is slow":   {record.GoSim, 20 * time.Second, 3 * time.Minute, false},
		"slow even for that store":  {record.GoSim, 20 * time.Second, 4 * time.Minute, true},
		"real nodes that recover":   {"docker", time.Second, 9 * time.Minute, false},
		"real nodes that hang":      {"docker", time.Second, time.Hour, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			specs := seeds(2)
			specs[1].Test.Runtime = c.runtime
			runner := lasting(map[uint64]time.Duration{1: c.usual, 2: c.last})

			runs, err := collect(t, &experiment.Loop{Runner: runner, Deadline: time.Now().Add(c.usual + 1)}, specs)
			require.NoError(t, err)
			require.Equal(t, c.wantOverstayed, runs[1].TimedOut(), name)
		})
	}
}

func TestAViolationStandsInARunThatOverstays(t *testing.T) {
	run := &experiment.Run{}
	run.MarkOverstayed("")
	run.SetResult(experimenttest.Fails(lostWrite).Result)
	require.Equal(t, checker.Invalid, run.Result.Checks.Status)

	run.SetResult(experimenttest.Passes().Result)
	require.Equal(t, tally.Undecided, tally.OutcomeOf(run.Result.Checks))
}

func TestAPhaseNeverExtendsTheBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		deadline := time.Now().Add(time.Minute)
		loop := &experiment.Loop{Deadline: deadline}
		for share, want := range map[time.Duration]time.Duration{time.Second: time.Second, time.Hour: time.Minute} {
			require.NoError(t, loop.Within(share, func() error {
				require.Equal(t, want, time.Until(loop.Deadline))
				return nil
			}))
			require.Equal(t, deadline, loop.Deadline)
		}
	})
}

func TestAnInterruptEndsTheRunsUnderWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, interrupt := context.WithCancel(t.Context())
		time.AfterFunc(time.Second, interrupt)

		runner := lasting(map[uint64]time.Duration{1: time.Hour})
		loop := &experiment.Loop{Runner: runner, Deadline: time.Now().Add(time.Minute)}
		err := loop.Each(ctx, seeds(3), func(*experiment.Run) error { return errors.New("no run may arrive") })
		require.ErrorIs(t, err, context.Canceled)
		require.Empty(t, runner.Kept())
	})
}

func TestOneRunIsKeptForEachFailureOfACrossCheck(t *testing.T) {
	runner := &experimenttest.Runner{}
	loop := &experiment.Loop{Runner: runner}
	exit := signature.Signature{Property: signature.Node, Symptom: signature.Exit}

	for _, further := range []signature.Signature{exit, lostWrite, lostWrite} {
		run := &experiment.Run{Result: experimenttest.Fails(exit).Result}
		run.AddCrossCheck(&experiment.Run{Result: experimenttest.Fails(further).Result})
		require.NoError(t, loop.KeepIfCrossCheckFailed(t.Context(), run))
	}
	require.Len(t, runner.Kept(), 1)
	require.True(t, runner.Kept()[0].Result.Failures.Has(lostWrite))
}
