package runsetup

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/harness/record"
	"senkei/harness/runner"
	"senkei/internal/base/cmdline"
	"senkei/internal/run/binaries"
	"senkei/internal/run/experiment"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
)

// LiveRunner is the [experiment.Runner] that starts a cluster for each run, and drives it from this process. The main
// test, hunts, replays and shrinking all use it.
//
// Real runs are slow, and none can be made again exactly. So the runner records each in the store, and keeps them all. If
// Options.Check is nil, it leaves their checks to its caller. A failed run of local processes may be followed by control
// runs, which are not kept; see peer_lists.go.
type LiveRunner struct {
	experiment.Options
	System   systems.System
	Runtime  runtimes.Runtime
	Binaries binaries.Set

	isolation string
	controls  controlCache
}

// NewLiveRunner finds or builds the executables that the system needs on the runtime. The caller must close the runner.
func (o *Options) NewLiveRunner(
	ctx context.Context, sys systems.System, rt runtimes.Runtime, options experiment.Options,
) (*LiveRunner, error) {
	bins, err := binaries.Find(ctx, o.Bug, rt.Name, &sys)
	if err != nil {
		return nil, err
	}
	return &LiveRunner{Options: options, System: sys, Runtime: rt, Binaries: bins, isolation: o.Isolation}, nil
}

// Run implements [experiment.Runner]. A run that ctx has interrupted is checked all the same, unless Options.Check
// refuses that.
func (l *LiveRunner) Run(ctx context.Context, spec experiment.Spec, observer experiment.Observer) (*experiment.Run, error) {
	run, err := l.NewRunInResults(spec)
	if err != nil {
		return nil, err
	}
	observer.Recording(run.Dir)

	limited, stop := experiment.Limit(ctx, run.Spec)
	defer stop()
	err = l.Record(limited, run.Spec, run.Dir, observer)
	if experiment.IsOverstayed(limited) {
		run.MarkOverstayed("") // the real runtimes do not measure their nodes
	} else if err != nil {
		return run, err
	}
	if err := l.tryPeerLists(limited, run); err != nil {
		return run, err
	}

	if l.Check == nil { // as in the main test, which shows the progress of its check
		return run, nil
	}
	return run, l.Check.Check(ctx, run)
}

// Keep implements [experiment.Runner]. Every run is in the store already.
func (l *LiveRunner) Keep(context.Context, *experiment.Run) error { return nil }

// Close implements [experiment.Runner].
func (l *LiveRunner) Close() error { return l.Binaries.Remove() }

// Record stores spec in dir, carries it out, and records it there. It gives no verdict.
//
// If the run fails after recording has begun, the error tells the user how to judge the partial history.
func (l *LiveRunner) Record(ctx context.Context, spec experiment.Spec, dir harness.Dir, observer experiment.Observer) error {
	parts, err := l.assemble(spec, dir, observer)
	if err != nil {
		return err
	}
	if err := spec.Save(dir); err != nil {
		return err
	}
	if keys, err := cluster.SystemAs[cluster.KeyPrefixer](parts.System); err == nil && l.System.IsRunning() {
		observer.KeyPrefix(keys.KeyPrefix())
	}

	hasHistory := false
	parts.Progress = func(s runner.Snapshot) {
		hasHistory = true
		observer.Snapshot(s)
	}

	t := spec.Test
	t.Commit = systems.Commit(ctx, t.System)
	stopCounting := systems.CountUnsolicitedResponses()
	err = harness.Run(ctx, t, parts, dir)
	observer.Finished(stopCounting())

	if err != nil && hasHistory && !errors.Is(err, record.ErrRuntimeFailed) {
		return fmt.Errorf("%w\nThe history so far is in %s; to check it, run `%s`", err, dir, cmdline.Senkei("check", dir))
	}
	return err
}

// assemble returns the workload, the schedule, the system and the runtime for a run of spec in dir.
func (l *LiveRunner) assemble(spec experiment.Spec, dir harness.Dir, observer experiment.Observer) (harness.Parts, error) {
	t := spec.Test
	workload, err := usage.FindWorkload(t.Workload)
	if err != nil {
		return harness.Parts{}, err
	}
	parts := harness.Parts{Workload: workload, Schedule: spec.Faults, Proxies: spec.Proxies}

	if spec.FollowsLeader {
		verbatim, faults := spec.Recorded().Again(workload)
		parts.Schedule = faults
		if t.Verbatim {
			parts.Workload = verbatim
		}
	}

	sys, err := l.systemOf(t)
	if err != nil {
		return harness.Parts{}, err
	}
	parts.System = sys.New(systems.Options{
		Runtime: l.Runtime.Name, NodeBinary: l.Binaries.Node, NodeArgs: t.NodeArgs, Isolation: l.isolation,
		ClientLog: filepath.Join(string(dir), "clients.log"), Progress: observer.Startup,
	})

	parts.Runtime = l.Runtime.New(runtimes.Options{
		Run: runtimes.NewRunName(t.Started), Dir: string(dir), Agent: l.Binaries.Agent, Seed: t.Seed,
		OpTimeout: time.Duration(t.OpTimeout), Disks: spec.Disks || live.WantDisks(parts.Schedule.Needs()),
		Progress: observer.Startup,
	})
	return parts, nil
}

// systemOf returns l.System with the settings that the seed of t has chosen.
func (l *LiveRunner) systemOf(t harness.Test) (systems.System, error) {
	if len(t.Chosen) == 0 || len(t.Set) == 0 {
		return l.System, nil
	}
	sys, err := systems.Find(t.System, t.Set...)
	if err != nil {
		return sys, err
	}
	sys.Executables = l.System.Executables
	return sys.OnLayout(l.System.Layout, t.System, t.Set)
}
