package shrink

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"senkei/harness/record/signature"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/experiment"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/usage"
	"senkei/nemesis"
)

// This file shrinks a failed run on virtual time, in three stages.
//
// Dropping the last faults leaves the beginning of a run as it was. So the first stage bisects, on the run's own seed,
// for the shortest beginning that still fails. Its last fault is then likely to matter.
//
// Dropping any other fault changes the course of everything after it, just as another seed would. One try therefore
// says little about a candidate. The second stage gives every candidate one seed, then two, four and so on, the smallest
// candidate first, and starts over with the first one that fails.
//
// For example, a run with 30 faults fails because of its 11th and 12th. The first stage keeps 12, in five runs. The second
// tries the last 1, 2, 3 and 5 of those, and either half of them. The last two fail on their third seed. Then each of the
// two is tried alone, on fewSeedsMax seeds, in vain.
//
// The third stage moves the settings that the seed chose back to their defaults, in the same way as the second.

const (
	// A candidate gets up to seedsMax seeds. Once a run has at most fewFaults faults, a reader can follow it, and a
	// candidate gets only fewSeedsMax.
	seedsMax, fewSeedsMax = 256, 8
	fewFaults             = 5
)

// Simulated shrinks a run on virtual time. Unless there is an error, the result has a run, even if it is no smaller.
func Simulated(ctx context.Context, loop *experiment.Loop, recorded *experiment.Run, o Options) (Result, error) {
	s := &simulatedShrinker{shrinker: shrinker{Options: o, loop: loop}, shownFaults: len(AppliedFaults(recorded.Dir))}
	if err := s.repeat(ctx, recorded); err != nil {
		return Result{}, err
	}

	err := s.shortenEnd(ctx)
	for progress := true; err == nil && progress; {
		progress, err = s.dropFaults(ctx)
	}
	if err == nil {
		err = s.dropChoices(ctx)
	}
	return s.finish(ctx, err)
}

type simulatedShrinker struct {
	shrinker
	shownFaults int // the number of applied faults that the user was last told
}

// repeat makes the recorded run again on the present build. That run is the first best one, and gives the target.
func (s *simulatedShrinker) repeat(ctx context.Context, recorded *experiment.Run) error {
	again, err := s.loop.Once(ctx, recorded.Spec)
	switch {
	case err != nil:
		return err
	case again.TimedOut():
		return usage.Errorf("the time is too short to repeat the run once; raise --budget")
	case again.StartErr != nil:
		return again.StartErr
	}
	s.Best = again
	s.original = again.Result.Failures

	s.target = experiment.NewTarget(recorded.Result.Failures, s.Known)
	if s.target.IsZero() { // a run that was never judged takes the failure that it has now
		s.target = experiment.NewTarget(s.original, s.Known)
	}

	// An earlier release did not tell the kinds of power cut apart, so its signature need not be the very same.
	f, likeness := s.target.Match(s.original)
	switch {
	case len(s.original) == 0:
		return usage.Errorf("this run shows no violation on the present build, so there is nothing to shrink")
	case likeness < experiment.SameFailure:
		return usage.Errorf("this run had the failure %q, but has %q on the present build. To shrink that, run "+
			"`%s`, and shrink the new run", s.target.Line, s.original.First(), cmdline.Senkei("replay", recorded.Dir))
	}
	s.target = s.target.MovedTo(f.Signature)
	return CheckTarget(recorded.Dir, f.Signature)
}

// shortenEnd is the first stage.
func (s *simulatedShrinker) shortenEnd(ctx context.Context) error {
	whole := s.Best.Spec.WithoutExpectations().Faults

	_, err := experiment.ShortestPrefix(len(whole), func(n int) (bool, error) {
		beginning := whole.Subset(func(i int) bool { return i < n })
		return s.tryAll(ctx, endingAfterFaults(s.Best.Spec.WithFaults(beginning)))
	})
	return err
}

// dropFaults is one round of the second stage. It reports whether it found a smaller run.
func (s *simulatedShrinker) dropFaults(ctx context.Context) (bool, error) {
	best := s.Best.Spec.WithoutExpectations()
	subsets := subsetsOf(best.Faults)
	seeds := seedsMax
	if len(best.Faults) <= fewFaults {
		seeds = fewSeedsMax
		subsets = append(subsets, subsetsByTime(best.Faults, AppliedFaults(s.Best.Dir))...)
	}

	for from, to := 0, 1; to <= seeds; from, to = to, 2*to {
		var candidates []experiment.Spec
		for _, faults := range subsets {
			for n := from; n < to; n++ {
				candidate := best.WithFaults(faults).WithSeed(best.Test.Seed + uint64(n))

				// Most tries skip the time before the first fault, which makes them cheap. The others keep it,
				// because a bug may need a long log.
				if n%4 != 0 {
					candidate = candidate.Hastened()
				}
				candidates = append(candidates, endingAfterFaults(candidate))
			}
		}

		if failed, err := s.tryAll(ctx, candidates...); failed || err != nil {
			return failed, err
		}
	}
	return false, nil
}

// dropChoices is the third stage.
func (s *simulatedShrinker) dropChoices(ctx context.Context) error {
	for n := range uint64(fewSeedsMax) {
		for _, choice := range runsetup.ChoicesOf(s.Best.Spec.Test) {
			candidate := s.Best.Spec.WithoutExpectations().WithSeed(s.Best.Spec.Test.Seed + n)
			candidate.Test = runsetup.WithoutChoices(candidate.Test, choice)

			if _, err := s.tryAll(ctx, endingAfterFaults(candidate)); err != nil {
				return err
			}
		}
	}
	return nil
}

// endingAfterFaults returns spec without the time after its last fault, if the plan tells when that ends.
func endingAfterFaults(spec experiment.Spec) experiment.Spec {
	var end time.Duration
	for _, step := range spec.Faults {
		if len(step.After) > 0 || step.Every > 0 {
			return spec
		}
		end = max(end, step.At+step.For)
	}
	return spec.EndingAt(end + experiment.TailTime)
}

// subsetsByTime returns smaller schedules in which the faults of a scene come at the times at which they were applied. A
// fault can then do without the one that triggered it.
func subsetsByTime(planned, applied nemesis.Schedule) []nemesis.Schedule {
	if !slices.ContainsFunc(planned, func(s nemesis.Step) bool { return s.Scene != "" }) {
		return nil
	}

	var timed nemesis.Schedule
	for _, s := range applied {
		timed = append(timed, nemesis.Step{At: s.Start(), For: s.For, Load: s.Load, Fault: s.Fault})
	}
	return slices.DeleteFunc(subsetsOf(timed.Sorted()), func(s nemesis.Schedule) bool { return len(s) >= len(planned) })
}

// subsetsOf returns the smaller schedules that are worth trying, the smallest first: the last few faults of s, and s
// without either half. If s is short, they also include s without each single fault. The last few also come with the
// steps that are still in force by then, such as a slow disk or periodic maintenance.
func subsetsOf(s nemesis.Schedule) []nemesis.Schedule {
	var all []nemesis.Schedule
	seen := map[string]bool{}
	add := func(keep func(i int) bool) {
		subset := s.Subset(keep)
		if key := fmt.Sprint(subset); len(subset) > 0 && len(subset) < len(s) && !seen[key] {
			all, seen[key] = append(all, subset), true
		}
	}
	for _, last := range []int{1, 2, 3, fewFaults} {
		add(func(i int) bool { return i >= len(s)-last })
		add(func(i int) bool { return i >= len(s)-last || s[i].Every > 0 || s[i].At+s[i].For > s[len(s)-1].At })
	}
	add(func(i int) bool { return i >= len(s)/2 })
	add(func(i int) bool { return i < len(s)/2 || i == len(s)-1 })
	if len(s) <= 2*fewFaults {
		for dropped := range s {
			add(func(i int) bool { return i != dropped })
		}
	}
	slices.SortStableFunc(all, func(a, b nemesis.Schedule) int { return len(a) - len(b) })
	return all
}

// tryAll runs the candidates until one fails alike. The first such candidate in the list becomes the best run, however
// many run at a time.
func (s *simulatedShrinker) tryAll(ctx context.Context, candidates ...experiment.Spec) (failed bool, _ error) {
	allowed := candidates[:s.runsLeft(len(candidates))]

	err := s.loop.Each(ctx, allowed, func(run *experiment.Run) error {
		found, isAlike := s.failsAlike(run)
		s.noteOthers(run, isAlike)
		if failed { // this run was under way
			run.Discard()
			return nil
		}

		s.Runs++
		if !isAlike {
			run.Discard()
			return nil
		}
		failed = true
		s.accept(run, found)
		return experiment.ErrStop
	})

	if !failed && len(allowed) < len(candidates) {
		err = cmp.Or(err, errOutOfRuns)
	}
	return failed, err
}

// failsAlike reports whether a run can take the place of the best one, and returns the target as that run has it.
func (s *simulatedShrinker) failsAlike(run *experiment.Run) (signature.Signature, bool) {
	f, likeness := s.target.Match(run.Result.Failures)

	// Once the report of a run explains the target, that of a smaller run must too.
	wasExplained := s.Best.Result.Signature == s.target.Signature()
	isExplained := run.Result.Signature == f.Signature

	// A run that was cut short does not repeat.
	return f.Signature, likeness == experiment.SameOrGraver && (isExplained || !wasExplained) && !run.TimedOut()
}

// accept makes run the best one. found is the target as it has it.
func (s *simulatedShrinker) accept(run *experiment.Run, found signature.Signature) {
	s.Best.Discard()
	s.Best = run
	s.target = s.target.MovedTo(found)

	// A dropped step may never have come into force.
	if n := len(AppliedFaults(run.Dir)); n != s.shownFaults {
		s.shownFaults = n
		s.progress("  %s on seed %d, after %s", textfmt.Count(n, "fault"), run.Spec.Test.Seed, textfmt.Count(s.Runs, "run"))
	}
}
