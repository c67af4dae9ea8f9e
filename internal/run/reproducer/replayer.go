// Package reproducer runs a recorded test again on real nodes, either unchanged or in a smaller version. For each
// try, it starts a cluster and judges the result. It relies on the reproduce package to read the recorded
// operations and faults, and to propose the smaller versions.
//
// Runs on real nodes are not deterministic, so a violation may come back in only some of the tries.
package reproducer

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"senkei/harness"
	"senkei/harness/cluster/owner"
	"senkei/harness/reproduce"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/usage"
	"senkei/internal/run/proof"
	"senkei/internal/run/recording"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/runtimes"
	"senkei/workloads"
)

// Options are the settings of a [Replayer].
type Options struct {
	Store   string // directory in which each try is saved as a new run
	Version string // version of senkei, which is saved with each try
	// Judge judges the try in dir.
	Judge func(ctx context.Context, dir harness.Dir) (harness.Result, error)
	// Progress receives a line on the store that is started, and one on each try or smaller run.
	Progress func(line string)
}

// Replayer repeats one recorded run, or smaller versions of it.
type Replayer struct {
	// Recorded is the run to repeat.
	Recorded reproduce.Recorded

	original *recording.Run
	failure  string // the signature of its failure
	options  Options
	workload workloads.Workload
	launcher *runsetup.Launcher // set by prepare, which must precede the first try
}

// Open reads the operations and the faults of a run. The caller must close the replayer.
func Open(original *recording.Run, o Options) (*Replayer, error) {
	w, err := usage.FindWorkload(original.Test.Workload)
	if err != nil {
		return nil, err
	}
	if s := original.Scenario; s != nil {
		recorded := reproduce.Recorded{Test: s.Test, Faults: s.Faults}
		return &Replayer{Recorded: recorded, original: original, failure: s.Failure, options: o, workload: w}, nil
	}
	recorded, err := reproduce.Read(original.Dir)
	if err != nil {
		return nil, usage.Errorf("%s cannot be replayed: %w\nTo run the test again: %s", original.Dir, err, original.Test.Replay)
	}
	return &Replayer{Recorded: recorded, original: original, failure: original.Failure(), options: o, workload: w}, nil
}

// prepare finds or builds the store's executables, unless it has done so before.
func (r *Replayer) prepare(ctx context.Context) error {
	if r.launcher != nil {
		return nil
	}
	setup := &r.original.Setup
	if isBundledIn(r.original.Dir) {
		setup.Bug = "" // the bundled node already has the bug
	}
	sys, err := r.original.ResolveSystem(ctx, r.options.Progress)
	if err != nil {
		return err
	}
	rt, _, err := runtimes.Choose(ctx, sys, setup.Runtime)
	if err != nil {
		return err
	}
	if err := r.Recorded.Faults.Offered(rt.Offers(sys)); err != nil {
		return usage.Errorf("on %s, %w", rt.Name, err)
	}
	if err := cmp.Or(sys.CheckSupports(r.workload), rt.CheckAvailable(ctx)); err != nil {
		return err
	}
	r.launcher, err = setup.NewLauncher(ctx, sys, rt)
	return err
}

// isBundledIn reports whether this executable is in dir/bin. reproduce.Bundle puts a copy of senkei there, so
// that the run can be reproduced on another machine.
func isBundledIn(dir harness.Dir) bool {
	self, err1 := os.Executable()
	own, err2 := os.Stat(filepath.Dir(self))
	beside, err3 := os.Stat(filepath.Join(string(dir), "bin"))
	return errors.Join(err1, err2, err3) == nil && os.SameFile(own, beside)
}

// Close removes the executables that were built for the replayer.
func (r *Replayer) Close() error {
	if r.launcher == nil {
		return nil
	}
	return r.launcher.Close()
}

// try replays a run once, in a new directory. The run is r.Recorded, or a smaller version of it.
func (r *Replayer) try(ctx context.Context, run reproduce.Recorded) (proof.Try, error) {
	t := r.newTest(run)
	dir, err := harness.NewDir(r.options.Store, t.Name+"-again", t.Started)
	if err != nil {
		return proof.Try{}, err
	}
	t.Replay = cmdline.Senkei("replay", dir).String()
	parts := harness.Parts{}
	parts.Workload, parts.Schedule = run.Again(r.workload)
	if !t.Verbatim {
		parts.Workload = r.workload
	}
	if err := cmp.Or(r.launcher.Run(ctx, t, parts, dir, runsetup.Silent{}), ctx.Err()); err != nil {
		return proof.Try{}, err
	}
	result, err := r.options.Judge(ctx, dir)
	if errors.Is(err, harness.ErrCheckTimeout) && ctx.Err() == nil {
		return proof.Try{Dir: dir, Reason: err.Error()}, nil
	}
	try := proof.NewTry(result, r.failure)
	if r.original.Scenario == nil {
		before, _ := r.original.Dir.ReadResult() // a run that was never judged has no failure
		try.CameBack = result.Failures.Repeats(r.original.Known.Target(before.Failures), before.Failures)
	}
	try.Dir = dir
	try.RequireFaults(result, t.Nemesis)
	return try, err
}

// newTest returns the settings of a try of run.
func (r *Replayer) newTest(run reproduce.Recorded) harness.Test {
	setup := &r.original.Setup
	t := run.Test
	t.Version = r.options.Version
	t.Started = time.Now().UTC()
	t.Nemesis = run.Faults.Kinds()
	t.Owner = owner.Self()
	r.original.ApplyStore(&t)
	t.Recover = recording.TimeToRecover(t, r.launcher.System)
	setup.RecordInputs(&t, r.launcher.System)
	return t
}
