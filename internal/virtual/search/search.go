// Package search looks for violations in a Go store on virtual time, for "senkei sim --system" and "senkei hunt". It
// runs seeds on all cores (sweep.go), replays each failure before it reports it (replay.go), compares crashes
// with real processes (cross_check.go), and shrinks failures (shrink.go).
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
	// Progress receives a line before real processes are tried.
	Progress func(line string)
}

// Search runs one build of one store, any number of times.
type Search struct {
	Options
	system systems.System
	build  *launch.Build

	comparisons map[failureClass]*comparison // see crossCheck
}

// New builds the store. The caller must close the search.
func New(ctx context.Context, sys systems.System, bug string, o Options) (*Search, error) {
	build, err := launch.NewBuild(ctx, sys, bug)
	if err != nil {
		return nil, err
	}
	return Of(sys, build, o), nil
}

// Of returns a search on a build of sys. Closing the search closes the build.
func Of(sys systems.System, build *launch.Build, o Options) *Search {
	return &Search{Options: o, system: sys, build: build, comparisons: map[failureClass]*comparison{}}
}

// Close removes the executables, and the runs that were not kept.
func (s *Search) Close() error { return s.build.Close() }

// Run is a simulated run.
type Run struct {
	Test     harness.Test     // as planned
	Schedule nemesis.Schedule // as planned
	Dir      harness.Dir      // empty if the cluster did not start
	Record   launch.Record
	Result   harness.Result

	startErr error // why the cluster did not start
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
		err = s.judge(ctx, r)
	}
	if err != nil {
		r.discard()
		return nil, err
	}
	return r, nil
}

// judge sets r.Result. A check that runs out of time makes the run unknown.
func (s *Search) judge(ctx context.Context, r *Run) (err error) {
	r.Result, err = s.Judge(ctx, r.Dir)
	if errors.Is(err, harness.ErrCheckTimeout) && ctx.Err() == nil {
		r.Result.Checks = checker.Verdict{Summary: checker.NothingProved, Reason: err.Error()}
		return nil
	}
	return err
}

// amend changes the recorded test of r, and judges r again.
func (s *Search) amend(ctx context.Context, r *Run, change func(*harness.Test)) error {
	if err := editTest(r.Dir, change); err != nil {
		return err
	}
	return s.judge(ctx, r)
}

func editTest(dir harness.Dir, change func(*harness.Test)) error {
	t, err := dir.ReadTest()
	if err != nil {
		return err
	}
	change(&t)
	return dir.WriteTest(t)
}

// Review examines a failed run of the search's build, as a sweep examines the runs that it keeps. Judge the run again
// afterwards, so that its report has the findings.
func (s *Search) Review(ctx context.Context, r *Run) error {
	if err := s.crossCheck(ctx, r); err != nil || r.Violated() == "" {
		return err
	}
	return s.confirm(ctx, r.Dir)
}

// Keep moves a run from its temporary directory to the store. If the run is invalid, Keep replays it first, and its
// result says whether the replay differed.
func (s *Search) Keep(ctx context.Context, r *Run) error { return s.keep(ctx, r, r.Violated() != "") }

func (s *Search) keep(ctx context.Context, r *Run, confirm bool) error {
	if r.Dir == "" {
		return nil
	}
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
		if err := s.confirm(ctx, dir); err != nil {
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
