// Package simrunner makes the runs of an experiment on virtual time.
//
// The simulation itself may be the cause of a failure, so the runner does more than run and judge. It compares a node's
// crash with real processes (cross_check.go), and tests whether a failure needs a power cut that real file systems
// prevent (journal_order.go). It can also replay each violation before the user sees it (keep.go).
package simrunner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/runner"
	"senkei/internal/gosim/coverage"
	"senkei/internal/gosim/launch"
	"senkei/internal/run/experiment"
	"senkei/internal/run/systems"
)

// Options are the settings that all runs of a [Runner] share.
type Options struct {
	experiment.Options

	// CheckBranch, if set, takes the place of Check for the runs that a probe branches, which need no report.
	CheckBranch experiment.CheckFunc
	// Cover instruments the store for [Runner.Coverage]. The reference node then gets no bug.
	Cover bool
	// ReviewsKeptRuns is set if the kept runs are findings, which are new to the user; see [Runner.review].
	ReviewsKeptRuns bool
	// ChecksInterruptedRuns lets Run return an interrupted run, if its beginning already shows a violation.
	ChecksInterruptedRuns bool
	// IsCrossChecked is set if the runs repeat the failure of a node that has been compared with real processes already.
	IsCrossChecked bool
}

// Runner is an [experiment.Runner] for one build of one store. It records each run in a temporary directory.
type Runner struct {
	Options
	system       systems.System
	build        *launch.Build
	crossChecker crossChecker
	fixedPort    atomic.Uint32 // see [launch.Outcome.FixedPort]; 0 until some run has had one
}

// New builds the store for runs with the runtime and the bug of t. The caller must close the runner.
func New(ctx context.Context, sys systems.System, t harness.Test, o Options) (*Runner, error) {
	var build *launch.Build
	var err error
	switch {
	case t.Runtime == record.MachineSim:
		build, err = launch.NewEmptyBuild()
	case o.Cover:
		build, err = launch.NewCoverBuild(ctx, sys)
	default:
		build, err = launch.NewBuild(ctx, sys, t.Bug)
	}
	if err != nil {
		return nil, err
	}

	sys.Executables.Versions = build.Versions
	return &Runner{Options: o, system: sys, build: build, crossChecker: newCrossChecker()}, nil
}

// System returns the store, with the versions that were built.
func (s *Runner) System() systems.System { return s.system }

// Close implements [experiment.Runner].
func (s *Runner) Close() error { return errors.Join(s.crossChecker.real.remove(), s.build.Close()) }

// Run implements [experiment.Runner]. A run with a probe gets no cross-check, and no verdict unless it branches.
func (s *Runner) Run(ctx context.Context, spec experiment.Spec, observer experiment.Observer) (*experiment.Run, error) {
	defer observer.Finished(0)

	limited, stop := experiment.Limit(ctx, spec)
	defer stop()
	r, err := s.record(limited, spec, observer.Snapshot)
	if err != nil {
		return nil, err
	}

	err = s.check(ctx, r)
	if err == nil && spec.Probe == nil {
		err = s.checkSimulation(ctx, r)
	}
	if ctx.Err() != nil && s.ChecksInterruptedRuns && spec.Probe == nil && s.checkInterrupted(ctx, r) {
		return r, nil
	}
	if err := cmp.Or(err, ctx.Err()); err != nil {
		r.Discard()
		return nil, err
	}
	return r, nil
}

// interruptedCheckTime bounds each check after an interrupt, while the user waits.
const interruptedCheckTime = 10 * time.Second

// checkInterrupted checks what r had recorded when ctx ended, and reports whether that shows a violation. A bug can make a
// run so slow that it is the very one that the user interrupts.
func (s *Runner) checkInterrupted(ctx context.Context, r *experiment.Run) (isViolated bool) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), interruptedCheckTime)
	defer cancel()
	err := s.check(ctx, r)

	// A node's failure alone does not count, because there is no time to compare it with real processes.
	isCertain := !r.Result.NodeFailed() || len(r.Result.BrokenKeys) > 0
	isViolated = err == nil && r.Result.Checks.Status == checker.Invalid && isCertain
	if !isViolated && s.Progress != nil {
		s.Progress(fmt.Sprintf("Seed %d was interrupted, and has no verdict.", r.Spec.Test.Seed))
	}
	return isViolated
}

// checkSimulation makes the further runs that may change the verdict on r, because they show the simulation's share in
// its failure.
func (s *Runner) checkSimulation(ctx context.Context, r *experiment.Run) error {
	// The trial of a journal's order repeats the run, which would overstay again. The control run is a short one.
	if !r.TimedOut() {
		if err := s.tryJournalOrder(ctx, r); err != nil {
			return err
		}
	}
	return s.doubtIfControlDiffers(ctx, r)
}

// simulate records and judges a run that checks another. It is exempt from the budget: the run that it checks has ended in
// time, and a check that was cut short could be taken for a pass.
func (s *Runner) simulate(ctx context.Context, spec experiment.Spec) (*experiment.Run, error) {
	r, err := s.record(ctx, spec, nil)
	if err != nil {
		return nil, err
	}
	if err := cmp.Or(s.check(ctx, r), ctx.Err()); err != nil {
		r.Discard()
		return nil, err
	}
	return r, nil
}

// record carries out a run in a temporary directory. progress may be nil. If ctx ends, the run may be only a beginning.
func (s *Runner) record(ctx context.Context, spec experiment.Spec, progress func(runner.Snapshot)) (*experiment.Run, error) {
	dir, err := s.build.TempRun()
	if err != nil {
		return nil, err
	}
	r := &experiment.Run{Spec: s.Stamp(spec), Dir: dir, Temporary: dir}

	outcome, err := s.build.Run(ctx, r.Spec, dir, progress)
	r.Digest = outcome.Digest
	r.Trace = outcome.Trace
	s.fixedPort.CompareAndSwap(0, uint32(outcome.FixedPort))

	switch {
	case experiment.IsOverstayed(ctx):
		r.MarkOverstayed(outcome.Busiest)
	case ctx.Err() == nil && errors.As(err, new(launch.StartError)):
		r.StartErr = err
	case err != nil:
		r.Discard()
		return nil, cmp.Or(ctx.Err(), err)
	}
	return r, nil
}

// check sets r.Result, unless r only traces a run whose result is known.
func (s *Runner) check(ctx context.Context, r *experiment.Run) error {
	probe := r.Spec.Probe
	switch {
	case probe != nil && probe.Salt == 0:
		return nil
	case probe != nil && s.CheckBranch != nil:
		return s.CheckBranch.Check(ctx, r)
	}
	return s.Check.Check(ctx, r)
}

// BuildID identifies the executables. A spec gives the same run only on builds with the same ID.
func (s *Runner) BuildID() string { return s.build.ID }

// Coverage returns the coverage of all runs so far, or nil without Options.Cover.
func (s *Runner) Coverage() *coverage.Profile { return s.build.Coverage }

// Sources returns the folders of the store's packages; see [launch.Build.Sources].
func (s *Runner) Sources(ctx context.Context) (map[string]string, error) { return s.build.Sources(ctx) }

// Stacks makes a run until the given time on its clock, and returns the stacks of all goroutines of all nodes.
func (s *Runner) Stacks(ctx context.Context, spec experiment.Spec, at time.Duration) (string, error) {
	return s.build.Stacks(ctx, spec, at)
}
