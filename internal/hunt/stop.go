package hunt

import (
	"slices"

	"senkei/checker"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/tally"
)

// This file ends a hunt before its budget does, for another reason than a violation.

// isOver reports whether no further run may begin.
func (h *Hunt) isOver() bool { return h.phase == found || h.stopReason != "" }

// stop ends the hunt, unless it is over already. The reason is a clause.
func (h *Hunt) stop(reason string) {
	if !h.isOver() {
		h.stopReason = reason
	}
}

// noteAnswers warns if the description's rules did not fit the answers of a run with the verdict v. It stops the hunt if
// that left the run undecided, because the hunt can then no longer be valid.
//
// A user who keeps going wants all symptoms, and the answers may be rare ones. So such a hunt stops only if the rules have
// not fitted any run yet.
func (h *Hunt) noteAnswers(v checker.Verdict) {
	i := slices.IndexFunc(v.Parts, func(part checker.Verdict) bool { return part.Kind == checker.NotUnderstood })
	if i < 0 {
		h.hasUnderstood = true
		return
	}

	// The reason proposes the missing rule. A violation in any run would keep it out of the verdict.
	h.tally.AddWarning(tally.Warning{Topic: "rules for answers", Text: textfmt.Sentence(v.Parts[i].Reason), Runs: 1})

	mayGoOn := h.KeepGoing && h.hasUnderstood
	if tally.IsMisunderstood(v) && !mayGoOn {
		h.stop("the description's rules do not fit the store's answers")
	}
}
