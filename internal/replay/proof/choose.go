package proof

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"time"

	"senkei/internal/run/experiment"
	"senkei/nemesis"
)

// This file derives from a failed simulated run a scenario that fails often and cheaply on other seeds. It cuts off the
// faults after the failure, and aims the others at the roles that they hit. These variants then race against the whole
// scenario; see race.go.

// shortKeyOps retires a key early, which keeps a lost write from being overwritten.
const shortKeyOps = 10

// WholeScenario returns the spec of r with all those faults that took effect.
func WholeScenario(r *experiment.Run) (experiment.Spec, error) {
	c, err := readCourse(r)
	return only(r.Spec, c.episodes), err
}

// ChooseScenario sets t.Spec to a scenario for a run that has failed on the fix check's build. It begins no run after the
// given time, and then takes the best scenario so far. That is the whole one, unless a variant has failed on a fresh seed.
func (t *FixCheck) ChooseScenario(ctx context.Context, failed *experiment.Run, within time.Duration) error {
	c, err := readCourse(failed)
	if err != nil {
		return err
	}

	// The default scenes have expectations, which are not even judged if the majority served in time.
	planned := failed.Spec
	if planned.Test.Profile == nemesis.DefaultMix && len(failed.Result.Expectations) == 0 {
		planned = planned.WithoutExpectations()
	}
	return t.Loop.Within(within, func() error { return t.chooseScenario(ctx, planned, c) })
}

func (t *FixCheck) chooseScenario(ctx context.Context, planned experiment.Spec, c course) error {
	t.Spec = only(planned, c.episodes)
	if planned.HasExpectations() {
		return nil // they need not hold under other faults; see experiment.Spec.WithoutExpectations
	}

	// The run's own seed tells how many of the episodes it needs. Other seeds may need more, so the whole scenario stays
	// until the race has found a better one.
	shortened := t.Spec
	needed, err := experiment.ShortestPrefix(len(c.episodes)+1, func(n int) (bool, error) {
		shorter := cut(planned, c.episodes[:n])
		tries, err := t.sample(ctx, []experiment.Spec{shorter})
		if err != nil || !tries[0].CameBack {
			return false, err
		}
		shortened = shorter
		return true, nil
	})
	if err == nil {
		c.episodes = c.episodes[:min(needed, len(c.episodes))]
		t.Spec, err = t.race(ctx, variantsOf(t.Spec, shortened, c))
	}

	if errors.Is(err, experiment.ErrOutOfTime) {
		return nil
	}
	return err
}

// variantsOf returns the distinct scenarios that are worth a race. The first is the whole one.
func variantsOf(whole, shortened experiment.Spec, c course) []experiment.Spec {
	variants := []experiment.Spec{whole}
	add := func(v experiment.Spec) {
		if !slices.ContainsFunc(variants, func(other experiment.Spec) bool { return reflect.DeepEqual(v, other) }) {
			variants = append(variants, v)
		}
	}
	add(shortened)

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

// sample makes runs that are not part of the rate. It adds to t.Samples those that the verdict must not pass over.
func (t *FixCheck) sample(ctx context.Context, specs []experiment.Spec) (tries []Try, _ error) {
	err := t.Loop.Each(ctx, specs, func(run *experiment.Run) error {
		defer run.Discard()
		if err := t.Loop.KeepIfCrossCheckFailed(ctx, run); err != nil {
			return err
		}

		try := newTry(run, t.Target)
		tries = append(tries, try)
		t.SampleCount++

		failedOtherwise := try.Signature != "" && !try.CameBack
		if failedOtherwise || run.TimedOut() {
			t.Samples = append(t.Samples, try)
		}
		return nil
	})
	return tries, err
}
