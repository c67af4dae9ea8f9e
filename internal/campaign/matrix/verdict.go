package matrix

import (
	"context"
	"slices"

	"senkei/internal/base/textfmt"
	"senkei/internal/run/tally"
)

// Conclude returns the tally of a whole matrix, given the outcomes and the error that [Run] has returned. Unlike
// [Tally], it has a gap for the work that came to no verdict. The error is treated as by [tally.Tally.Abort].
func Conclude(ctx context.Context, all []Outcome, failure error) (*tally.Tally, error) {
	t := Tally(all)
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
func FailedRuns(all []Outcome) []Outcome {
	return slices.DeleteFunc(slices.Clone(all), func(o Outcome) bool { return o.Status != Failed })
}

// Tally adds up the runs that reached a verdict, with a series for each [Cell.Combination].
func Tally(all []Outcome) *tally.Tally {
	t := &tally.Tally{}
	for _, o := range all {
		if outcome, ok := o.verdict(); ok {
			t.Known = o.known
			t.AddRun(tally.Run{
				Series: o.Cell.Combination(), Outcome: outcome, Failures: o.Failures,
				Name: o.Cell.String(), Seed: o.Cell.Seed, Reason: o.Reason, Dir: o.Run,
			}, o.Notes...)
		}
	}
	return t
}

// verdict returns the run's contribution to a tally. It reports false if the run was not carried out.
func (o Outcome) verdict() (tally.Outcome, bool) {
	switch {
	case o.Status == Valid:
		return tally.Passed, true
	case o.Status == Violation:
		return tally.Violated, true
	case o.Status == Unknown && o.Inconclusive:
		return tally.Inconclusive, true
	default:
		return tally.Undecided, o.Status == Unknown
	}
}
