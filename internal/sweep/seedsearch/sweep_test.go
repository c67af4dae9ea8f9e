package seedsearch

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/run/experiment"
	"senkei/internal/run/experiment/experimenttest"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
)

type outcome = experimenttest.Outcome

func passes(experiment.Spec) outcome { return experimenttest.Passes() }

// newSweep returns a sweep of the reference store. Its values have a given length, so that no seed probes long ones.
func newSweep(t *testing.T, first, last uint64) (Sweep, systems.System) {
	sys, err := systems.Find(systems.Reference)
	require.NoError(t, err)
	if rt, _, err := runtimes.Choose(t.Context(), sys, record.GoSim); err != nil || rt.CheckSupports(sys) != nil {
		t.Skip("this machine cannot simulate Go programs")
	}

	test := harness.Test{
		System: systems.Reference, Runtime: record.GoSim, Workload: "register", Profile: scenes.MixedProfile,
		Clients: 4, Keys: 1, OpsPerKey: runsetup.DefaultOpsPerKey, OpTimeout: harness.Duration(time.Second), ValueBytes: 8,
	}
	return Sweep{Setup: runsetup.Options{Test: test, NodeCount: 3}, First: first, Last: last}, sys
}

// play returns the seeds that a sweep reports on a fake store.
func play(
	t *testing.T, w Sweep, sys systems.System, loop *experiment.Loop, store func(experiment.Spec) outcome,
) (reported []*SeedRun, _ error) {
	loop.Runner = &experimenttest.Runner{Store: store}
	err := w.Run(t.Context(), loop, sys, func(r *SeedRun) error {
		reported = append(reported, r)
		return nil
	})
	return reported, err
}

func seedsOf(runs []*SeedRun) (seeds []uint64) {
	for _, r := range runs {
		seeds = append(seeds, r.Seed)
	}
	return seeds
}

func TestASweepPlaysEachOfItsSeedsOnce(t *testing.T) {
	for _, c := range []struct {
		first, last, offset, stride uint64
		want                        []uint64
	}{
		{3, 5, 0, 0, []uint64{3, 4, 5}},
		{1, 9, 1, 3, []uint64{2, 5, 8}},
		{1, 2, 2, 3, nil},
		{math.MaxUint64, 1, 0, 0, []uint64{math.MaxUint64, 0, 1}},
	} {
		w, sys := newSweep(t, c.first, c.last)
		w.Offset, w.Stride = c.offset, c.stride

		reported, err := play(t, w, sys, &experiment.Loop{Jobs: 2}, passes)
		require.NoError(t, err)
		require.ElementsMatch(t, c.want, seedsOf(reported))
	}
}

// startsFrom returns a store whose cluster starts only from the given seed on.
func startsFrom(seed uint64) func(experiment.Spec) outcome {
	return func(spec experiment.Spec) outcome {
		if spec.Test.Seed >= seed {
			return experimenttest.Passes()
		}
		o := experimenttest.Undecided("n1 exited")
		o.Edit = func(r *experiment.Run) { r.StartErr = errors.New("n1 exited") }
		return o
	}
}

func TestASweepGivesUpIfItsFirstFourSeedsDoNotStart(t *testing.T) {
	w, sys := newSweep(t, 1, 100)
	reported, err := play(t, w, sys, &experiment.Loop{}, startsFrom(5))
	require.ErrorContains(t, err, "seed 1: n1 exited\nThe logs are in store/seed-1")
	require.Empty(t, reported)
}

func TestSeedsThatDidNotStartAreReportedOnceOneHas(t *testing.T) {
	w, sys := newSweep(t, 1, 5)
	reported, err := play(t, w, sys, &experiment.Loop{}, startsFrom(4))
	require.NoError(t, err)
	require.Equal(t, []uint64{1, 2, 3, 4, 5}, seedsOf(reported))
}

// servesIf returns a store in which operations succeed only in the runs that fit.
func servesIf(fits func(harness.Test) bool) func(experiment.Spec) outcome {
	return func(spec experiment.Spec) outcome {
		o := experimenttest.Undecided("no operation succeeded")
		o.Edit = func(r *experiment.Run) { r.Result.Counts = history.Counts{Failed: 100} }
		if fits(spec.Test) {
			o = experimenttest.Passes()
			o.Edit = func(r *experiment.Run) { r.Result.Counts = history.Counts{OK: 100} }
		}
		return o
	}
}

func TestASweepEndsIfOnlySingleNodesServe(t *testing.T) {
	w, sys := newSweep(t, 1, 100)
	w.Resizable = true
	reported, err := play(t, w, sys, &experiment.Loop{}, servesIf(func(t harness.Test) bool { return len(t.Nodes) == 1 }))
	require.NoError(t, err)

	require.Contains(t, reported[len(reported)-1].Untested[0], "No further seeds were tried")
	clusters := slices.DeleteFunc(reported, func(r *SeedRun) bool { return len(r.Spec.Test.Nodes) == 1 })
	require.Len(t, clusters, servicesTried)
}

func TestASweepGoesOnOnceAnOperationHasSucceeded(t *testing.T) {
	w, sys := newSweep(t, 1, 12)
	reported, err := play(t, w, sys, &experiment.Loop{Jobs: 8}, servesIf(func(t harness.Test) bool { return t.Seed == 4 }))
	require.NoError(t, err)
	require.Len(t, reported, 12)
}

func TestASeedThatStarvesAtAHighRateIsRepeatedAtTheLowest(t *testing.T) {
	w, sys := newSweep(t, 1, 20)
	reported, err := play(t, w, sys, &experiment.Loop{}, func(spec experiment.Spec) outcome {
		if spec.Test.Rate > rates[0] {
			return experimenttest.IsInconclusive()
		}
		return experimenttest.Passes()
	})
	require.NoError(t, err)

	warnings := 0
	for _, r := range reported {
		require.Equal(t, checker.Valid, r.Result.Checks.Status)
		warnings += len(r.Untested)
	}
	require.Positive(t, warnings)
}

func TestASingleNodeThatDoesNotServeGivesWayToTheDescribedCluster(t *testing.T) {
	w, sys := newSweep(t, 1, 20)
	w.Resizable = true
	reported, err := play(t, w, sys, &experiment.Loop{}, func(spec experiment.Spec) outcome {
		if len(spec.Test.Nodes) == 1 {
			return experimenttest.Undecided("it waits for its peers")
		}
		return experimenttest.Passes()
	})
	require.NoError(t, err)

	var warnings []string
	for _, r := range reported {
		require.Len(t, r.Spec.Test.Nodes, 3)
		warnings = append(warnings, r.Untested...)
	}
	require.Contains(t, warnings, "Some seeds were not tested on a single node, because the store did not serve on one: "+
		"It waits for its peers.")
}

func TestASingleNodeThatDoesNotServeIsTriedOnceAndBriefly(t *testing.T) {
	w, sys := newSweep(t, 1, 40)
	w.Resizable = true
	var waits []time.Duration
	_, err := play(t, w, sys, &experiment.Loop{}, servesIf(func(t harness.Test) bool {
		if len(t.Nodes) == 1 {
			waits = append(waits, time.Duration(t.Recover))
		}
		return len(t.Nodes) > 1
	}))
	require.NoError(t, err)
	require.Equal(t, []time.Duration{singleNodeWait}, waits)
}

func TestTheFirstSeedGivesWayToAFailedTestOfAvailability(t *testing.T) {
	w, sys := newSweep(t, 5, 6)
	w.Setup.MajorityServes = true
	firstProfile := func(o outcome) string {
		reported, err := play(t, w, sys, &experiment.Loop{}, func(experiment.Spec) outcome { return o })
		require.NoError(t, err)
		return reported[0].Spec.Test.Profile
	}
	require.Equal(t, scenes.MixedProfile, firstProfile(experimenttest.Passes()))
	require.Equal(t, scenes.Availability, firstProfile(experimenttest.Fails(lostWrite)))

	w.Setup.Skip = nemesis.Skip{"kill"}
	require.Equal(t, scenes.MixedProfile, firstProfile(experimenttest.Fails(lostWrite)))
}

func TestASingleNodesFailureCountsIfItsCalmRunOverstays(t *testing.T) {
	w, sys := newSweep(t, 1, 20)
	w.Resizable = true
	failsBeforeItServes := experimenttest.Fails(lostWrite)
	failsBeforeItServes.Edit = func(r *experiment.Run) { r.Result.Counts.OK = 0 }
	overstays := outcome{Edit: func(r *experiment.Run) {
		r.Result.Counts.OK = 0
		r.MarkOverstayed("n1")
	}}

	reported, err := play(t, w, sys, &experiment.Loop{}, func(spec experiment.Spec) outcome {
		switch {
		case len(spec.Test.Nodes) > 1:
			return experimenttest.Passes()
		case len(spec.Faults) == 0:
			return overstays
		}
		return failsBeforeItServes
	})
	require.NoError(t, err)
	require.True(t, slices.ContainsFunc(reported, func(r *SeedRun) bool { return r.Result.Failures.Has(lostWrite) }))
}

func TestTheOpeningsArePlayedEvenWithoutTime(t *testing.T) {
	w, sys := newSweep(t, 1, 100)
	for range 6 {
		w.Openings = append(w.Openings, scenes.List(nil)[0].Name)
	}
	reported, err := play(t, w, sys, &experiment.Loop{Deadline: time.Now()}, passes)
	require.NoError(t, err)
	require.Len(t, reported, len(w.Openings))
}

func TestNoOpeningIsOwedOnceOneHasOverstayed(t *testing.T) {
	w, sys := newSweep(t, 1, 100)
	w.Openings = slices.Repeat([]string{scenes.List(nil)[0].Name}, 6)

	synctest.Test(t, func(t *testing.T) {
		loop := &experiment.Loop{Jobs: 2, Deadline: time.Now().Add(time.Minute)}
		reported, err := play(t, w, sys, loop, func(experiment.Spec) outcome { return outcome{Takes: 24 * time.Hour} })
		require.NoError(t, err)
		require.Len(t, reported, 2)
		require.Equal(t, loop.Deadline, time.Now())
	})
}

func TestOneSlowSeedDoesNotDefeatTheBudgetOfASweep(t *testing.T) {
	w, sys := newSweep(t, 1, 1000)
	synctest.Test(t, func(t *testing.T) {
		loop := &experiment.Loop{Jobs: 2, Deadline: time.Now().Add(time.Minute)}
		reported, err := play(t, w, sys, loop, func(spec experiment.Spec) outcome {
			o := experimenttest.Passes()
			o.Takes = 2 * time.Second
			if spec.Test.Seed == 2 {
				o.Takes = 24 * time.Hour
			}
			return o
		})
		require.NoError(t, err)
		require.Equal(t, loop.Deadline, time.Now())

		for _, r := range reported {
			require.Equal(t, r.Seed == 2, r.TimedOut() && r.IsKept())
		}
		require.Len(t, reported, 31)
	})
}

func TestTheCommandOfASeedHasItsChoices(t *testing.T) {
	w, sys := newSweep(t, 1, 10)
	reported, err := play(t, w, sys, &experiment.Loop{}, passes)
	require.NoError(t, err)

	chosen := 0
	for _, r := range reported {
		for _, c := range runsetup.ChoicesOf(r.Spec.Test) {
			require.Regexp(t, "--"+c.Flag+"[ =]"+c.Value, r.Spec.Test.Replay)
			chosen++
		}
	}
	require.Positive(t, chosen)
}

func TestASeedWithALastingOutageHasLittleLoad(t *testing.T) {
	w, _ := newSweep(t, 1, 1)
	etcd, err := systems.Find("etcd")
	require.NoError(t, err)
	s := &sweeper{Sweep: w, system: etcd}

	outages := 0
	for seed := range uint64(100) {
		rate, length := s.drawLoad(rand.New(rand.NewPCG(seed, 4)), w.Setup)
		if length > slices.Max(lengths) {
			outages++
			require.Less(t, rate, slices.Min(rates))
		}
	}
	require.Positive(t, outages)
}
