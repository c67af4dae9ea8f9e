package harness

import (
	"slices"
	"strings"

	"senkei/checker"
	"senkei/harness/expect"
	"senkei/internal/check/replicas"
	"senkei/internal/check/signature"
	"senkei/internal/harness/recovery"
	"senkei/internal/harness/runcheck"
)

// This file decides which notes of a result are warnings. The terminal, the reports, hunts and sweeps all take their
// warnings from the Result, so a rule here holds for all of them.

// storedRemarks are the remarks of the releases that did not yet mark them.
var storedRemarks = []string{
	"the run was stopped at the first violation, so what is recorded is only its beginning",
	"A replay of this run was the same, byte for byte.",
}

// sortNotes removes the notes that repeat another note or the verdict's reason, and sets r.Remarks. Those notes stay
// remarks that were before. t is the run's test.
func (r *Result) sortNotes(t Test) {
	remarks := slices.Concat(r.Remarks, t.Remarks, storedRemarks)
	for _, v := range r.Expectations {
		if v.Status == checker.Valid {
			remarks = append(remarks, v.Reason)
		}
	}
	for _, v := range r.Checks.Parts {
		if v.Kind == runcheck.PromptUnknowns {
			remarks = append(remarks, v.Reason)
		}
	}

	// If a node or the service stopped, the run stumbles over that many times. The verdict has said it once.
	if r.hasStopped() {
		for _, symptom := range t.Symptoms {
			remarks = append(remarks, splitStatements(symptom)...)
		}
		for _, note := range r.Notes {
			if t.isExit(note) {
				remarks = append(remarks, note)
			}
		}
	}

	notes := r.Notes
	r.Notes, r.Remarks = nil, nil
	for _, note := range notes {
		if slices.Contains(r.Notes, note) || r.reasonQuotes(note) {
			continue
		}
		r.Notes = append(r.Notes, note)
		if slices.Contains(remarks, note) {
			r.Remarks = append(r.Remarks, note)
		}
	}
}

// hasStopped reports whether a check found that a node, a replica or the whole service stopped.
func (r Result) hasStopped() bool {
	checks := signature.WithKinds(r.Checks, formerKinds) // an earlier release may have stored the result
	return r.NodeFailed() || slices.ContainsFunc(checks.Parts, func(v checker.Verdict) bool {
		return v.Status == checker.Invalid && isOutage(v.Kind)
	})
}

// isOutage reports whether a violation of the given kind means that the service, or a part of it, has stopped.
func isOutage(k checker.Kind) bool {
	return k == expect.NoService || k == recovery.ReadOnly || k == replicas.Stuck || recovery.IsGap(k)
}

// reasonQuotes reports whether the reason of a verdict that is not valid contains the whole note. A long reason does
// not count, because it is shown abridged.
func (r Result) reasonQuotes(note string) bool {
	if r.Checks.Status == checker.Valid || len(r.Checks.Reason) > reasonBytesMax {
		return false
	}
	normalize := func(text string) string {
		return strings.ToLower(strings.TrimSuffix(strings.Join(strings.Fields(text), " "), "."))
	}
	return strings.Contains(normalize(r.Checks.Reason), normalize(note))
}

// Warnings returns the Notes that are not among the Remarks.
func (r Result) Warnings() []string {
	return slices.DeleteFunc(slices.Clone(r.Notes), func(note string) bool { return slices.Contains(r.Remarks, note) })
}
