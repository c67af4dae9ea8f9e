package campaignrunner

import (
	"context"
	"errors"
	"slices"
	"syscall"

	"senkei/internal/base/textfmt"
	"senkei/internal/campaign/matrix"
	"senkei/internal/run/tally"
)

// TallyMatrix returns the tally of the outcomes and the error that [matrix.Run] has returned. Unlike [matrix.Tally], it
// has a gap for the work that came to no verdict. The error is treated as by [tally.Tally.Abort].
func TallyMatrix(ctx context.Context, all []matrix.Outcome, failure error) (*tally.Tally, error) {
	t := matrix.Tally(all)
	if failure != nil && ctx.Err() != nil {
		t.AddGap("interrupted after %s. To continue, repeat the command.", textfmt.Count(len(all), "run"))
		failure = nil
	}
	failure = t.Abort(failure)

	// Combinations that this machine does not offer are no gap, as long as another one has run.
	if failed := FailedRuns(all); len(failed) > 0 {
		t.AddGap("Senkei could not carry out %s", textfmt.Count(len(failed), "run"))
	} else if len(all) > 0 && t.Total().Runs == 0 {
		t.AddGap("no combination is offered here")
	}
	return t, failure
}

// FailedRuns returns the outcomes of the runs that Senkei could not carry out.
func FailedRuns(all []matrix.Outcome) []matrix.Outcome {
	return slices.DeleteFunc(slices.Clone(all), func(o matrix.Outcome) bool { return o.Status != matrix.Failed })
}

// Obstacle is what kept a matrix that ran to its end from testing. It decides the exit code, even after a violation.
type Obstacle uint8

const (
	NoObstacle     Obstacle = iota
	DiskFull                // the first run that Senkei could not carry out had no space
	RunFailed               // it failed for another reason
	NothingOffered          // this machine offers none of the combinations
)

// ObstacleOf returns the obstacle of a matrix with the given outcomes.
func ObstacleOf(all []matrix.Outcome) Obstacle {
	err := RunError(all...)
	switch {
	case errors.Is(err, syscall.ENOSPC):
		return DiskFull
	case err != nil:
		return RunFailed
	case matrix.Worst(all) == matrix.NotOffered:
		return NothingOffered
	default:
		return NoObstacle
	}
}
