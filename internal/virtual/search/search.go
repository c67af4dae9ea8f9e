// Package search looks for violations in a Go store on virtual time, for "senkei sim --system" and "senkei hunt". It
// runs seeds on all cores (sweep.go), replays each failure before it reports it (replay.go), and shrinks failures
// (shrink.go).
package search

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/cluster/owner"
	"senkei/internal/batch/tally"
	"senkei/internal/run/systems"
	"senkei/internal/virtual/launch"
	"senkei/nemesis"
)

// Options are the settings that all runs of a search share.
type Options struct {
	Store   string // the folder for the runs that are kept
	Jobs    int    // how many runs go on at once; at least 1
	Version string // of Senkei
	// Judge judges the run in dir. It is called concurrently.
	Judge func(ctx context.Context, dir harness.Dir) (harness.Result, error)
}

// Search runs one build of one store, any number of times.
type Search struct {
	Options
	system systems.System
	build  *launch.Build
}

// New builds the store. The caller must close the search.
func New(ctx context.Context, sys systems.System, bug string, o Options) (*Search, error) {
	build, err := launch.NewBuild(ctx, sys, bug)
	if err != nil {
		return nil, err
	}
	return &Search{Options: o, system: sys, build: build}, nil
}

// Close removes the executables, and the runs that were not kept.
func (s *Search) Close() error { return s.build.Close() }

// Run is a simulated run.
type Run struct {
	Test     harness.Test     // as planned
	Schedule nemesis.Schedule // as planned
	Dir      harness.Dir
	Record   launch.Record
	Result   harness.Result
}

// Violated returns the name of the first property that the run violated, or "" if it violated none.
func (r *Run) Violated() string { return tally.ViolatedProperty(r.Result.Checks) }

// discard removes the run's files. They are temporary, so Search.Close removes whatever remains.
func (r *Run) discard() { _ = os.RemoveAll(string(r.Dir)) }

// try carries out a run in a temporary directory, and judges it. The caller must keep or discard the run.
func (s *Search) try(ctx context.Context, t harness.Test, faults nemesis.Schedule) (*Run, error) {
	t.Started, t.Owner, t.Version = time.Now().UTC(), owner.Self(), s.Version
	r := &Run{Test: t, Schedule: faults}
	var err error
	if r.Dir, err = s.build.TempRun(); err != nil {
		return nil, err
	}
	r.Record, err = s.build.Run(ctx, t, faults, r.Dir, nil)
	if err == nil {
		err = ctx.Err()
	}
	if err == nil {
		r.Result, err = s.Judge(ctx, r.Dir)
	}
	if errors.Is(err, harness.ErrCheckTimeout) && ctx.Err() == nil {
		r.Result.Checks, err = checker.Verdict{Summary: checker.NothingProved, Reason: err.Error()}, nil
	}
	if err != nil {
		r.discard()
		return nil, err
	}
	return r, nil
}

// Keep moves a run from its temporary directory to the store. If the run is invalid, Keep replays it first, and its
// result says whether the replay differed.
func (s *Search) Keep(ctx context.Context, r *Run) error { return s.keep(ctx, r, r.Violated() != "") }

func (s *Search) keep(ctx context.Context, r *Run, confirm bool) error {
	dir, err := harness.NewDir(s.Store, fmt.Sprintf("%s-seed-%d", r.Test.Name, r.Test.Seed), time.Now())
	if err != nil {
		return err
	}
	if err := os.CopyFS(string(dir), os.DirFS(string(r.Dir))); err != nil {
		_ = os.RemoveAll(string(dir)) // half a run would only mislead
		return fmt.Errorf("keep the run: %w", err)
	}
	r.discard()
	r.Dir = dir
	if confirm {
		if err := Confirm(ctx, s.build, dir); err != nil {
			return err
		}
	}
	result, err := s.Judge(ctx, dir) // again, because the report names its directory
	// The first verdict stands if this one ran out of time.
	if errors.Is(err, harness.ErrCheckTimeout) {
		return nil
	}
	if err == nil && result.Checks.Status == r.Result.Checks.Status {
		r.Result = result
	}
	return err
}
