package simrunner

import (
	"context"

	"senkei/checker"
	"senkei/internal/run/experiment"
)

// Single is the [experiment.Runner] for a run that the user has asked for, and not a search. It records the run in the
// store at once, so that an interrupted run stays, and leaves the check to its caller.
type Single struct{ *Runner }

// Run implements [experiment.Runner].
func (s Single) Run(ctx context.Context, spec experiment.Spec, observer experiment.Observer) (*experiment.Run, error) {
	// A schedule that names an unknown function is refused before the run gets a folder.
	if err := s.build.CheckFunctions(spec.Faults); err != nil {
		return nil, err
	}
	run, err := s.NewRunInResults(spec)
	if err != nil {
		return nil, err
	}

	observer.Recording(run.Dir)
	outcome, err := s.build.Run(ctx, run.Spec, run.Dir, observer.Snapshot)
	observer.Finished(0)

	s.fixedPort.CompareAndSwap(0, uint32(outcome.FixedPort))
	return run, s.CrossCheckStart(ctx, run.Spec, err)
}

// Keep implements [experiment.Runner]. It reviews the run if the caller's check has found a failure.
func (s Single) Keep(ctx context.Context, run *experiment.Run) error {
	if run.Result.Checks.Status != checker.Invalid && !run.Result.NodeFailed() {
		return nil
	}
	return s.review(ctx, run)
}
