// Package runcommand is "senkei run" without its terminal. The command and package storetest both call [AddFlags],
// [Prepare], [Prepared.NewRunner] and [Check], so the same flags give them the same run and the same verdict.
package runcommand

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/pflag"

	"senkei/harness"
	"senkei/harness/cluster/traits"
	"senkei/harness/record"
	"senkei/harness/verdict"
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

	// By default, the runtime is Docker if its daemon answers, and the seed yields a schedule of kills, pauses,
	// partitions and delays.
	plan, err := o.Plan(ctx, sys)
	if err != nil {
		return nil, err
	}

	if traits.Of(plan.Runtime.Name).InProcess && !binaries.ActivateBug(o.Bug) {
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
	o.HasDefaultWorkload = !flags.Changed("workload") && o.Bug == ""                         // a bug comes with its workload
	o.AwaitsScenes = !flags.Changed("time") && time.Duration(o.Time) == runsetup.DefaultTime // storetest.Run has its own default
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

// NewRunner builds the store, and returns a runner that records under resultsDir, and reports its steps to out. The
// caller checks the run itself, passes it to the runner's Keep, and closes the runner.
//
// Only a simulation of Go programs uses recheck. Its Keep replays a failed run and compares it with real processes, so it
// has further runs to check.
func (r *Prepared) NewRunner(
	ctx context.Context, resultsDir string, out io.Writer, recheck experiment.CheckFunc,
) (experiment.Runner, error) {
	options := experiment.Options{
		ResultsDir: resultsDir, Version: r.Test.Version, Progress: func(line string) { fmt.Fprintln(out, line) },
	}

	runtime := traits.Of(r.Runtime.Name)
	if runtime.SimulatesPrograms() {
		options.Check = recheck
		runner, err := simrunner.New(ctx, r.System, r.Test, simrunner.Options{Options: options})
		return simrunner.Single{Runner: runner}, err
	}

	// The nodes and faults of a run that was killed could disturb this one.
	if !runtime.InProcess {
		if err := RemoveCrashed(ctx, out); err != nil {
			return nil, err
		}
	}
	return r.options.NewLiveRunner(ctx, r.System, r.Runtime, options)
}

// Check checks the recorded run in dir by the named workload, or by its own if the name is empty. If only an output
// file could not be written, it returns the result together with the error.
func Check(ctx context.Context, dir harness.Dir, workload string, o verdict.Options) (harness.Result, error) {
	t, err := dir.ReadTest()
	if err != nil {
		return harness.Result{}, err
	}
	if t.Runtime == record.Maelstrom && workload == "" {
		return maelstrom.Check(ctx, dir, o)
	}
	w, err := usage.FindWorkload(cmp.Or(workload, t.Workload))
	if err != nil {
		return harness.Result{}, err
	}
	if w.Name == workloads.Program().Name && t.Workload != w.Name {
		return harness.Result{}, usage.Errorf("--workload %s would leave this run's history unchecked; omit it", w.Name)
	}
	o.Properties = harness.RunProperties()
	return verdict.Judge(ctx, dir, w, o)
}
