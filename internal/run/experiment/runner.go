package experiment

import (
	"context"
	"errors"
	"time"

	"senkei/checker"
	"senkei/checker/parallel"
	"senkei/harness"
	"senkei/harness/cluster/owner"
	"senkei/harness/runner"
	"senkei/internal/base/cmdline"
)

// Runner makes runs on one build of one store. Its methods may be called concurrently.
type Runner interface {
	// Run carries out spec and judges it, unless the runner was made to leave that to its caller. The caller must keep or
	// discard the run. A runner passes its context through [Limit], so that a [Loop] can end a run that overstays the
	// budget.
	//
	// An error means that the run came to no verdict: Senkei failed, real nodes did not start, or ctx ended. If such a
	// run is in the store, Run returns it together with the error.
	Run(ctx context.Context, spec Spec, observer Observer) (*Run, error)

	// Keep moves a run to the store, unless it is there already. That may change its Result: the failures of its
	// cross-checks then count as its own.
	Keep(ctx context.Context, run *Run) error

	// Close removes the build, and the runs that were not kept.
	Close() error
}

// Observer follows the progress of a run.
type Observer interface {
	// Recording receives the directory of a run that is about to begin, unless that directory is temporary.
	Recording(dir harness.Dir)
	// KeyPrefix receives the common prefix of the keys that the run will leave behind in the store, so that the
	// user can find them later. It is called before the run starts, and only if there is such a prefix.
	KeyPrefix(prefix string)
	// Startup receives a line of text whenever the start of the cluster advances.
	Startup(line string)
	// Snapshot receives the state of the run, repeatedly, once the history is being recorded.
	Snapshot(runner.Snapshot)
	// Finished is called when the run is over, even if it has failed. unsolicited is the number of HTTP responses
	// that the store sent without a request.
	Finished(unsolicited int64)
}

// NopObserver is an Observer that ignores everything.
type NopObserver struct{}

func (NopObserver) Recording(harness.Dir)    {}
func (NopObserver) KeyPrefix(string)         {}
func (NopObserver) Startup(string)           {}
func (NopObserver) Snapshot(runner.Snapshot) {}
func (NopObserver) Finished(int64)           {}

// CheckFunc checks the run in dir, and writes its reports. It may be called concurrently.
type CheckFunc func(ctx context.Context, dir harness.Dir) (harness.Result, error)

// Options are what every runner needs from its command.
type Options struct {
	ResultsDir string // the folder for the runs that are kept
	Version    string // of Senkei
	Check      CheckFunc
	// Progress receives a line before each step that takes a while, such as a build.
	Progress func(line string)
}

// Stamp returns spec as the input of a run that this process begins now.
func (o Options) Stamp(spec Spec) Spec {
	spec.Test.Version = o.Version
	spec.Test.Started = time.Now().UTC()
	spec.Test.Owner = owner.Self()

	// The run must apply each kind that its test names, and a derived spec may have lost some.
	spec.Test.Nemesis = spec.Faults.Kinds()
	return spec
}

// NewRunInResults stamps spec, and creates the directory of its run in the store.
func (o Options) NewRunInResults(spec Spec) (*Run, error) {
	spec = o.Stamp(spec)

	name := spec.Test.Name
	if spec.FollowsLeader {
		name += "-again"
	}
	dir, err := harness.NewDir(o.ResultsDir, name, spec.Test.Started)
	if err != nil {
		return nil, err
	}

	if spec.Test.Replay == "" {
		spec.Test.Replay = cmdline.Senkei("replay", dir).String()
	}
	return &Run{Spec: spec, Dir: dir}, nil
}

// Check sets run.Result. A check that runs out of time is no error, but makes the run undecided.
func (j CheckFunc) Check(ctx context.Context, run *Run) error {
	result, err := j(ctx, run.Dir)

	// A run that was ended by force may have left files that cannot be read to their end.
	isUndecided := errors.Is(err, parallel.ErrCheckTimeout) || (err != nil && run.TimedOut())
	if isUndecided && ctx.Err() == nil {
		result.Checks = checker.Verdict{Summary: checker.SummaryUnknown, Reason: err.Error()}
		err = nil
	}

	run.SetResult(result)
	return err
}
