package consistency

import (
	"cmp"
	"context"
	"fmt"

	"senkei/checker"
	"senkei/checker/specs"
	"senkei/checker/violation"
	"senkei/history"
)

// Sessions returns the property that every process gets the four session guarantees, whichever
// nodes it contacts (Terry et al., "Session guarantees for weakly consistent replicated data",
// 1994). It applies to register histories.
func Sessions() checker.Property { return sessions{} }

// brokenGuarantee is the kind of a violation of a session guarantee. The verdict's Property names the guarantee.
const brokenGuarantee checker.Kind = "broken-session-guarantee"

type sessions struct{}

func (sessions) Name() string { return "session guarantees" }

// Check checks each guarantee and merges the verdicts.
func (s sessions) Check(ctx context.Context, h history.History, lim checker.Limits) checker.Verdict {
	h, hadDeletes := deletesAsWrites(h)
	if !Applies(h) {
		return checker.Verdict{
			Property: s.Name(),
			Summary:  checker.SummaryUnknown,
			Reason:   "session guarantees are checked for reads, writes and compare-and-sets of registers only",
		}
	}
	lim.MemoryBytes = cmp.Or(lim.MemoryBytes, checker.DefaultMemoryBytes)
	o := newCausalOrder(ctx, newRecord(h.Ops, history.Initial{}), lim.MemoryBytes)
	causal := o.checkCausal(ctx) // causal consistency implies all four

	// A read of an empty key does not show whether it saw a delete. But linearizability implies causal consistency.
	if hadDeletes && causal.Status == checker.Unknown && specs.Register.Property.Check(ctx, h, lim).Status == checker.Valid {
		causal.Status = checker.Valid
	}

	var parts []checker.Verdict
	for _, v := range o.checkSessionGuarantees(ctx) {
		part := checker.Verdict{Property: v.Model, Status: v.Status, Reason: v.Reason}
		switch {
		case causal.Status == checker.Valid:
			part.Status, part.Reason = checker.Valid, ""
		case v.Status == checker.Invalid:
			part.Kind = brokenGuarantee
			part.Summary = fmt.Sprintf("the history does not have %s", v.Model)
			if len(v.Ops) > 0 {
				part.Evidence = violation.OfSessions(v.Reason, v.Ops, h.Faults)
			}
		case v.Status == checker.Unknown:
			part.Summary = checker.SummaryUnknown
		}
		parts = append(parts, part)
	}
	verdict := checker.Merge(s.Name(), parts...)
	if verdict.Status == checker.Valid {
		verdict.Summary = "the history has all session guarantees"
	}
	return verdict
}
