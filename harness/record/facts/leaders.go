package facts

import (
	"fmt"
	"slices"

	"senkei/checker/election"
	"senkei/checker/violation"
	"senkei/history"
)

// Poll is a node's answer to a request for its status.
type Poll election.Poll

// describeSharedTerm describes the first term with two leaders, or returns "". The second may show as late as a node's
// first answer after the failure.
func (f *Facts) describeSharedTerm(polls []Poll) string {
	answers := make([]election.Poll, len(polls))
	for i, o := range polls {
		answers[i] = election.Poll(o)
	}

	shared, found := election.FindSharedTerm(answers, 1)
	isTooLate := slices.ContainsFunc(polls, func(o Poll) bool {
		return o.Node == shared.Second.Node && o.SentAt < shared.Second.SentAt && !f.isInTime(o.SentAt)
	})
	if !found || isTooLate {
		return ""
	}
	return shared.String()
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
		if o.Node == op.Node && o.SentAt >= op.End {
			after = o
			break
		}
		switch {
		case o.ReceivedAt > op.End:
		case o.Node == op.Node:
			if !sameLeadership(before, o) {
				successor = Poll{}
			}
			before = o
		case o.IsLeader && !successor.IsLeader:
			if o.Term > before.Term || o.Term == 0 && !leads[o.Node] {
				successor = o
			}
		}
		leads[o.Node] = o.IsLeader
	}
	if !before.IsLeader || !successor.IsLeader {
		return ""
	}
	answered := fmt.Sprintf("answered the %s at %s", op.In.F.Noun(), Seconds(op.End))
	replaced := fmt.Sprintf("%s had become leader%s by %s.", successor.Node, inTerm(successor), Seconds(successor.ReceivedAt))
	if sameLeadership(before, after) {
		return fmt.Sprintf("%s still believed that it led%s when it %s. %s", op.Node, inTerm(before), answered, replaced)
	}
	hasRestarted := slices.ContainsFunc(r.Faults, func(s history.FaultInterval) bool {
		return s.End >= before.SentAt && s.Start < op.End && r.IsCrash(s.Kind) && violation.MayHit(s, op.Node)
	})
	if hasRestarted {
		return ""
	}
	return fmt.Sprintf("%s %s, and had last reported at %s that it led%s. %s",
		op.Node, answered, Seconds(before.ReceivedAt), inTerm(before), replaced)
}

func sameLeadership(a, b Poll) bool {
	return a.IsLeader && b.IsLeader && a.Term == b.Term
}

func inTerm(o Poll) string {
	if o.Term == 0 {
		return ""
	}
	return fmt.Sprintf(" in term %d", o.Term)
}
