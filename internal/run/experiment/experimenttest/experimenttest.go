// Package experimenttest has a fake runner, on which a policy for many runs can be tested without a build.
package experimenttest

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/record/signature"
	"senkei/harness/runner"
	"senkei/internal/run/experiment"
)

// BusiestNode is the busiest node of every fake run that overstays.
const BusiestNode = "n2"

// Outcome says how a fake run goes.
type Outcome struct {
	Result harness.Result
	// Takes is how long the run lasts. A test that sets it should run on the clock of package synctest.
	Takes time.Duration
	// Snapshots are passed to the run's observer as it begins.
	Snapshots []runner.Snapshot
	// During, if set, takes the place of Takes and Err. It lasts as long as the run, may call the observer meanwhile, and must
	// return when ctx ends. Only its error is that of Run, so that it can mimic real nodes, which give a verdict on an
	// interrupted run.
	During func(ctx context.Context, observer experiment.Observer) error
	// Err is the error of Run, which returns the run too.
	Err error
	// Edit, if set, fills in further fields of the run, such as its Digest.
	Edit func(*experiment.Run)
}

// Passes returns the outcome of a valid run.
func Passes() Outcome {
	return Outcome{Result: harness.Result{Checks: checker.Verdict{Status: checker.Valid}}}
}

// IsInconclusive returns the outcome of a run that tested too little.
func IsInconclusive() Outcome {
	verdict := checker.Verdict{Kind: checker.InsufficientCoverage, Remedy: checker.MoreService, Reason: "the store hardly served"}
	return Outcome{Result: harness.Result{Checks: verdict}}
}

// Undecided returns the outcome of a run whose check came to no verdict.
func Undecided(reason string) Outcome {
	return Outcome{Result: harness.Result{Checks: checker.Verdict{Reason: reason}}}
}

// Fails returns the outcome of a run with the given failures. Its verdict explains the first.
func Fails(first signature.Signature, more ...signature.Signature) Outcome {
	result := harness.Result{Signature: first, Checks: checker.Verdict{Property: first.Property, Summary: first.String()}}
	for _, s := range append([]signature.Signature{first}, more...) {
		result.Failures = append(result.Failures, signature.Failure{Signature: s})
		if s.IsViolation() {
			result.Checks.Status = checker.Invalid
		}
	}
	return Outcome{Result: result}
}

// Runner is an [experiment.Runner] that starts no store, and writes no file.
type Runner struct {
	// Store decides how each run goes. Its calls do not overlap.
	Store func(experiment.Spec) Outcome

	mu    sync.Mutex
	specs []experiment.Spec
	kept  []*experiment.Run
}

// Run implements [experiment.Runner]. Unless the outcome says otherwise, every planned fault takes effect.
func (f *Runner) Run(ctx context.Context, spec experiment.Spec, observer experiment.Observer) (*experiment.Run, error) {
	defer observer.Finished(0)
	spec.Test.Started = time.Now()

	f.mu.Lock()
	f.specs = append(f.specs, spec)
	outcome := f.Store(spec)
	f.mu.Unlock()

	run := &experiment.Run{Spec: spec, Result: outcome.Result}
	if run.Result.Faults == nil && len(spec.Faults) > 0 {
		run.Result.Faults = map[string]int{}
		for i, step := range spec.Faults {
			if step.Fault != nil {
				run.Result.Faults[step.Fault.Kind()]++
				run.Result.Fired = append(run.Result.Fired, i+1)
			}
		}
	}
	if outcome.Edit != nil {
		outcome.Edit(run)
	}
	for _, snapshot := range outcome.Snapshots {
		observer.Snapshot(snapshot)
	}

	limited, stop := experiment.Limit(ctx, spec)
	defer stop()

	var err error
	if outcome.During != nil {
		err = outcome.During(limited, observer)
	} else if outcome.Takes > 0 {
		select {
		case <-time.After(outcome.Takes):
		case <-limited.Done():
		}
	}

	if experiment.IsOverstayed(limited) {
		err = nil
		run.Result = harness.Result{}
		run.MarkOverstayed(BusiestNode)
	}
	if outcome.During != nil {
		return run, err
	}
	return run, cmp.Or(ctx.Err(), outcome.Err)
}

// Keep implements [experiment.Runner]. The run's directory becomes "store/seed-N", unless it has one in the store.
func (f *Runner) Keep(_ context.Context, run *experiment.Run) error {
	if run.IsKept() {
		return nil
	}
	run.Dir = harness.Dir(fmt.Sprint("store/seed-", run.Spec.Test.Seed))
	run.Result.Failures = run.AllFailures()
	run.CrossChecks = nil

	f.mu.Lock()
	defer f.mu.Unlock()
	f.kept = append(f.kept, run)
	return nil
}

// Close implements [experiment.Runner].
func (f *Runner) Close() error { return nil }

// Specs returns the inputs of all runs, in the order in which they began.
func (f *Runner) Specs() []experiment.Spec {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.specs)
}

// Kept returns the runs that Keep has moved to the store.
func (f *Runner) Kept() []*experiment.Run {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.kept)
}
