package facts

import (
	"fmt"
	"slices"
	"time"

	"senkei/history"
	"senkei/internal/check/violation"
)

// Poll is a node's answer to a request for its status.
type Poll struct {
	Node        history.NodeID
	Asked, Told time.Duration
	Leads       bool
	Term        uint64 // 0 if the store reports none
}

// describeSharedTerm describes the first term that two nodes claimed to lead, or returns "". The polls may see the
// second only after the failure.
func (f *Facts) describeSharedTerm(polls []Poll) string {
	leaders := map[uint64]Poll{}
	isLate := map[history.NodeID]bool{} // the node has answered since the failure
	for i, o := range polls {
		if isLate[o.Node] {
			continue
		}
		isLate[o.Node] = !f.isInTime(o.Asked)
		if !o.Leads || o.Term == 0 {
			continue
		}
		switch first, isTaken := leaders[o.Term]; {
		case !isTaken:
			leaders[o.Term] = o
		case first.Node != o.Node && !mayHaveStaleTerm(o, polls[i+1:]):
			return fmt.Sprintf("Two nodes reported that they led term %d: %s at %s, and %s at %s.",
				o.Term, first.Node, Seconds(first.Told), o.Node, Seconds(o.Told))
		}
	}
	return ""
}

// mayHaveStaleTerm reports whether a leader's next answer is that it leads a higher term. Some stores, such as etcd,
// report the term of the last applied entry, which lags just after an election.
func mayHaveStaleTerm(o Poll, later []Poll) bool {
	next := slices.IndexFunc(later, func(p Poll) bool { return p.Node == o.Node })
	return next >= 0 && later[next].Leads && later[next].Term > o.Term
}

// describeDeposed returns a sentence if op was answered by a leader that had a successor, and "" otherwise.
func (r Run) describeDeposed(op *history.Op) string {
	if op == nil || op.Outcome != history.OK {
		return ""
	}
	// The node's answers around the end of op, and the first sight of a later leader before it.
	var before, after, successor Poll
	leads := map[history.NodeID]bool{}
	for _, o := range r.Polls {
		if o.Node == op.Node && o.Asked >= op.End {
			after = o
			break
		}
		switch {
		case o.Told > op.End:
		case o.Node == op.Node:
			if !sameLeadership(before, o) {
				successor = Poll{}
			}
			before = o
		case o.Leads && !successor.Leads:
			if o.Term > before.Term || o.Term == 0 && !leads[o.Node] {
				successor = o
			}
		}
		leads[o.Node] = o.Leads
	}
	if !before.Leads || !successor.Leads {
		return ""
	}
	answered := fmt.Sprintf("answered the %s at %s", op.In.F.Noun(), Seconds(op.End))
	replaced := fmt.Sprintf("%s had become leader%s by %s.", successor.Node, inTerm(successor), Seconds(successor.Told))
	if sameLeadership(before, after) {
		return fmt.Sprintf("%s still believed that it led%s when it %s. %s", op.Node, inTerm(before), answered, replaced)
	}
	hasRestarted := slices.ContainsFunc(r.Faults, func(s history.Span) bool {
		return s.End >= before.Asked && s.Start < op.End && r.IsCrash(s.Kind) && violation.MayHit(s, op.Node)
	})
	if hasRestarted {
		return ""
	}
	return fmt.Sprintf("%s %s, and had last reported at %s that it led%s. %s",
		op.Node, answered, Seconds(before.Told), inTerm(before), replaced)
}

func sameLeadership(a, b Poll) bool {
	return a.Leads && b.Leads && a.Term == b.Term
}

func inTerm(o Poll) string {
	if o.Term == 0 {
		return ""
	}
	return fmt.Sprintf(" in term %d", o.Term)
}
