// Package search looks for violations in a Go store on virtual time, for "senkei sim --system" and "senkei hunt". It
// runs seeds on all cores (sweep.go), replays each failure before it reports it (replay.go), compares crashes
// with real processes (cross_check.go), and shrinks failures (shrink.go).
package search

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/cluster/owner"
	"senkei/internal/batch/tally"
	"senkei/internal/run/systems"
	"senkei/internal/virtual/coverage"
	"senkei/internal/virtual/launch"
	"senkei/nemesis"
)

// Options are the settings that all runs of a search share.
type Options struct {
	Store   string // the folder for the runs that are kept
	Jobs    int    // how many runs go on at once; at least 1
	Version string // of Senkei
	Cover   bool   // instrument the store for [Search.Coverage]; the reference node then gets no bug
	// Judge judges the run in dir. It is called concurrently.
	Judge func(ctx context.Context, dir harness.Dir) (harness.Result, error)
	// Progress receives a line before real processes are tried, and before a scenario is chosen or played.
	Progress func(line string)
}

// Search runs one build of one store, any number of times.
type Search struct {
	Options
	system systems.System
	build  *launch.Build

	crossChecker crossChecker
	valueProbes  sync.Map // by valueKind: a func() (*valueProbe, error); see probeValues
	// crossCheckFailures holds the signatures for which keepIfCrossCheckFailed has kept a run.
	crossCheckFailures sync.Map
}

// New builds the store. The caller must close the search.
func New(ctx context.Context, sys systems.System, bug string, o Options) (*Search, error) {
	var build *launch.Build
	var err error
	if o.Cover {
		build, err = launch.NewCoverBuild(ctx, sys)
	} else {
		build, err = launch.NewBuild(ctx, sys, bug)
	}
	if err != nil {
		return nil, err
	}
	return Of(sys, build, o), nil
}

// Of returns a search on a build of sys. Closing the search closes the build.
func Of(sys systems.System, build *launch.Build, o Options) *Search {
	return &Search{Options: o, system: sys, build: build, crossChecker: newCrossChecker()}
}

// Coverage returns the coverage of all runs so far, or nil without Options.Cover.
func (s *Search) Coverage() *coverage.Profile { return s.build.Coverage }

// Close removes the executables, and the runs that were not kept.
func (s *Search) Close() error { return errors.Join(s.crossChecker.real.remove(), s.build.Close()) }

// Run is a simulated run.
type Run struct {
	Test     harness.Test     // as planned
	Schedule nemesis.Schedule // as planned
	Dir      harness.Dir
	Record   launch.Record
	Result   harness.Result
	// Doubts holds those notes of a kept run that belong next to any mention of its failure.
	Doubts []string

	// Seed is the seed of the sweep that led to the run. It differs from Test.Seed if the run is a probe.
	Seed uint64
	// Untested holds a warning on each setting that the seed drew, and had to give up.
	Untested []string

	startErr    error       // why the cluster did not start
	temporary   harness.Dir // the directory in which the search recorded the run; empty for a run that it has read
	isKept      bool        // Dir is in the store
	crossChecks []*Run      // the runs that were to check this one, show further failures, and have not been counted
}

// Violated returns the name of the first property that the run violated, or "" if it violated none.
func (r *Run) Violated() string { return tally.ViolatedProperty(r.Result.Checks) }

// IsKept reports whether the run is in the store.
func (r *Run) IsKept() bool { return r.isKept }

// discard removes the files of the run and of its cross-checks, unless they were kept or are the user's. Search.Close
// removes whatever remains.
func (r *Run) discard() {
	_ = os.RemoveAll(string(r.temporary))
	for _, check := range r.crossChecks {
		check.discard()
	}
}

// try carries out a run in a temporary directory, and judges it. The caller must keep or discard the run.
func (s *Search) try(ctx context.Context, t harness.Test, faults nemesis.Schedule) (*Run, error) {
	r, err := s.simulate(ctx, t, faults)
	if err != nil {
		return nil, err
	}
	if err := s.tryJournalOrder(ctx, r); err != nil {
		return nil, err
	}
	if err := cmp.Or(s.doubtIfControlDiffers(ctx, r), ctx.Err()); err != nil {
		return nil, err
	}
	return r, nil
}

// repeat tries a recorded run again. It is an error if the cluster does not start.
func (s *Search) repeat(ctx context.Context, recorded *Run) (*Run, error) {
	r, err := s.try(ctx, recorded.Test, recorded.Schedule)
	if err != nil {
		return nil, err
	}
	return r, r.startErr
}

// simulate is try without a cross-check, and without a trial of a journal's order.
func (s *Search) simulate(ctx context.Context, t harness.Test, faults nemesis.Schedule) (*Run, error) {
	t.Started, t.Owner, t.Version = time.Now().UTC(), owner.Self(), s.Version
	r := &Run{Test: t, Schedule: faults}
	var err error
	if r.Dir, err = s.build.TempRun(); err != nil {
		return nil, err
	}
	r.temporary = r.Dir
	r.Record, err = s.build.Run(ctx, t, faults, r.Dir, nil)
	if errors.As(err, new(launch.StartError)) {
		r.startErr, err = err, nil
	}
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

// A finding is a note that a review adds to a run.
type finding struct {
	text    string // empty if there is nothing to say
	isDoubt bool   // otherwise it is only a remark
}

// note records f in the test of r.
func (r *Run) note(f finding) error {
	if f.text == "" {
		return nil
	}
	return editTest(r.Dir, func(t *harness.Test) {
		t.Notes = append(t.Notes, f.text)
		if f.isDoubt {
			r.Doubts = append(r.Doubts, f.text)
		} else {
			t.Remarks = append(t.Remarks, f.text)
		}
	})
}

func editTest(dir harness.Dir, change func(*harness.Test)) error {
	t, err := dir.ReadTest()
	if err != nil {
		return err
	}
	change(&t)
	return dir.WriteTest(t)
}

// Review compares a run in which a node failed with real processes, and replays an invalid one. The run must be of the
// search's build, and in its store. Review judges it again, so that its report has the findings.
//
// If those further runs fail in other ways, r gains their failures, and may come to stand for one of them. The last call
// of Options.Judge is for r.Dir.
func (s *Search) Review(ctx context.Context, r *Run) error {
	r.isKept = true
	if err := s.tryJournalOrder(ctx, r); err != nil && ctx.Err() == nil {
		return err
	}
	if err := s.doubtIfControlDiffers(ctx, r); err != nil {
		return err
	}
	if err := r.note(s.compareFailure(ctx, r)); err != nil {
		return err
	}
	if r.Violated() != "" {
		replay, err := s.confirm(ctx, r)
		if err != nil {
			return err
		}
		if err := r.note(replay); err != nil {
			return err
		}
	}
	return s.conclude(ctx, r)
}

// Keep moves a run from its temporary directory to the store, and reviews it, unless it is there already. That may change
// r.Result; see [Search.Review].
func (s *Search) Keep(ctx context.Context, r *Run) error { return s.keep(ctx, r, true) }

func (s *Search) keep(ctx context.Context, r *Run, review bool) error {
	if r.isKept {
		return nil
	}
	dir, err := harness.NewDir(s.Store, fmt.Sprintf("%s-seed-%d", r.Test.Name, r.Test.Seed), time.Now())
	if err != nil {
		return err
	}
	if err := launch.CopyRun(r.Dir, dir); err != nil {
		_ = os.RemoveAll(string(dir)) // half a run would only mislead
		return fmt.Errorf("keep the run: %w", err)
	}
	_ = os.RemoveAll(string(r.temporary)) // its cross-checks are still needed
	r.Dir, r.isKept = dir, true

	if review {
		return s.Review(ctx, r)
	}
	return s.conclude(ctx, r)
}

// conclude gives a kept run its final result.
func (s *Search) conclude(ctx context.Context, r *Run) error {
	if err := s.rejudge(ctx, r); err != nil {
		return err
	}
	return s.countCrossChecks(ctx, r)
}

// rejudge writes the report of a kept run, which names its directory and has its notes.
func (s *Search) rejudge(ctx context.Context, r *Run) error {
	result, err := s.Judge(ctx, r.Dir)
	// The first verdict stands if this one ran out of time.
	if errors.Is(err, harness.ErrCheckTimeout) {
		return nil
	}
	if err == nil && result.Checks.Status == r.Result.Checks.Status {
		r.Result = result
	}
	return err
}
