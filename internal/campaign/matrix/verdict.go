package matrix

import (
	"slices"

	"senkei/checker"
	"senkei/internal/run/tally"
)

// Worst returns the status that decides the matrix's exit code. From worst to best, the order is Failed, Violation,
// Unknown and Valid. The result is NotOffered only if every cell has that status. Up to a quarter of a combination's
// seeds may be [Outcome.Starved] without making it Unknown.
func Worst(all []Outcome) Status {
	if slices.ContainsFunc(all, func(o Outcome) bool { return o.Status == Failed }) {
		return Failed
	}
	t := Tally(all)
	switch status := t.Verdict().Status; {
	case t.Total().Runs == 0:
		return NotOffered
	case status == checker.Invalid:
		return Violation
	case status == checker.Valid:
		return Valid
	default:
		return Unknown
	}
}

// Tally adds up the runs that reached a verdict, with a series for each [Cell.Combination]. It serves the senkei
// command: other programs use [Worst].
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
	case o.Status == Unknown && o.Starved:
		return tally.Starved, true
	default:
		return tally.Undecided, o.Status == Unknown
	}
}
