package search

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"senkei/harness"
	"senkei/internal/base/child"
	"senkei/internal/base/usage"
	"senkei/internal/run/binaries"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/runtimes"
	"senkei/nemesis"
)

// realPrograms holds the simulated packages, built as ordinary programs for cross-checks.
type realPrograms struct {
	packages binaries.Set
	launcher *runsetup.Launcher // nil until they are built
}

func (p *realPrograms) remove() error {
	if p.launcher == nil {
		return nil
	}
	return errors.Join(p.packages.Remove(), p.launcher.Close())
}

// errNotIsolated says why real processes were not started.
var errNotIsolated = errors.New("this machine cannot keep them from changing your files")

// buildReal announces a real run, and builds its programs unless an earlier call has.
func (s *Search) buildReal(ctx context.Context, t harness.Test) error {
	if err := ctx.Err(); err != nil {
		return err
	}

	// The user has asked for a simulation, in which the store can change no real file.
	if err := child.CanIsolate(); err != nil {
		return fmt.Errorf("%w (%v). To run them all the same, use --runtime local", errNotIsolated, err)
	}

	s.Progress("A simulated node failed. Trying the same on real processes.")
	p := &s.crossChecker.real
	if p.launcher != nil {
		return nil
	}
	sys, setup := s.system, runsetup.Options{Test: t}
	var err error
	p.packages, err = binaries.BuildAllPackages(ctx, &sys)
	if err == nil {
		p.launcher, err = setup.NewLauncher(ctx, sys, runtimes.IsolatedLocal(nil))
	}
	if err != nil {
		return errors.Join(err, p.packages.Remove())
	}
	return nil
}

// runReal judges one run of isolated local processes. It must follow buildReal.
func (s *Search) runReal(ctx context.Context, t harness.Test, faults nemesis.Schedule) (*Run, error) {
	workload, err1 := usage.FindWorkload(t.Workload)
	dir, err2 := s.build.TempRun()
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	launcher := s.crossChecker.real.launcher
	launcher.Runtime = runtimes.IsolatedLocal(s.build.TemporaryInputs(t))
	t.Runtime = launcher.Runtime.Name
	t.Started = time.Now().UTC()
	t.Nemesis = faults.Kinds()
	parts := harness.Parts{Workload: workload, Schedule: faults}
	err := launcher.Run(ctx, t, parts, dir, runsetup.Silent{})
	if err := cmp.Or(ctx.Err(), err); err != nil {
		return nil, err
	}

	r := &Run{Test: t, Schedule: faults, Dir: dir, temporary: dir}
	r.Result, err = s.Judge(ctx, dir)
	return r, err
}
