// Package nodesweep runs a seed sweep on a user's node, and reports the lowest seed that fails. "senkei sim --node" and
// package simtest use it.
//
// Fill in a Sweep and call its Run method. On a failure, Sweep.Shrink reduces the plan, and the function Explain describes
// the failure. Sweep.Unchecked lists the rules that could not be checked because the node's status lacks fields.
package nodesweep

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

// Sweep runs a user's node on a range of seeds. The exported fields configure it.
type Sweep struct {
	Options     simulation.Options // Node must be set
	Workload    workloads.Workload
	Profiles    []simulation.Profile // used in rotation; each must come from Profile.ForOwn
	First, Last uint64               // range of seeds, inclusive
	Jobs        int                  // concurrent runs; 0 means GOMAXPROCS
	OnRun       func()               // called after each run, never concurrently; may be nil
	// Tolerate, if set, is called after OnRun for a run that failed. The sweep goes on if it returns true.
	Tolerate func(seed uint64, o simulation.Outcome) bool
	// Adapt, if set, changes each plan that a profile has generated. It is called concurrently.
	Adapt func(*simulation.Plan) error

	coverage *coverage // collected by the latest Run
}

// One in 25 passing seeds is run twice, to check that the node is deterministic.
const rerunEvery = 25

// Failure describes a failed seed.
type Failure struct {
	Seed       uint64
	Plan       simulation.Plan
	Outcome    simulation.Outcome
	Difference *simulation.Difference // set if the node is not deterministic
	Err        error                  // set if no plan could be generated
}

// Class returns the kind of failure, such as "linearizability" or "panic".
func (f Failure) Class() string {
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
func (f Failure) Text() string {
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
func (s *Sweep) Plan(seed uint64) (simulation.Plan, error) {
	p, err := simulation.MakePlan(seed, s.Profiles[seed%uint64(len(s.Profiles))], s.Workload)
	if err == nil && s.Adapt != nil {
		err = s.Adapt(&p)
	}
	return p, err
}

// Run runs the sweep's seeds. It returns the counts summed over all runs, and the failure with the lowest
// seed, or nil if none failed. Once a seed has failed, no higher seed starts. If ctx ends, the remaining
// seeds are skipped.
func (s *Sweep) Run(ctx context.Context) (simulation.Counts, *Failure) {
	var (
		mu     sync.Mutex // guards the two results, and serializes s.OnRun
		counts simulation.Counts
		lowest *Failure
	)
	record := func(result Failure) error {
		mu.Lock()
		defer mu.Unlock()
		counts.Add(result.Outcome.Counts)
		if s.OnRun != nil {
			s.OnRun()
		}
		if result.Class() == "" {
			return nil
		}

		isRepeatable := result.Err == nil && result.Difference == nil
		if isRepeatable && s.Tolerate != nil && s.Tolerate(result.Seed, result.Outcome) {
			return nil
		}

		// The failure is not the loop's error, because a lower seed that the end of ctx has skipped would hide it.
		if lowest == nil || result.Seed < lowest.Seed {
			lowest = &result
		}
		return seedloop.ErrStop
	}

	s.coverage = &coverage{}
	runner := seedloop.Runner{
		First: s.First, Last: s.Last, Jobs: cmp.Or(s.Jobs, runtime.GOMAXPROCS(0)), Options: s.Options,
		Source: func(seed uint64) (simulation.Plan, workloads.Workload, error) {
			p, err := s.Plan(seed)
			if err != nil {
				return p, s.Workload, record(Failure{Seed: seed, Plan: p, Err: err})
			}
			return p, s.Workload, nil
		},
		Before: func(run *seedloop.Run) { run.Options.Node = s.coverage.observe(run.Plan, run.Options.Node) },
		After: func(run *seedloop.Run) error {
			result := Failure{Seed: run.Seed, Plan: run.Plan, Outcome: run.Outcome}
			if needsRerun(run) {
				result.Difference = simulation.Repeats(run.Plan, s.Workload, s.Options)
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

// DescribeCounts returns a one-line summary of the counts, such as "80 operations, 75 of them answered, under 6 faults".
func DescribeCounts(c simulation.Counts) string {
	faults := 0
	for _, n := range c.Faults {
		faults += n
	}
	return fmt.Sprintf("%d operations, %d of them answered, under %s", c.Operations, c.OK, textfmt.Count(faults, "fault"))
}
