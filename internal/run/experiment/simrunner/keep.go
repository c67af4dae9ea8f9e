package simrunner

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"senkei/checker"
	"senkei/checker/parallel"
	"senkei/harness"
	"senkei/internal/gosim/launch"
	"senkei/internal/run/experiment"
)

// This file moves a run to the store, and gives it its final verdict and report.

// ReplayDiffered is the note in the result of a run that did not repeat.
const ReplayDiffered = "A replay of this run differed, so it may not come back. The store depends on something that " +
	"is not simulated, such as the order of a map whose keys are pointers. What was recorded did happen."

const replayInterrupted = "This run was not replayed, because Senkei was interrupted."

// Keep implements [experiment.Runner]. With Options.ReviewsKeptRuns, it also reviews the run.
func (s *Runner) Keep(ctx context.Context, r *experiment.Run) error {
	if r.IsKept() {
		return nil
	}
	if r.TimedOut() {
		return s.keepOverstayed(ctx, r)
	}

	if err := s.moveToStore(r); err != nil {
		return err
	}
	if ctx.Err() != nil && s.ChecksInterruptedRuns {
		return s.concludeInterrupted(ctx, r)
	}
	if s.ReviewsKeptRuns {
		return s.review(ctx, r)
	}
	return s.conclude(ctx, r)
}

// concludeInterrupted takes the place of the review once ctx has ended.
func (s *Runner) concludeInterrupted(ctx context.Context, r *experiment.Run) error {
	if err := r.AddDoubt(replayInterrupted); err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), interruptedCheckTime)
	defer cancel()
	return s.conclude(ctx, r)
}

// keepOverstayed keeps a run that the budget has ended. It gets no review, which would repeat it and overstay again.
func (s *Runner) keepOverstayed(ctx context.Context, r *experiment.Run) error {
	// The user may have named the link store/latest as the run to shrink, and will do so again with a larger budget.
	link := filepath.Join(s.ResultsDir, "latest")
	if latest, err := os.Readlink(link); err == nil && filepath.IsLocal(latest) {
		defer func() { _ = harness.Dir(filepath.Join(s.ResultsDir, latest)).MarkLatest(s.ResultsDir) }()
	}
	if err := s.moveToStore(r); err != nil {
		return err
	}

	if r.Result.Checks.Status == checker.Invalid {
		if err := r.AddDoubt("This run was not replayed, because it exceeded the budget."); err != nil {
			return err
		}
	}
	return s.conclude(ctx, r)
}

func (s *Runner) moveToStore(r *experiment.Run) error {
	t := r.Spec.Test
	dir, err := harness.NewDir(s.ResultsDir, fmt.Sprintf("%s-seed-%d", t.Name, t.Seed), time.Now())
	if err != nil {
		return err
	}
	if err := launch.CopyRun(r.Dir, dir, s.system.Secrets()); err != nil {
		_ = os.RemoveAll(string(dir)) // half a run would only mislead
		return fmt.Errorf("keep the run: %w", err)
	}

	_ = os.RemoveAll(string(r.Temporary)) // not Discard, because the cross-checks are still needed
	r.Dir = dir
	return nil
}

// review compares a run in which a node failed with real processes, and replays an invalid one. The run must be of the
// runner's build, and in its store. review judges it again, so that its report has the findings.
//
// If those further runs fail in other ways, r gains their failures, and may come to stand for one of them.
func (s *Runner) review(ctx context.Context, r *experiment.Run) error {
	// A run that did not come from Run has not had these two checks. The violation stands if they are interrupted.
	if err := s.tryJournalOrder(ctx, r); err != nil && ctx.Err() == nil {
		return err
	}
	if err := s.doubtIfControlDiffers(ctx, r); err != nil {
		return err
	}

	if err := s.compareFailure(ctx, r).addTo(r); err != nil {
		return err
	}

	if r.Result.Checks.Status == checker.Invalid {
		replay, err := s.confirm(ctx, r)
		if err != nil {
			return err
		}
		if err := replay.addTo(r); err != nil {
			return err
		}
	}
	return s.conclude(ctx, r)
}

// confirm replays r from the input that it has stored, and says whether the replay was the same.
func (s *Runner) confirm(ctx context.Context, r *experiment.Run) (finding, error) {
	spec, record, err := launch.ReadRun(r.Dir)
	if err != nil {
		return finding{}, err
	}

	again, err := s.record(ctx, spec, nil)
	if err == nil {
		defer r.AddCrossCheck(again) // it has no failures unless it is judged
		err = again.StartErr
	}

	switch {
	case ctx.Err() != nil:
		return finding{text: replayInterrupted, isDoubt: true}, nil
	case err != nil:
		return finding{text: fmt.Sprintf("A replay of this run failed: %v", err), isDoubt: true}, nil
	case again.Digest != record.Digest:
		return finding{text: ReplayDiffered, isDoubt: true}, s.check(ctx, again)
	}
	return finding{text: "A replay of this run was the same, byte for byte."}, nil
}

// conclude gives a kept run its final result.
func (s *Runner) conclude(ctx context.Context, r *experiment.Run) error {
	if err := s.recheck(ctx, r); err != nil {
		return err
	}
	return s.countCrossChecks(ctx, r)
}

// recheck writes the report of a kept run, which names its directory and has its notes.
func (s *Runner) recheck(ctx context.Context, r *experiment.Run) error {
	result, err := s.Check(ctx, r.Dir)

	// The first verdict stands if this one ran out of time, or the run was ended before its files were whole.
	if errors.Is(err, parallel.ErrCheckTimeout) || (err != nil && r.TimedOut()) {
		return nil
	}
	if err == nil && result.Checks.Status == r.Result.Checks.Status {
		r.SetResult(result)
	}
	return err
}

// A finding is a note that a review adds to a run.
type finding struct {
	text    string // empty if there is nothing to say
	isDoubt bool   // otherwise it is only a remark
}

func (f finding) addTo(r *experiment.Run) error {
	switch {
	case f.text == "":
		return nil
	case f.isDoubt:
		return r.AddDoubt(f.text)
	}
	return r.AddRemark(f.text)
}
