package tally

import (
	"fmt"
	"slices"

	"senkei/checker"
	"senkei/internal/base/textfmt"
)

// Outcome is a run's contribution to the verdict on many runs.
type Outcome uint8

const (
	// Undecided means that the run may hide a violation, for example because a node exited. No other run makes up
	// for it.
	Undecided Outcome = iota
	// Inconclusive means that the run showed nothing wrong, but proves nothing: too little succeeded in it, or its faults
	// had no effect.
	Inconclusive
	Passed
	Violated
	// Known means that the run failed, but only in ways that the user has listed.
	Known
)

func (o Outcome) String() string {
	return [...]string{"unknown", "too little evidence", "passed", "violation", "known"}[o]
}

// MarshalText encodes o as its String.
func (o Outcome) MarshalText() ([]byte, error) { return []byte(o.String()), nil }

// UnmarshalText is the inverse of MarshalText.
func (o *Outcome) UnmarshalText(text []byte) error {
	for *o = range Known + 1 {
		if o.String() == string(text) {
			return nil
		}
	}
	return fmt.Errorf("%q is not the outcome of a run", text)
}

// counts returns the counts of n runs with the outcome o.
func (o Outcome) counts(n int) Counts {
	c := Counts{Runs: n}
	switch o {
	case Violated:
		c.Violated = n
	case Undecided:
		c.Undecided = n
	case Inconclusive:
		c.Inconclusive = n
	case Known:
		c.Known = n
	}
	return c
}

// OutcomeOf classifies the verdict of one run.
func OutcomeOf(v checker.Verdict) Outcome {
	switch v.Status {
	case checker.Valid:
		return Passed
	case checker.Invalid:
		return Violated
	}
	if isDoubt(v) || slices.ContainsFunc(v.Parts, isDoubt) {
		return Undecided
	}
	return Inconclusive
}

// isDoubt reports whether a check is unknown for another reason than a lack of evidence. Only the harmless kinds
// are listed, so that a new check is never excused by accident.
func isDoubt(v checker.Verdict) bool {
	return v.Status == checker.Unknown && v.Kind != checker.InsufficientCoverage && v.Kind != checker.Interrupted
}

// ViolatedProperty returns the name of the first property that v finds violated, or "" if there is none.
func ViolatedProperty(v checker.Verdict) string {
	if v.Status != checker.Invalid {
		return ""
	}
	for _, part := range v.Parts {
		if part.Status == checker.Invalid {
			return part.Property
		}
	}
	return v.Property
}

// reasonRunesMax bounds the explanation that [Reason] quotes.
const reasonRunesMax = 600

// Reason says in one line why a run is not valid. It returns "" if it is. A doubt comes before a lack of evidence,
// which is often only its consequence.
func Reason(v checker.Verdict) string {
	switch v.Status {
	case checker.Valid:
		return ""
	case checker.Invalid:
		if because := v.Because(); len(because) > 0 {
			return v.Summary + ": " + textfmt.Abridge(because[0], reasonRunesMax)
		}
		return v.Summary
	}
	if i := slices.IndexFunc(v.Parts, isDoubt); i >= 0 {
		v = v.Parts[i]
	}
	return textfmt.Abridge(v.Reason, reasonRunesMax)
}

// Notes returns the notes with which to add a run that has the verdict v: its own, and the reason if it was inconclusive. Such a
// run may get no other mention.
func Notes(v checker.Verdict, own []string) []string {
	if OutcomeOf(v) != Inconclusive {
		return own
	}
	return append(slices.Clip(own), textfmt.Sentence(Reason(v)))
}

// IsMisunderstood reports whether a run is unknown because the description does not name one of the store's answers.
// Further runs would show only the same.
func IsMisunderstood(v checker.Verdict) bool {
	return v.Status == checker.Unknown && slices.ContainsFunc(v.Parts, func(part checker.Verdict) bool {
		return part.Status == checker.Unknown && part.Kind == checker.NotUnderstood
	})
}
