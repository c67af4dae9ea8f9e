package search

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"time"

	"senkei/harness"
	"senkei/harness/cluster/live"
	"senkei/harness/simulation"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/usage"
	"senkei/internal/check/signature"
	"senkei/internal/run/choices"
	"senkei/nemesis"
)

// This file shrinks a failed run, in three stages.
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
	// leadTime and tailTime are how long the clients run before the first fault of a candidate, and after its last.
	leadTime, tailTime = 2 * time.Second, 5 * time.Second
)

var errOutOfRuns = errors.New("shrinking reached its limit of runs")

// Shrinker looks for a run with fewer faults that fails with the same signature.
type Shrinker struct {
	Search  *Search
	RunsMax int                 // 0 is no limit
	Report  func(*Run)          // is called with each smaller run that fails
	Runs    int                 // counts the runs so far
	Stopped simulation.Stop     // why shrinking ended early, if it did
	Known   signature.Known     // a run with several failures keeps one that is not among these
	Target  signature.Signature // the failure that is kept, as the smallest run has it
	Others  signature.Failures  // those that candidates had besides

	best *Run
}

// Shrink returns the smallest failing run that it finds, in a temporary directory; see [Search.Keep]. If ctx ends or
// the runs are used up, it returns the smallest so far and sets k.Stopped.
func (k *Shrinker) Shrink(ctx context.Context, recorded *Run) (*Run, error) {
	var err error
	k.best, err = k.Search.repeat(ctx, recorded)
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return nil, usage.Errorf("the time is too short to repeat the run once; raise --budget")
	}
	if err != nil {
		return nil, err
	}
	before, _ := recorded.Dir.ReadResult() // a run that was never judged takes the failure that it has now
	now := k.best.Result.Failures
	k.Target = cmp.Or(k.Known.Target(before.Failures), k.Known.Target(now))
	again, isBack := k.Known.Recurrence(now, k.Target.String())
	if !isBack { // an earlier release did not tell the kinds of power cut apart
		again, isBack = now.Find(k.Target.String())
	}
	switch {
	case len(now) == 0:
		return nil, usage.Errorf("this run shows no violation on the present build, so there is nothing to shrink")
	case !isBack:
		return nil, usage.Errorf("this run had the failure %q, but has %q on the present build. To shrink that, run "+
			"`%s`, and shrink the new run", k.Target, now.First(), cmdline.Senkei("replay", recorded.Dir))
	case again.Signature.IsOf(signature.Expectations):
		return nil, usage.Errorf("%s missed an expectation of its schedule, which need not hold under fewer faults; "+
			"shorten the schedule yourself", recorded.Dir)
	}
	k.Target = again.Signature

	err = k.shortenEnd(ctx)
	for progress := true; err == nil && progress; {
		progress, err = k.dropFaults(ctx)
	}
	if err == nil {
		err = k.dropChoices(ctx)
	}
	switch {
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		k.Stopped = simulation.OutOfTime
	case ctx.Err() != nil:
		k.Stopped = simulation.Interrupted
	case errors.Is(err, errOutOfRuns):
		k.Stopped = simulation.OutOfRuns
	case err != nil:
		return nil, err
	}
	return k.best, nil
}

// ShrinkTime estimates how long it takes to shrink a run with so many faults, if one run takes the given time.
func ShrinkTime(runTime time.Duration, faults, jobs int) time.Duration {
	// The run is repeated, bisected and confirmed. The second stage takes about fifty runs of half the length.
	const secondStageRuns = 25
	return runTime * time.Duration(2+bits.Len(uint(faults))+secondStageRuns/jobs)
}

// failsAlike reports whether r has the target, perhaps after a milder crash, and returns its signature in r. Once a
// run's report explains the target, that of a smaller run must too.
func (k *Shrinker) failsAlike(r *Run) (signature.Signature, bool) {
	f, found := k.Known.Recurrence(r.Result.Failures, k.Target.String())
	wasExplained := k.best.Result.Signature == k.Target
	return f.Signature, found && (!wasExplained || r.Result.Signature == f.Signature)
}

// shortenEnd is the first stage.
func (k *Shrinker) shortenEnd(ctx context.Context) error {
	whole := k.best.Schedule
	passes, fails := -1, len(whole) // lengths of beginnings
	for fails-passes > 1 {
		length := (passes + fails + 1) / 2
		beginning := whole.Subset(func(i int) bool { return i < length })
		failed, err := k.tryAll(ctx, []candidate{{faults: beginning, seed: k.best.Test.Seed}})
		if err != nil {
			return err
		}
		if failed {
			fails = length
		} else {
			passes = length
		}
	}
	return nil
}

// dropFaults is one round of the second stage. It reports whether it found a smaller run.
func (k *Shrinker) dropFaults(ctx context.Context) (bool, error) {
	subsets, limit := subsetsOf(k.best.Schedule), seedsMax
	if len(k.best.Schedule) <= fewFaults {
		limit = fewSeedsMax
		subsets = append(subsets, k.subsetsByTime()...)
	}
	for from, to := 0, 1; to <= limit; from, to = to, 2*to {
		var candidates []candidate
		for _, faults := range subsets {
			for n := from; n < to; n++ {
				// Most tries skip the time before the first fault, which makes them cheap. The others keep it,
				// because a bug may need a long log.
				candidates = append(candidates, candidate{faults: faults, seed: k.best.Test.Seed + uint64(n), early: n%4 != 0})
			}
		}
		if failed, err := k.tryAll(ctx, candidates); failed || err != nil {
			return failed, err
		}
	}
	return false, nil
}

// subsetsByTime returns smaller schedules in which the faults of a scene come at their recorded times. A fault can then
// do without the one that triggered it.
func (k *Shrinker) subsetsByTime() []nemesis.Schedule {
	planned := k.best.Schedule
	applied, err := k.best.Dir.Schedule(nemesis.Kinds())
	if err != nil || !slices.ContainsFunc(planned, func(s nemesis.Step) bool { return s.Scene != "" }) {
		return nil
	}
	var timed nemesis.Schedule
	for _, s := range applied {
		if s.Fault != nil {
			timed = append(timed, nemesis.Step{At: s.Start(), For: s.For, Load: s.Load, Fault: s.Fault})
		}
	}
	return slices.DeleteFunc(subsetsOf(timed.Sorted()), func(s nemesis.Schedule) bool { return len(s) >= len(planned) })
}

// dropChoices is the third stage.
func (k *Shrinker) dropChoices(ctx context.Context) error {
	for n := range uint64(fewSeedsMax) {
		for _, choice := range k.best.Test.Chosen {
			c := candidate{faults: k.best.Schedule, seed: k.best.Test.Seed + n, dropped: []string{choice}}
			if _, err := k.tryAll(ctx, []candidate{c}); err != nil {
				return err
			}
		}
	}
	return nil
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

// candidate is one try of a smaller run.
type candidate struct {
	faults  nemesis.Schedule
	seed    uint64
	early   bool     // the faults are moved to the start of the run
	dropped []string // the choices that go back to their defaults
}

// tryAll runs the candidates, several at a time, until one fails alike. The first such candidate in the list
// becomes the best run, however many run at a time.
func (k *Shrinker) tryAll(ctx context.Context, candidates []candidate) (failed bool, _ error) {
	for batch := range slices.Chunk(candidates, k.Search.Jobs) {
		if k.RunsMax > 0 {
			batch = batch[:min(len(batch), k.RunsMax-k.Runs)]
		}
		if len(batch) == 0 {
			return false, errOutOfRuns
		}
		runs, err := live.Gather(batch, func(c candidate) (*Run, error) {
			t, faults := c.plan(k.best.Test)
			return k.Search.try(ctx, t, faults)
		})
		for _, r := range runs {
			if r != nil {
				k.Others = k.Others.With(r.AllFailures()...)
			}
			if r != nil && !failed {
				k.Runs++
				if s, isAlike := k.failsAlike(r); isAlike {
					failed = true
					k.Target = s
					k.Report(r)
					k.best, r = r, k.best
				}
			}
			if r != nil {
				r.discard()
			}
		}
		k.Others = k.Others.Others(k.Target)
		if failed || err != nil {
			return failed, err
		}
	}
	return false, nil
}

// plan returns the test and the faults of c. t is the test from which c was derived.
func (c candidate) plan(t harness.Test) (harness.Test, nemesis.Schedule) {
	faults := slices.Clone(c.faults)
	if c.early {
		by := max(0, faults.Sorted()[0].At-leadTime)
		t.Time -= harness.Duration(by)
		for i := range faults {
			faults[i] = faults[i].Earlier(by)
		}
	}
	end, endIsKnown := time.Duration(0), true
	for _, step := range faults {
		end = max(end, step.At+step.For)
		endIsKnown = endIsKnown && len(step.After) == 0 && step.Every == 0
	}
	if endIsKnown {
		t.Time = min(t.Time, harness.Duration(end+tailTime))
	}
	t.Seed, t.Nemesis, t.Replay = c.seed, faults.Kinds(), ""
	return choices.Without(t, c.dropped...), faults
}
