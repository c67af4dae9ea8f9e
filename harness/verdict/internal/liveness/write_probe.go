package liveness

import (
	"fmt"

	"senkei/checker"
	"senkei/harness/record/recovery"
	"senkei/internal/base/textfmt"
)

// LacksWrites reports whether no write succeeded before the final reads, or none after them.
func LacksWrites(r recovery.Record) bool {
	return r.Writes != nil && (!r.Writes.Succeeded || r.Writes.LastWrite <= 0)
}

// CheckWrites returns the verdict on a run that [LacksWrites], which is never Valid.
func CheckWrites(r recovery.Record, evidence Evidence) checker.Verdict {
	p := r.Writes
	switch {
	case r.Unreliable && p.LastWrite > 0:
		return hardlyServed("No write succeeded")
	case p.Succeeded:
		return checker.Verdict{
			Kind: checker.InsufficientCoverage, Summary: checker.SummaryUnknown,
			Reason: "no write succeeded before the final reads", Remedy: checker.MoreService,
		}
	case p.LastWrite == 0:
		return checker.Verdict{
			Kind: recovery.ReadOnly, Summary: checker.SummaryUnknown,
			Reason: "no write succeeded in the whole run; the clients may be sending wrong requests. " + p.Cause,
		}
	}

	reason := fmt.Sprintf("The last write succeeded at %.1f s. The store answered the final reads, but none of the %s "+
		"that followed succeeded, until %.1f s. %s", p.LastWrite.Seconds(), textfmt.Count(p.Failures, "write"),
		p.Until.Seconds(), textfmt.Sentence(p.Cause))
	doubt := evidence.Exemption(Failure{Demand: AnyWrite, Attempts: p.Failures, IsUnclear: p.Unclear})
	return accuse(recovery.ReadOnly, "the store never accepted another write", reason, doubt)
}
