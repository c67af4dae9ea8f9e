package proof

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"senkei/checker"
	"senkei/internal/run/experiment"
	"senkei/nemesis"
)

// A step inside a function finds its place by counting operations. A fix usually edits that very function, and one more
// lock moves the fatal place to the next count. So a confirmation also tries the other counts.

const (
	// placesReach bounds the distance from the scenario's count. The count runs on over calls, so a function that is called
	// all the time has no last place.
	placesReach = 64
	// unreachedPlacesMax is the number of places in a row at which a step must not fire, for the function to be over.
	unreachedPlacesMax = 4
)

// moveUnreachedStep allows for a fix that has shortened a function, so that a step's count is never reached. It moves the
// step to the lowest count within reach, and reports whether it did. The tries must then be made again.
//
// A step that still fires at times stays where it is, because the risky path may only have become rare.
func (p *player) moveUnreachedStep() bool {
	r := p.result
	missing, needed := r.missingFiring()
	isUnreached := needed > 0 && p.firedInAny[firing{missing.step, 1}] == 0 && len(r.Tries) >= min(triesMin, r.PassesNeeded())
	isClean := r.Verdict().Status != checker.Invalid && r.Tally().Total().Undecided == 0
	if !isUnreached || !isClean {
		return false
	}

	step := missing.step - 1
	for i, event := range slices.Backward(p.Spec.Faults[step].After) {
		if function, count, ok := event.Function(); ok && count > 1 {
			p.Spec = p.specWithEvent(step, i, nemesis.InFunction(function, max(1, count-placesReach)))
			p.shortened = function
			return true
		}
	}
	return false
}

// specWithEvent returns the scenario with e in place of one event of one step, which are given by their indexes.
func (p *player) specWithEvent(step, event int, e nemesis.Event) experiment.Spec {
	faults := slices.Clone(p.Spec.Faults)
	faults[step].After = slices.Clone(faults[step].After)
	faults[step].After[event] = e
	return p.Spec.WithFaults(faults)
}

// tryPlaces moves each step that waits for a function through the function's other places, while the fix stands.
func (p *player) tryPlaces(ctx context.Context, progress func(*Result)) error {
	for i, step := range p.Spec.Faults {
		for j, event := range step.After {
			if _, _, ok := event.Function(); !ok || p.result.Verdict().Status != checker.Valid {
				continue
			}
			if err := p.tryPlacesOf(ctx, i, j, progress); err != nil {
				return err
			}
		}
	}
	return nil
}

// tryPlacesOf implements tryPlaces for one event of one step, which are given by their indexes.
func (p *player) tryPlacesOf(ctx context.Context, step, event int, progress func(*Result)) error {
	r, seeds := p.result, p.seedsPerPlace()
	function, planned, _ := p.Spec.Faults[step].After[event].Function()
	first, last := max(1, planned-placesReach), planned+placesReach
	if function == p.shortened {
		seeds = max(seeds, r.TriesNeeded()) // no try was at the baseline's place, and any place may stand for it
	}

	begun, reached := 0, planned
	placeOf := func(try int) int { return first + try/seeds }
	isComplete := func() bool { return placeOf(begun) > min(last, reached+unreachedPlacesMax) }

	err := experiment.Play(ctx, p.Loop, experiment.Series[int]{
		Next: func() (int, bool) {
			if isComplete() {
				return 0, false
			}
			begun++
			return begun - 1, true
		},
		Play: func(ctx context.Context, try int) (*experiment.Run, error) {
			spec := p.specWithEvent(step, event, nemesis.InFunction(function, placeOf(try))).WithSeed(p.nextSeed + uint64(try))
			return p.Loop.Runner.Run(ctx, spec, experiment.NopObserver{})
		},
		Done: func(n int, run *experiment.Run, err error) error {
			if err := cmp.Or(err, ctx.Err()); err != nil {
				return err
			}
			defer run.Discard()

			// Without its fault, a run may be undecided, which says nothing about the fix.
			hasFired := slices.Contains(run.Result.Fired, step+1) || p.Spec.Faults[step].Fault == nil
			if hasFired {
				reached = max(reached, placeOf(n))
			} else if len(run.Result.Failures) == 0 && !run.TimedOut() {
				return nil
			}

			try, err := p.classify(ctx, run)
			try.Place = fmt.Sprintf("operation %d of %s", placeOf(n), function)
			r.Places = append(r.Places, try)
			progress(r)
			if try.CameBack {
				return cmp.Or(err, experiment.ErrStop)
			}
			return err
		},
	})

	if !isComplete() {
		r.untriedPlaces = fmt.Sprintf("The budget ended before %s had tried all places in its function.",
			describeStep(r.faults, step))
	} else if first > 1 || reached == last {
		r.Warnings = append(r.Warnings, fmt.Sprintf("The fault was tried at operations %d to %d of %s, counted over its calls. "+
			"If one call makes more, try them all with a range in `count`.", first, reached, function))
	}
	return err
}

// caveats returns the warnings that go with a confirmation whose faults wait for a place in the store's code.
func (p *player) caveats() (warnings []string) {
	if p.shortened != "" {
		warnings = append(warnings, fmt.Sprintf("The function %s no longer reaches the scenario's count, so the fault was tried "+
			"at its remaining operations.", p.shortened))
	}

	var places []string
	for _, step := range p.Spec.Faults {
		for _, event := range step.After {
			if function, _, ok := event.Function(); ok {
				places = append(places, "the function "+function)
			} else if pattern, ok := event.Log(); ok {
				places = append(places, fmt.Sprintf("the log line '%s'", pattern))
			}
		}
	}
	if len(places) == 0 {
		return warnings
	}

	slices.Sort(places)
	return append(warnings, fmt.Sprintf("The faults waited for %s. If your change has moved the bug elsewhere, this test misses it.",
		strings.Join(slices.Compact(places), " or ")))
}

// seedsPerPlace returns how many tries find a failure of the baseline's rate, with the confidence boundConfidence.
func (p *player) seedsPerPlace() int {
	rate := float64(p.Before.Found) / float64(p.Before.Total())
	return max(1, int(math.Ceil(math.Log(1-boundConfidence)/math.Log1p(-rate))))
}
