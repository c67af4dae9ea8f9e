package polling

import (
	"slices"

	"senkei/history"
)

// LeaderTracker finds the latest leader in a series of status polls.
//
// That is normally the leader of the highest term. But a store that keeps no terms on disk starts them again when its
// nodes restart. So a claim in a term that is no higher also counts, if a majority has moved to it. A stale leader never
// qualifies, because no node goes back to it.
//
// The tracker then adds an offset to all later terms, so that they still rise. Say n1 leads term 5 and is cut off, while
// n2 and n3 restart and elect n2 in term 1. That counts as term 6. The claim of n1 is older, and stays at 5.
type LeaderTracker struct {
	leader leaderClaim
	// successor is the claim to which a majority had moved in the previous poll. It must last for two, because some
	// stores, such as etcd, still report the old term just after an election.
	successor leaderClaim
	offset    uint64 // the sum of the terms after which they started again
	nodes     map[history.NodeID]trackedNode
}

// leaderClaim is a node's claim to lead a term. The zero value is no claim.
type leaderClaim struct {
	node   history.NodeID
	term   uint64
	offset uint64 // the tracker's, when the claim was first seen
}

func (c leaderClaim) risingTerm() uint64 { return c.term + c.offset }

// trackedNode is the [LeaderTracker]'s memory of one node.
type trackedNode struct {
	claim            leaderClaim // in its latest answer
	followed         leaderClaim // the last of the tracker's leaders that it has named
	mayHaveRestarted bool        // since then, it was silent or had a lower term
}

// Add takes in one poll, which has an answer for each node, and reports whether it shows a new leader.
func (t *LeaderTracker) Add(poll []Observation) (isNew bool) {
	before, candidate := t.leader, t.successor
	t.successor = leaderClaim{}

	for _, o := range poll {
		claim := t.claimOf(o)
		if claim.term == 0 || claim == t.leader {
			continue
		}
		if claim.risingTerm() > t.leader.risingTerm() {
			t.leader = claim
			continue
		}

		hasMoved, haveTermsRestarted := t.findMove(poll, claim)
		switch {
		case !hasMoved:
		case claim != candidate:
			t.successor = claim
		case haveTermsRestarted:
			t.offset = t.leader.risingTerm()
			t.leader = leaderClaim{claim.node, claim.term, t.offset}
		default:
			t.leader = claim
		}
	}

	t.remember(poll)
	return t.leader != before
}

// Leader returns the latest leader, and the term that it has claimed. Both are zero if none was seen.
func (t *LeaderTracker) Leader() (node history.NodeID, term uint64) {
	return t.leader.node, t.leader.term
}

// claimOf returns the claim that an answer makes, if any.
func (t *LeaderTracker) claimOf(o Observation) leaderClaim {
	switch earlier := t.nodes[o.Node].claim; {
	case !o.IsLeader:
		return leaderClaim{}
	case o.Node == t.leader.node && o.Term == t.leader.term:
		return t.leader
	case o.Term == earlier.term:
		return earlier
	default:
		return leaderClaim{o.Node, o.Term, t.offset}
	}
}

// findMove reports whether the nodes have left the latest leader for a claim whose term is no higher, and whether that is
// because their terms have started again.
func (t *LeaderTracker) findMove(poll []Observation, to leaderClaim) (hasMoved, haveTermsRestarted bool) {
	followers, restarted, hasLeftLeader := 0, 0, false
	for _, o := range poll {
		if o.Leader != to.node || o.Term != to.term {
			continue
		}
		followers++

		n := t.nodes[o.Node]
		hasLeftLeader = hasLeftLeader || n.followed == t.leader
		if n.mayHaveRestarted || to.risingTerm() < t.leader.risingTerm() {
			restarted++
		}
	}

	// A majority alone is not enough: nodes without a vote may have been cut off with a stale leader.
	if hasLeftLeader && 2*restarted > len(poll) {
		return true, true
	}

	// Without a sign of a restart, the term may only lag, or have two leaders.
	return followers == len(poll), false
}

// remember updates t.nodes with a poll.
func (t *LeaderTracker) remember(poll []Observation) {
	if t.nodes == nil {
		t.nodes = map[history.NodeID]trackedNode{}
	}

	for _, o := range poll {
		n := t.nodes[o.Node]
		if !o.Unresponsive {
			n.claim = t.claimOf(o)
		}

		switch {
		case o.Leader != "" && o.Leader == t.leader.node:
			n.followed, n.mayHaveRestarted = t.leader, false
		case o.Unresponsive || o.Term < t.leader.term:
			n.mayHaveRestarted = true
		}
		t.nodes[o.Node] = n
	}
}

// WithRisingTerm returns an answer of the latest poll with its term counted on, as if the terms had never started again.
// The injector, the situations and the expectations can thus take the higher term for the later one.
func (t *LeaderTracker) WithRisingTerm(o Observation) Observation {
	offset := t.offset
	if o.IsLeader {
		offset = t.claimOf(o).offset
	}
	if offset > 0 && o.Term > 0 {
		o.Term, o.Counted = o.Term+offset, true
	}
	return o
}

// WithRisingTerms applies [LeaderTracker.WithRisingTerm] to the stored polls of a run.
func WithRisingTerms(stored []Observation) []Observation {
	var tracker LeaderTracker
	all, first := slices.Clone(stored), 0
	for i, o := range stored {
		if endsPoll := i+1 == len(stored) || stored[i+1].SentAt != o.SentAt; endsPoll {
			tracker.Add(stored[first : i+1])
			for ; first <= i; first++ {
				all[first] = tracker.WithRisingTerm(stored[first])
			}
		}
	}

	// The tracker accepts a claim only after some polls. With hindsight, the claim has its final term from the start.
	next := map[history.NodeID]int{} // by node: the index of its following answer
	for i, o := range slices.Backward(stored) {
		j, hasNext := next[o.Node]
		isSameClaim := o.IsLeader && stored[j].IsLeader && o.Term == stored[j].Term
		if hasNext && isSameClaim {
			all[i].Term, all[i].Counted = all[j].Term, all[j].Counted
		}
		next[o.Node] = i
	}
	return all
}
