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
	"senkei/internal/base/cmdline"
	"senkei/internal/run/binaries"
	"senkei/internal/run/experiment"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
	"senkei/internal/virtual/launch"
)

// Launcher runs tests of one system on one runtime. It can run several tests, one after the other.
type Launcher struct {
	System   systems.System
	Runtime  runtimes.Runtime
	Binaries binaries.Set
	Virtual  *launch.Build // takes the place of Binaries on the runtime harness.Virtual

	isolation string
}

// NewLauncher finds or builds the executables that the system needs on the runtime. The caller must close the
// launcher.
func (o *Options) NewLauncher(ctx context.Context, sys systems.System, rt runtimes.Runtime) (*Launcher, error) {
	if rt.Name == harness.Virtual {
		build, err := launch.NewBuild(ctx, sys, o.Bug)
		if err != nil {
			return nil, err
		}
		return &Launcher{System: sys, Runtime: rt, Virtual: build}, nil
	}
	bins, err := binaries.Find(ctx, o.Bug, rt.Name, &sys)
	if err != nil {
		return nil, err
	}
	return &Launcher{System: sys, Runtime: rt, Binaries: bins, isolation: o.Isolation}, nil
}

// Close removes the executables that were built for the launcher.
func (l *Launcher) Close() error {
	if l.Virtual != nil {
		return l.Virtual.Close()
	}
	return l.Binaries.Remove()
}

// Run stores spec in dir, carries it out, and records it there. It gives no verdict.
//
// If the run fails after recording has begun, the error tells the user how to judge the partial history.
func (l *Launcher) Run(ctx context.Context, spec experiment.Spec, dir harness.Dir, observer experiment.Observer) error {
	if l.Virtual != nil {
		defer observer.Finished(0)
		_, err := l.Virtual.Run(ctx, spec, dir, observer.Snapshot)
		return err
	}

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
	parts.Progress = func(s harness.Snapshot) {
		hasHistory = true
		observer.Snapshot(s)
	}

	t := spec.Test
	t.Commit = systems.Commit(ctx, t.System)
	stopCounting := systems.CountUnsolicitedResponses()
	err = harness.Run(ctx, t, parts, dir)
	observer.Finished(stopCounting())

	if err != nil && hasHistory && !errors.Is(err, harness.ErrRuntimeFailed) {
		return fmt.Errorf("%w\nThe history so far is in %s; to judge it, run `%s`", err, dir, cmdline.Senkei("check", dir))
	}
	return err
}

// assemble returns the workload, the schedule, the system and the runtime for a run of spec in dir.
func (l *Launcher) assemble(spec experiment.Spec, dir harness.Dir, observer experiment.Observer) (harness.Parts, error) {
	t := spec.Test
	workload, err := usage.FindWorkload(t.Workload)
	if err != nil {
		return harness.Parts{}, err
	}
	parts := harness.Parts{Workload: workload, Schedule: spec.Faults}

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
func (l *Launcher) systemOf(t harness.Test) (systems.System, error) {
	if len(t.Chosen) == 0 || len(t.Set) == 0 {
		return l.System, nil
	}
	sys, err := systems.Find(t.System, t.Set...)
	sys.Layout = l.System.Layout
	sys.Executables = l.System.Executables
	return sys, err
}
