// Package trial runs a seed sweep on a user's node, and reports the lowest seed that fails. "senkei sim --node" and
// package simtest use it.
//
// Fill in a Trial and call its Run method. On a failure, Trial.Shrink reduces the plan, and the function Tell describes
// the failure. Trial.Unchecked lists the rules that could not be checked because the node's status lacks fields.
package trial

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"sync"

	"senkei/internal/base/textfmt"
	"senkei/internal/sim/seedloop"
	"senkei/internal/sim/simulation"
	"senkei/workloads"
)

// Trial runs a user's node on a range of seeds. The exported fields configure it.
type Trial struct {
	Options     simulation.Options // Node must be set
	Workload    workloads.Workload
	Profiles    []simulation.Profile // used in rotation; each must come from Profile.ForOwn
	First, Last uint64               // range of seeds, inclusive
	Jobs        int                  // concurrent runs; 0 means GOMAXPROCS
	Ran         func()               // called after each run, never concurrently; may be nil
	// Tolerate, if set, is called after Ran for a run that failed. The trial goes on if it returns true.
	Tolerate func(seed uint64, o simulation.Outcome) bool
	// Adapt, if set, changes each plan that a profile has generated. It is called concurrently.
	Adapt func(*simulation.Plan) error

	coverage *coverage // collected by the latest Run
}

// One in 25 passing seeds is run twice, to check that the node is deterministic.
const rerunEvery = 25

// Failed describes a failed seed.
type Failed struct {
	Seed       uint64
	Plan       simulation.Plan
	Outcome    simulation.Outcome
	Difference *simulation.Difference // set if the node is not deterministic
	Err        error                  // set if no plan could be generated
}

// Class returns the kind of failure, such as "linearizability" or "panic".
func (f Failed) Class() string {
	switch {
	case f.Err != nil:
		return "plan"
	case f.Difference != nil:
		return "not deterministic"
	default:
		return f.Outcome.Class
	}
}

// Text describes the failure.
func (f Failed) Text() string {
	switch {
	case f.Err != nil:
		return f.Err.Error()
	case f.Difference != nil:
		return f.Difference.String()
	default:
		return headline(f.Outcome)
	}
}

// Plan generates the plan for a seed.
func (t *Trial) Plan(seed uint64) (simulation.Plan, error) {
	p, err := simulation.MakePlan(seed, t.Profiles[seed%uint64(len(t.Profiles))], t.Workload)
	if err == nil && t.Adapt != nil {
		err = t.Adapt(&p)
	}
	return p, err
}

// Run runs the trial's seeds. It returns the counts summed over all runs, and the failure with the lowest
// seed, or nil if none failed. Once a seed has failed, no higher seed starts. If ctx ends, the remaining
// seeds are skipped.
func (t *Trial) Run(ctx context.Context) (simulation.Counts, *Failed) {
	var (
		mu     sync.Mutex // guards the two results, and serializes t.Ran
		counts simulation.Counts
		lowest *Failed
	)
	record := func(result Failed) error {
		mu.Lock()
		defer mu.Unlock()
		counts.Add(result.Outcome.Counts)
		if t.Ran != nil {
			t.Ran()
		}
		if result.Class() == "" {
			return nil
		}

		isRepeatable := result.Err == nil && result.Difference == nil
		if isRepeatable && t.Tolerate != nil && t.Tolerate(result.Seed, result.Outcome) {
			return nil
		}

		// The failure is not the loop's error, because a lower seed that the end of ctx has skipped would hide it.
		if lowest == nil || result.Seed < lowest.Seed {
			lowest = &result
		}
		return seedloop.ErrStop
	}

	t.coverage = &coverage{}
	runner := seedloop.Runner{
		First: t.First, Last: t.Last, Jobs: cmp.Or(t.Jobs, runtime.GOMAXPROCS(0)), Options: t.Options,
		Source: func(seed uint64) (simulation.Plan, workloads.Workload, error) {
			p, err := t.Plan(seed)
			if err != nil {
				return p, t.Workload, record(Failed{Seed: seed, Plan: p, Err: err})
			}
			return p, t.Workload, nil
		},
		Before: func(run *seedloop.Run) { run.Options.Node = t.coverage.observe(run.Plan, run.Options.Node) },
		After: func(run *seedloop.Run) error {
			result := Failed{Seed: run.Seed, Plan: run.Plan, Outcome: run.Outcome}
			if needsRerun(run) {
				result.Difference = simulation.Repeats(run.Plan, t.Workload, t.Options)
			}
			return record(result)
		},
	}
	_ = runner.Run(ctx) // the only possible error is that of ctx
	return counts, lowest
}

// needsRerun reports whether a run should be repeated to check that the node is deterministic. Every failed run is
// repeated, unless it failed by flooding the network. Of the runs that passed, only a sample is repeated.
func needsRerun(run *seedloop.Run) bool {
	if run.Outcome.Class == "flood" {
		return false
	}
	return run.Outcome.Class != "" || run.Seed%rerunEvery == 1
}

// Faults returns the total number of faults of all kinds in c.
func Faults(c simulation.Counts) (sum int) {
	for _, n := range c.Faults {
		sum += n
	}
	return sum
}

// Did returns a one-line summary of the counts, such as "80 operations, 75 of them answered, under 6 faults".
func Did(c simulation.Counts) string {
	return fmt.Sprintf("%d operations, %d of them answered, under %s", c.Operations, c.OK,
		textfmt.Count(Faults(c), "fault"))
}
