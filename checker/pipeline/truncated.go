package pipeline

import (
	"senkei/checker"
	"senkei/checker/isolation"
)

// This file judges a violation in a compressed history that lacks its end. Such a history is never valid; see
// [parallel.Evidence.Missing].
//
// Linearizability and the isolation levels are safety properties: no later event undoes a violation. So a violation
// stands if the part that was read is a prefix of the history in time. It does not if the lost part may hold earlier
// events, such as the write that a read saw. Nor does it for a property that depends on how the history ends, as
// convergence does.

// unprovedViolation is the reason why a violation in a truncated history does not stand.
const unprovedViolation = "the part that was read has a violation, but the missing end of the compressed history " +
	"may explain it; check a whole copy"

// mayBeExplainedByLostEnd reports whether v, the verdict on property, is a violation that the lost end of a truncated
// file may explain even if it holds only later events. For earlier events, see [Input.DoubtAboutViolations].
func (p plan) mayBeExplainedByLostEnd(in *Input, property checker.Property, v checker.Verdict) bool {
	if v.Status != checker.Invalid || !in.Account.IsTruncated() {
		return false
	}

	keyed, isKeyed := property.(checker.Keyed)
	isLinearizability := isKeyed && keyed.Model() != "" && !IsEventual(p.Model)
	_, isLevel := isolation.LevelOf(property)
	isSafety := isLinearizability || isLevel
	return !isSafety
}

// doubtSatisfiedLevels turns the levels that a truncated history satisfies into Unknown. The violated ones stay.
func doubtSatisfiedLevels(r *isolation.Report, reason string) {
	r.Strongest = nil
	for i, answer := range r.Levels {
		if answer.Verdict == checker.Valid {
			r.Levels[i] = isolation.Answer{Level: answer.Level, Reason: reason}
		}
	}
}
