package runsetup

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/internal/base/cmdline"
	"senkei/internal/run/binaries"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
	"senkei/internal/virtual/launch"
)

// Launcher runs tests of one system on one runtime. It can run several tests, one after the other.
type Launcher struct {
	System   systems.System
	Runtime  runtimes.Runtime
	Binaries binaries.Set
	Virtual  *launch.Build // takes the place of Binaries on the runtime harness.Virtual
	// Disks gives real nodes Senkei's disks, even if no fault needs them.
	Disks bool

	nodeArgs  []string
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
	return &Launcher{System: sys, Runtime: rt, Binaries: bins, nodeArgs: o.NodeArgs, isolation: o.Isolation}, nil
}

// Close removes the executables that were built for the launcher.
func (l *Launcher) Close() error {
	if l.Virtual != nil {
		return l.Virtual.Close()
	}
	return l.Binaries.Remove()
}

// Observer follows the progress of a run.
type Observer interface {
	// KeyPrefix receives the common prefix of the keys that the run will leave behind in the store, so that the
	// user can find them later. It is called before the run starts, and only if there is such a prefix.
	KeyPrefix(prefix string)
	// Startup receives a line of text whenever the start of the cluster advances.
	Startup(line string)
	// Snapshot receives the state of the run, repeatedly, once the history is being recorded.
	Snapshot(harness.Snapshot)
	// Finished is called when the run is over, even if it has failed. unsolicited is the number of HTTP responses
	// that the store sent without a request.
	Finished(unsolicited int64)
}

// Silent is an Observer that ignores everything.
type Silent struct{}

func (Silent) KeyPrefix(string)          {}
func (Silent) Startup(string)            {}
func (Silent) Snapshot(harness.Snapshot) {}
func (Silent) Finished(int64)            {}

// Run carries out the test t, and records it in dir. parts holds the components of the test. The caller supplies
// the workload and the fault schedule, and Run adds the system and the runtime.
//
// If the test fails after recording has begun, the error tells the user how to judge the partial history.
func (l *Launcher) Run(
	ctx context.Context, t harness.Test, parts harness.Parts, dir harness.Dir, observer Observer,
) error {
	if l.Virtual != nil {
		defer observer.Finished(0)
		_, err := l.Virtual.Run(ctx, t, parts.Schedule, dir, observer.Snapshot)
		return err
	}
	t.Commit = systems.Commit(ctx, t.System)
	sys, err := l.systemOf(t)
	if err != nil {
		return err
	}
	parts.System = sys.New(systems.Options{
		Runtime: l.Runtime.Name, NodeBinary: l.Binaries.Node, NodeArgs: l.nodeArgs, Isolation: l.isolation,
		ClientLog: filepath.Join(string(dir), "clients.log"), Progress: observer.Startup,
	})
	if keys, err := cluster.SystemAs[cluster.KeyPrefixer](parts.System); err == nil && l.System.IsRunning() {
		observer.KeyPrefix(keys.KeyPrefix())
	}
	runName := runtimes.NewRunName(t.Started)
	parts.Runtime = l.Runtime.New(runtimes.Options{
		Run: runName, Dir: string(dir), Agent: l.Binaries.Agent, Seed: t.Seed, OpTimeout: time.Duration(t.OpTimeout),
		Disks: l.Disks || live.WantDisks(parts.Schedule.Needs()), Progress: observer.Startup,
	})
	began := false // whether any history was recorded
	parts.Progress = func(s harness.Snapshot) {
		began = true
		observer.Snapshot(s)
	}
	stopCounting := systems.CountUnsolicitedResponses()
	err = harness.Run(ctx, t, parts, dir)
	observer.Finished(stopCounting())
	if err != nil && began {
		return fmt.Errorf("%w\nThe history so far is in %s; to judge it, run `%s`", err, dir, cmdline.Senkei("check", dir))
	}
	return err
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
