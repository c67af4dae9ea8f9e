// Package seedloop runs a range of seeds in the simulator. Each seed yields a plan, which is the input of one
// simulated run.
//
// Senkei uses the package to run "senkei sim", to replay a campaign's stored plans, to search for known bugs,
// and to simulate a user's node. Each caller supplies its own plans and handles the outcomes.
//
// Package simtest imports this package, so this package must not start processes or depend on the command
// line.
package seedloop

import (
	"context"
	"errors"
	"sync"

	"senkei/internal/sim/simulation"
	"senkei/workloads"
)

// Runner runs one plan for each seed of a range, in ascending order.
type Runner struct {
	// First and Last bound the seeds, both included. The range is empty if First is greater than Last.
	First, Last uint64
	// Stride is the step from one seed to the next; 0 means 1. Two processes can share a range by using a
	// stride of 2, with one taking the even seeds and the other the odd seeds.
	Stride uint64
	// Jobs is the number of goroutines that run seeds. If it is 0, the caller's goroutine runs them. If it is
	// above 1, Source, Before and After are called concurrently.
	Jobs int

	// Source makes the plan of each seed. Its error counts as if the After hook had returned it.
	Source  simulation.Source
	Options simulation.Options

	// The Before hook is called just before a plan runs, and may change the run's Options. It may be nil.
	Before func(*Run)
	// The After hook is called once for each plan that has run. It must not be nil.
	//
	// To stop early, return an error from the hook. No new seeds start after that, but running seeds still finish
	// and reach the hook. Because seeds start in order, the hook thus sees every seed below the one that made it
	// stop, whatever the value of Jobs. So it never misses the lowest failing seed.
	After func(*Run) error
}

// Run is the simulation of one seed.
type Run struct {
	Seed     uint64
	Plan     simulation.Plan
	Workload workloads.Workload
	Options  simulation.Options
	Outcome  simulation.Outcome
}

// ErrStop is the error that the Runner.After hook returns to skip the remaining seeds. Runner.Run does not report it.
var ErrStop = errors.New("skip the remaining seeds")

// Run runs the seeds. If the After hook returns an error for several seeds, Run returns the error of the
// lowest seed.
//
// If ctx ends, Run lets the seeds in progress finish, but starts no more. The first seed that is skipped
// counts as having failed with ctx's error.
func (r Runner) Run(ctx context.Context) error {
	return forEachSeed(ctx, r.First, r.Last, r.Stride, r.Jobs, r.runSeed)
}

// forEachSeed calls run for the seeds first, first+stride and so on, up to last. It is the loop of [Runner.Run].
func forEachSeed(ctx context.Context, first, last, stride uint64, jobs int, run func(seed uint64) error) error {
	q := &queue{next: first, last: last, stride: max(stride, 1), empty: first > last}
	work := func() {
		for seed, ok := q.pop(); ok; seed, ok = q.pop() {
			err := ctx.Err()
			if err == nil {
				err = run(seed)
			}
			if err != nil {
				q.fail(seed, err)
			}
		}
	}
	if jobs == 0 {
		work()
	}
	var running sync.WaitGroup
	for range jobs {
		running.Go(work)
	}
	running.Wait()
	if errors.Is(q.err, ErrStop) {
		return nil
	}
	return q.err
}

func (r Runner) runSeed(seed uint64) error {
	plan, w, err := r.Source(seed)
	if err != nil {
		return err
	}

	run := &Run{Seed: seed, Plan: plan, Workload: w, Options: r.Options}
	if r.Before != nil {
		r.Before(run)
	}
	run.Outcome = simulation.Run(run.Plan, run.Workload, run.Options)
	return r.After(run)
}

// queue hands out seeds in ascending order. It stops as soon as any seed has reported an error.
type queue struct {
	mu                 sync.Mutex
	next, last, stride uint64
	empty              bool
	err                error  // the error of the lowest seed that failed
	errSeed            uint64 // that seed
}

func (q *queue) pop() (seed uint64, ok bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.empty || q.err != nil {
		return 0, false
	}
	seed = q.next
	q.empty = q.last-seed < q.stride // a subtraction, because seed+stride may overflow
	q.next += q.stride
	return seed, true
}

func (q *queue) fail(seed uint64, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.err == nil || seed < q.errSeed {
		q.err, q.errSeed = err, seed
	}
}

// Digest computes a checksum of one run from its seed and its Outcome.Hash. The sum of these checksums over
// all runs is the digest of a seed sweep, which shows whether two sweeps behaved identically. Because it is a
// sum, the order of the runs does not matter.
//
// Do not change the formula. Saved campaign results contain digests, and could then no longer be compared
// with new results.
func Digest(seed, hash uint64) uint64 { return hash * (2*seed + 1) }
