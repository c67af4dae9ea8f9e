package simrunner

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/internal/base/child"
	"senkei/internal/base/errmark"
	"senkei/internal/run/binaries"
	"senkei/internal/run/experiment"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/runtimes"
)

// realPrograms holds the simulated packages, built as ordinary programs for cross-checks.
type realPrograms struct {
	packages binaries.Set
	runner   *runsetup.LiveRunner // nil until they are built
}

func (p *realPrograms) remove() error {
	if p.runner == nil {
		return nil
	}
	return errors.Join(p.packages.Remove(), p.runner.Close())
}

// errNotIsolated says why real processes were not started.
var errNotIsolated = errors.New("this machine cannot keep them from changing your files")

// buildReal announces a real run, and builds its programs unless an earlier call has. occasion is a sentence that says
// what went wrong in the simulation.
func (s *Runner) buildReal(ctx context.Context, t harness.Test, occasion string) error {
	if err := ctx.Err(); err != nil {
		return err
	}

	// The user has asked for a simulation, in which the store can change no real file.
	if err := child.CanIsolate(); err != nil {
		return fmt.Errorf("%w (%v). To run them all the same, use --runtime local", errNotIsolated, err)
	}

	// Real nodes would open and dial the ports that their code fixes, and the user's own cluster may be listening there.
	if port := s.fixedPort.Load(); port != 0 {
		return errmark.Mark(fmt.Errorf("the store would listen on port %d of this machine, which Senkei did not assign. "+
			"To run it all the same, use --runtime local", port), errNotIsolated)
	}
	if cluster.SharesLocalhost(s.system.Unconfigured(record.GoSim)) {
		err := errors.New("the nodes may use fixed ports of this machine. To run them all the same, use --runtime local")
		return errmark.Mark(err, errNotIsolated)
	}

	s.Progress(occasion + " Trying the same on real processes.")
	p := &s.crossChecker.real
	if p.runner != nil {
		return nil
	}
	sys, setup := s.system, runsetup.Options{Test: t}
	var err error
	p.packages, err = binaries.BuildAllPackages(ctx, &sys)
	if err == nil {
		p.runner, err = setup.NewLiveRunner(ctx, sys, runtimes.IsolatedLocal(nil), s.Options.Options)
	}
	if err != nil {
		return errors.Join(err, p.packages.Remove())
	}
	return nil
}

// runReal judges one run of isolated local processes. It must follow buildReal.
func (s *Runner) runReal(ctx context.Context, spec experiment.Spec) (*experiment.Run, error) {
	dir, err := s.build.TempRun()
	if err != nil {
		return nil, err
	}

	runner := s.crossChecker.real.runner
	runner.Runtime = runtimes.IsolatedLocal(s.build.TemporaryInputs(spec.Test))
	spec.Test.Runtime = runner.Runtime.Name
	r := &experiment.Run{Spec: s.Stamp(spec), Dir: dir, Temporary: dir}

	err = runner.Record(ctx, r.Spec, dir, experiment.NopObserver{})
	if err := cmp.Or(ctx.Err(), err); err != nil {
		return nil, err
	}

	r.Result, err = s.Check(ctx, dir)
	return r, err
}
