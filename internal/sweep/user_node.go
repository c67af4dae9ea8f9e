package sweep

import (
	"context"
	"errors"
	"syscall"
	"time"

	"senkei/harness"
	"senkei/internal/base/cmdline"
	"senkei/internal/run/tally"
	"senkei/internal/run/usage"
	"senkei/internal/sim/nodesweep"
	"senkei/internal/sim/simulation"
	"senkei/workloads"
)

// This file runs a sweep on a user's node program. Package nodesweep runs the seeds. Decided here is when to stop, and what
// becomes of a failure.

const (
	// UserNodeSweepTime is how long a sweep keeps starting seeds, unless the user has chosen them or a budget. It is a
	// time and not a number, because a user's program may take a second per seed.
	UserNodeSweepTime = time.Minute
	// UserNodeShrinkTime bounds the time spent on shrinking a failure.
	UserNodeShrinkTime = 30 * time.Second
	// interruptGrace is how long a run may go on after an interrupt, while a failure is being shrunk.
	interruptGrace = time.Second
)

// NodeProgram controls the processes behind Config.Options.Node.
type NodeProgram interface {
	// Try returns an error if the program does not start and answer.
	Try() error
	// Hung reports whether a process has failed to answer in time.
	Hung() bool
	// Interrupt kills all processes. The runs in progress then fail.
	Interrupt()
}

// UserNodeSweep is a sweep on a user's node program. It ends at the first failure that is not known.
//
// Call Start, then Run, and then Shrink and Keep if there was a failure. All of them take the same context, whose end
// is an interrupt. Call Close in the end.
type UserNodeSweep struct {
	config  Config
	program NodeProgram
	seeds   nodesweep.Sweep

	// cancelKill keeps an interrupt from killing the program at once. It reports false if that has happened already.
	cancelKill func() bool
}

// NewUserNodeSweep returns a sweep that runs up to jobs seeds at a time. The profile must come from
// [simulation.Profile.ForOwn].
func (c Config) NewUserNodeSweep(
	program NodeProgram, profile simulation.Profile, w workloads.Workload, all Range, jobs int,
) *UserNodeSweep {
	return &UserNodeSweep{config: c, program: program, seeds: nodesweep.Sweep{
		Options: c.Options, Workload: w, Profiles: []simulation.Profile{profile},
		First: all.First, Last: all.Last, Jobs: jobs,
		Adapt: func(p *simulation.Plan) error {
			_, err := c.applySchedule(p)
			return err
		},
	}}
}

// Start returns a usage error if the program does not work at all.
func (s *UserNodeSweep) Start(ctx context.Context) error {
	// A single run may take long, so an interrupt kills the program instead of waiting for it.
	s.cancelKill = context.AfterFunc(ctx, s.program.Interrupt)

	err := s.program.Try()
	if err != nil && ctx.Err() == nil {
		return usage.Errorf("--node: %w", err)
	}
	return nil
}

// Close detaches the sweep from the context of Start.
func (s *UserNodeSweep) Close() { s.cancelKill() }

// Run runs the seeds, and adds them to t. It returns the lowest seed that failed in a new way, or nil.
func (s *UserNodeSweep) Run(ctx context.Context, t *Totals) *nodesweep.Failure {
	// Runs that end after an interrupt have lost their program, so they count neither as passed nor as failed.
	s.seeds.OnRun = func() {
		if ctx.Err() == nil {
			t.Add(SeedResult{})
		}
	}
	s.seeds.Tolerate = func(seed uint64, o simulation.Outcome) bool {
		result := NewSeedResult(seed, o)
		isKnown := result.Outcome().Given(s.config.Known, result.Failures) == tally.Known
		if ctx.Err() != nil || !isKnown {
			return false
		}
		t.Fail(result)
		return true
	}

	limited := ctx
	if s.config.Budget > 0 {
		var cancel context.CancelFunc
		limited, cancel = context.WithTimeout(ctx, s.config.Budget)
		defer cancel()
	}
	counts, failed := s.seeds.Run(limited)

	// The failure is the program's own only if we have not killed it. From here on, an interrupt ends only the
	// shrinking, and the failure is still reported.
	if failed != nil && !s.cancelKill() {
		t.Tally.AddGap("a run was cut short")
		failed = nil
	}

	switch {
	case failed == nil:
		t.Counts = counts
		if ctx.Err() == nil {
			t.NoteDeadline(s.seeds.First)
		}
		_ = t.Finish(ctx, nil) // it returns only the error that it is given
	case failed.Err == nil:
		result := SeedResult{Seed: failed.Seed, Class: failed.Class(), Text: failed.Text()}
		if failed.Difference == nil { // the outcome of a node that is not deterministic says nothing
			result.Failures = failed.Outcome.Failures()
		}
		t.Fail(result)
	}
	return failed
}

// Unchecked describes the rules that Run could not check, because the node's status lacks fields.
func (s *UserNodeSweep) Unchecked() []string { return s.seeds.Unchecked() }

// UserNodeFailure is a failed seed after shrinking.
type UserNodeFailure struct {
	Failed *nodesweep.Failure
	Shrunk simulation.Shrunk
	// CanBeKept is set if the plan can be run again, as [UserNodeSweep.Keep] does.
	CanBeKept bool
}

// Shrink shrinks a failure that Run returned, whose Err must be nil. watch may set the callback of the options to follow
// the progress, until the function that it returns is called.
func (s *UserNodeSweep) Shrink(
	ctx context.Context, failed *nodesweep.Failure, watch func(context.Context, *simulation.Options) (stop func()),
) UserNodeFailure {
	limited, cancel := context.WithTimeout(ctx, UserNodeShrinkTime)
	defer cancel()
	hung := s.program.Hung()
	if hung {
		cancel() // every smaller plan would wait for the same hang
	}

	cancelKill := s.killAfterGrace(ctx)
	stop := watch(limited, &s.seeds.Options)
	shrunk := s.seeds.Shrink(limited, failed)
	stop()
	wasKilled := !cancelKill()

	switch {
	case wasKilled: // the shrinker's last run lost its program, and is meaningless
		shrunk = simulation.Shrunk{
			Plan: failed.Plan, Outcome: failed.Outcome, Runs: shrunk.Runs, Stopped: simulation.Interrupted,
		}
	case hung && shrunk.Stopped == simulation.Interrupted:
		shrunk.Stopped = simulation.NodeHangs
	}
	return UserNodeFailure{Failed: failed, Shrunk: shrunk, CanBeKept: failed.Difference == nil && !wasKilled}
}

// killAfterGrace arranges to kill the program if ctx ends, because a hung program would otherwise keep senkei from
// exiting. The kill is delayed by interruptGrace, so that the current run can finish.
//
// The returned function cancels the kill. It returns false if the program has already been killed.
func (s *UserNodeSweep) killAfterGrace(ctx context.Context) (cancelKill func() bool) {
	spared, killed := make(chan struct{}), make(chan bool, 1)
	stop := context.AfterFunc(ctx, func() {
		select {
		case <-spared:
			killed <- false
		case <-time.After(interruptGrace):
			s.program.Interrupt()
			killed <- true
		}
	})

	return func() bool {
		close(spared)
		return stop() || !<-killed
	}
}

// Keep saves the shrunk plan of f with its report, and returns the directory. An interrupt costs only the report.
func (s *UserNodeSweep) Keep(ctx context.Context, f UserNodeFailure) (harness.Dir, error) {
	dir, err := s.config.Save(ctx, s.config.RunName(f.Failed.Seed), f.Shrunk.Plan, s.seeds.Workload)
	if errors.Is(err, context.Canceled) && !errors.Is(err, syscall.ENOSPC) {
		return dir, nil
	}
	return dir, err
}

// SeedCommand returns the command that runs one seed of the sweep again.
func (s *UserNodeSweep) SeedCommand(seed uint64) cmdline.Command {
	return s.config.seedCommand(seed)
}
