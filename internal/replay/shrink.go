package replay

import (
	"context"
	"fmt"
	"time"

	"senkei/internal/base/textfmt"
	"senkei/internal/replay/recording"
	"senkei/internal/shrink"
)

// ShrinkTime returns the default budget for shrinking r.
func ShrinkTime(r *recording.Recording) time.Duration {
	switch r.Kind {
	case recording.Live:
		return 30 * time.Minute
	case recording.Simulated:
		return 5 * time.Minute
	}
	return time.Minute
}

// CheckShrinkable returns a usage error if the recorded result shows that r cannot be shrunk. That saves a build.
func CheckShrinkable(r *recording.Recording) error {
	target := r.Target()
	if target.IsZero() && r.Kind == recording.Simulated {
		return nil // it may never have been judged, and its repetition will tell
	}
	return shrink.CheckTarget(r.Dir, target.Signature())
}

// Shrink looks for a smaller run within the budget, and keeps it. runsMax bounds the runs, unless it is 0.
func (s *Session) Shrink(ctx context.Context, budget time.Duration, runsMax int) (shrink.Result, error) {
	s.SetBudget(budget)
	o := shrink.Options{RunsMax: runsMax, Known: s.Recording.Known, Progress: s.options.Progress}

	if s.Recording.Kind == recording.Live {
		o.Progress(fmt.Sprintf("Shrinking %v, for at most %v; Ctrl-C ends that.", s.Recorded.Spec.Recorded(), budget.Round(time.Second)))
		result, err := shrink.Live(ctx, s.Loop, s.Recorded, s.violation, s.overhead(), o)
		if result.Best != nil {
			_ = result.Best.Dir.MarkLatest(s.options.ResultsDir) // the user is also shown the run's own path
		}
		return result, err
	}

	faults := textfmt.Count(len(shrink.AppliedFaults(s.Recorded.Dir)), "fault")
	o.Progress(fmt.Sprintf("Shrinking %s for at most %v; Ctrl-C ends that.", faults, budget.Round(time.Second)))
	result, err := shrink.Simulated(ctx, s.Loop, s.Recorded, o)
	if err != nil {
		return result, err
	}

	// The smaller run is new to the user. It is also all that an interrupted search has to show.
	s.Simulator.ReviewsKeptRuns = true
	return result, s.Simulator.Keep(context.WithoutCancel(ctx), result.Best)
}

// overhead returns how long the recorded run on real nodes took beyond its main phase, or 0 if that is not known.
func (s *Session) overhead() time.Duration {
	t := s.Recording.Test
	if t.Began.IsZero() || t.Ended.IsZero() {
		return 0
	}
	return max(0, t.Ended.Sub(t.Began)-time.Duration(s.Recorded.Spec.Test.Time))
}
