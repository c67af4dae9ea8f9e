// Package runcommand is "senkei run" without its terminal. The command and package storetest both call [AddFlags],
// [Prepare] and [Prepared.Execute], so the same flags give them the same run and the same verdict.
package runcommand

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/pflag"

	"senkei/checker"
	"senkei/harness"
	"senkei/internal/maelstrom"
	"senkei/internal/run/binaries"
	"senkei/internal/run/experiment"
	"senkei/internal/run/experiment/simrunner"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
	"senkei/workloads"
)

// The default limits for judging a history.
const (
	DefaultCheckTime = time.Minute
	DefaultMemoryMiB = 1024
)

// Prepared is a run that is planned, but has not started.
type Prepared struct {
	*runsetup.Plan
	System systems.System

	options *runsetup.Options
}

// ErrBugNotBuilt is the error of [Prepare] for a run that simulates the reference node in this process, with a bug that
// this executable lacks.
var ErrBugNotBuilt = errors.New("only the senkei command can simulate a bug with --runtime sim; add --whole-program")

// Prepare chooses values for the flags that the user did not set, validates all of them, and plans the run. The flags
// must have been bound to o by [AddFlags].
func Prepare(ctx context.Context, flags *pflag.FlagSet, o *runsetup.Options) (*Prepared, error) {
	sys, err := resolve(ctx, flags, o)
	if err != nil {
		return nil, err
	}
	plan, err := o.Plan(ctx, sys)
	if err != nil {
		return nil, err
	}
	if plan.Runtime.Name == harness.Simulated && !binaries.ActivateBug(o.Bug) {
		return nil, ErrBugNotBuilt
	}
	if err := plan.Runtime.CheckReady(ctx, sys); err != nil {
		return nil, err
	}
	plan.Test.Replay = repeatCommand(flags)
	o.RecordInputs(&plan.Test, sys)
	return &Prepared{Plan: plan, System: sys, options: o}, nil
}

// Preview is like [Prepare], for a run that is only shown. It does not need a machine that could start the run.
func Preview(ctx context.Context, flags *pflag.FlagSet, o *runsetup.Options) (runsetup.Preview, error) {
	sys, err := resolve(ctx, flags, o)
	if err != nil {
		return runsetup.Preview{}, err
	}
	preview, err := o.Preview(ctx, sys)
	if err != nil {
		return runsetup.Preview{}, err
	}
	preview.Test.Replay = repeatCommand(flags)
	return preview, nil
}

// resolve returns the system under test, and completes o from its description and from the bug catalogue.
func resolve(ctx context.Context, flags *pflag.FlagSet, o *runsetup.Options) (systems.System, error) {
	if o.Bug != "" {
		if err := applyBugDefaults(flags, o); err != nil {
			return systems.System{}, err
		}
	}
	sys, err := o.ResolveSystem(ctx)
	if err != nil {
		return sys, err
	}
	explicit := runsetup.Explicit{
		NodeCount: flags.Changed("nodes"), OpTimeout: flags.Changed("op-timeout"), Nemesis: flags.Changed("nemesis"),
		Rate: flags.Changed("rate"), Time: flags.Changed("time"),
	}
	if err := o.ApplyDefaults(sys, explicit); err != nil {
		return sys, err
	}
	if !flags.Changed("seed") {
		if o.Seed, err = runsetup.DefaultSeed(); err != nil {
			return sys, err
		}
	}
	return sys, o.Check(sys)
}

// Frontend shows a run to the user.
type Frontend struct {
	Out io.Writer // receives warnings
	// Starting is called once the executables are built. It returns the observer of the run in dir.
	Starting func(dir harness.Dir) experiment.Observer
	// Judge calls the function [Judge] within the user's limits. It may be called for several runs, and last for the
	// one that Execute returns.
	Judge func(dir harness.Dir) (harness.Result, error)
}

// Execute builds the store, records the run in a new directory under store, and judges it. A violation on virtual
// time is replayed, and the result says whether it repeated. The directory is empty if the run did not get that far.
//
// If a node fails on virtual time, the result may be that of a cross-check; see [simrunner.Runner.Review].
func (r *Prepared) Execute(ctx context.Context, store string, f Frontend) (harness.Dir, harness.Result, error) {
	if r.Runtime.Name != harness.Simulated && r.Runtime.Name != harness.Virtual {
		if err := RemoveCrashed(ctx, f.Out); err != nil {
			return "", harness.Result{}, err
		}
	}
	launcher, err := r.options.NewLauncher(ctx, r.System, r.Runtime)
	if err != nil {
		return "", harness.Result{}, err
	}
	defer launcher.Close()
	var simulation *simrunner.Runner
	if launcher.Virtual != nil {
		if err := launcher.Virtual.CheckFunctions(r.Spec().Faults); err != nil { // before the run gets a folder
			return "", harness.Result{}, err
		}
		simulation = r.newReviewer(launcher, store, f)
		defer simulation.Close()
	}
	dir, err := harness.NewDir(store, r.Test.Name, r.Test.Started)
	if err != nil {
		return "", harness.Result{}, err
	}
	observer := f.Starting(dir)
	r.printWarnings(f.Out)
	if err := launcher.Run(ctx, r.Spec(), dir, responseWarner{observer, f.Out}); err != nil {
		if simulation != nil {
			err = simulation.CrossCheckStart(ctx, r.Spec(), err)
		}
		return dir, harness.Result{}, err
	}
	if err := printRunningNodes(f.Out, dir); err != nil {
		return dir, harness.Result{}, err
	}
	result, err := f.Judge(dir)
	failed := result.Checks.Status == checker.Invalid || result.NodeFailed()
	if err != nil || simulation == nil || !failed {
		return dir, result, err
	}
	reviewed := &experiment.Run{Spec: r.Spec(), Dir: dir, Result: result}
	err = simulation.Review(ctx, reviewed)
	return reviewed.Dir, reviewed.Result, err
}

// newReviewer returns the runner for those further runs on the launcher's simulation that check a failed one.
func (r *Prepared) newReviewer(launcher *runsetup.Launcher, store string, f Frontend) *simrunner.Runner {
	return simrunner.Of(r.System, launcher.Virtual, simrunner.Options{Options: experiment.Options{
		Store:    store,
		Version:  r.Test.Version,
		Judge:    func(_ context.Context, dir harness.Dir) (harness.Result, error) { return f.Judge(dir) },
		Progress: func(line string) { fmt.Fprintln(f.Out, line) },
	}})
}

// Judge checks the recorded run in dir by the named workload, or by its own if the name is empty. If only an output
// file could not be written, it returns the result together with the error.
func Judge(ctx context.Context, dir harness.Dir, workload string, o harness.JudgeOptions) (harness.Result, error) {
	t, err := dir.ReadTest()
	if err != nil {
		return harness.Result{}, err
	}
	if t.Runtime == harness.Maelstrom && workload == "" {
		return maelstrom.Judge(ctx, dir, o)
	}
	w, err := usage.FindWorkload(cmp.Or(workload, t.Workload))
	if err != nil {
		return harness.Result{}, err
	}
	if w.Name == workloads.Program().Name && t.Workload != w.Name {
		return harness.Result{}, usage.Errorf("--workload %s would leave this run's history unchecked; omit it", w.Name)
	}
	o.Properties = harness.RunProperties()
	return harness.JudgeWith(ctx, dir, w, o)
}
