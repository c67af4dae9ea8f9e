package proof

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"time"

	"senkei/harness"
	"senkei/internal/batch/tally"
	"senkei/internal/run/experiment"
)

// This file derives from a failed simulated run a scenario that fails often and cheaply on other seeds. It cuts off the
// faults after the failure, and aims the others at the roles that they hit. A few variants then race on reserved seeds,
// with equal shares of the work.

const (
	raceFailures = 3  // the first variant with so many failures wins
	raceRuns     = 60 // after so many runs one failure wins, as a better choice would not repay its cost
	shortKeyOps  = 10 // a key that is retired early keeps a lost write from being overwritten
)

// WholeScenario returns the spec of r with all those faults that took effect.
func WholeScenario(r *experiment.Run) (experiment.Spec, error) {
	c, err := readCourse(r)
	return only(r.Spec, c.episodes), err
}

// ChooseScenario sets t.Spec to a scenario for a run that has failed on the trial's build. It begins no run after the
// given time, and then takes the best scenario so far.
func (t *Trial) ChooseScenario(ctx context.Context, failed *experiment.Run, within time.Duration) error {
	c, err := readCourse(failed)
	if err != nil {
		return err
	}
	return t.Loop.Within(within, func() error { return t.chooseScenario(ctx, failed.Spec, c) })
}

func (t *Trial) chooseScenario(ctx context.Context, planned experiment.Spec, c course) error {
	t.Spec = only(planned, c.episodes)
	if planned.HasExpectations() {
		return nil // they need not hold under other faults; see experiment.Spec.WithoutExpectations
	}

	// The run's own seed tells how many of the episodes are needed.
	needed, err := experiment.ShortestPrefix(len(c.episodes)+1, func(n int) (bool, error) {
		shorter := cut(planned, c.episodes[:n])
		tries, err := t.sample(ctx, []experiment.Spec{shorter})
		if err != nil || !tries[0].CameBack {
			return false, err
		}
		t.Spec = shorter
		return true, nil
	})
	if err == nil {
		c.episodes = c.episodes[:min(needed, len(c.episodes))]
		t.Spec, err = t.race(ctx, variantsOf(t.Spec, c))
	}

	if errors.Is(err, experiment.ErrOutOfTime) {
		return nil
	}
	return err
}

// variantsOf returns the distinct scenarios that are worth a race. The first is the shortened run itself.
func variantsOf(shortened experiment.Spec, c course) []experiment.Spec {
	variants := []experiment.Spec{shortened}
	add := func(v experiment.Spec) {
		if !slices.ContainsFunc(variants, func(other experiment.Spec) bool { return reflect.DeepEqual(v, other) }) {
			variants = append(variants, v)
		}
	}

	// The last episodes are the likeliest causes, and alone they make a short run.
	aimed := shortened.WithFaults(c.aimed)
	for _, last := range []int{1, 2, 4} {
		if v := cut(aimed, c.episodes[max(0, len(c.episodes)-last):]); len(v.Faults) > 0 {
			add(v.Hastened())
		}
	}

	aimed.Test.OpsPerKey = min(aimed.Test.OpsPerKey, max(shortKeyOps, aimed.Test.Clients))
	add(only(aimed, c.episodes))
	return variants
}

// race returns the variant that fails most often for its virtual time, or the first if none has failed. Even with an
// error, it returns the best so far.
func (t *Trial) race(ctx context.Context, variants []experiment.Spec) (_ experiment.Spec, err error) {
	found := make([]int, len(variants))
	spent := make([]harness.Duration, len(variants))
	runs := 0
	isDecided := func() bool {
		best := slices.Max(found)
		return len(variants) == 1 || best >= raceFailures || (best > 0 && runs >= raceRuns)
	}

	for err == nil && !isDecided() {
		// Each seed goes to the variant that has had the least time. The batches make the winner independent of
		// which run ends first.
		var batch []experiment.Spec
		var entrants []int
		for range min(max(t.Loop.Jobs, 1), len(variants)*raceFailures) {
			i := slices.Index(spent, slices.Min(spent))
			spent[i] += variants[i].Test.Time
			batch = append(batch, variants[i].WithSeed(ReservedSeed+uint64(runs)))
			entrants = append(entrants, i)
			runs++
		}

		var tries []Try
		tries, err = t.sample(ctx, batch)
		for n, try := range tries {
			switch i := entrants[n]; {
			case try.CameBack:
				found[i]++
			case try.Outcome != tally.Passed: // such runs would stand in the way of a confirmation
				spent[i] += 2 * variants[i].Test.Time
			}
		}
	}
	return variants[slices.Index(found, slices.Max(found))], err
}

// sample makes runs that are not part of the rate. It adds to t.Samples those that the verdict must not pass over.
func (t *Trial) sample(ctx context.Context, specs []experiment.Spec) (tries []Try, _ error) {
	err := t.Loop.Each(ctx, specs, func(run *experiment.Run) error {
		defer run.Discard()
		if err := t.Loop.KeepIfCrossCheckFailed(ctx, run); err != nil {
			return err
		}

		try := newTry(run, t.Target).requiringFaults(run)
		tries = append(tries, try)

		failedOtherwise := try.Signature != "" && !try.CameBack
		if failedOtherwise || run.HasOverstayed() {
			t.Samples = append(t.Samples, try)
		}
		return nil
	})
	return tries, err
}
