package runsetup

import (
	"context"

	"senkei/harness"
	"senkei/internal/base/cmdline"
	"senkei/internal/run/experiment"
)

// This file makes the runs of an experiment on real nodes.

// LiveRunner is an [experiment.Runner] that starts a cluster for each run.
//
// Real runs are slow, and none can be made again exactly. So the runner records each in the store, and keeps them all.
type LiveRunner struct {
	// Launcher holds the build. Closing the runner closes it.
	Launcher *Launcher
	experiment.Options
}

// Run implements [experiment.Runner]. A run that ctx has interrupted is judged all the same, unless Options.Judge
// refuses that.
func (r *LiveRunner) Run(ctx context.Context, spec experiment.Spec, observer experiment.Observer) (*experiment.Run, error) {
	spec = r.Stamp(spec)

	name := spec.Test.Name
	if spec.FollowsLeader {
		name += "-again"
	}
	dir, err := harness.NewDir(r.Store, name, spec.Test.Started)
	if err != nil {
		return nil, err
	}
	if spec.Test.Replay == "" {
		spec.Test.Replay = cmdline.Senkei("replay", dir).String()
	}
	run := &experiment.Run{Spec: spec, Dir: dir}

	limited, stop := experiment.Limit(ctx, spec)
	defer stop()
	err = r.Launcher.Run(limited, spec, dir, observer)
	if experiment.IsOverstayed(limited) {
		run.MarkOverstayed("") // the real runtimes do not measure their nodes
	} else if err != nil {
		return run, err
	}

	return run, r.Judge.Check(ctx, run)
}

// Keep implements [experiment.Runner]. Every run is in the store already.
func (r *LiveRunner) Keep(context.Context, *experiment.Run) error { return nil }

// Close implements [experiment.Runner].
func (r *LiveRunner) Close() error { return r.Launcher.Close() }
