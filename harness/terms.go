package harness

import (
	"slices"

	"senkei/harness/cluster"
	"senkei/harness/expect"
	"senkei/history"
)

// leaderTracker finds the latest leader in a series of status polls.
//
// That is normally the leader of the highest term. But a store that keeps no terms on disk starts them again when its
// nodes restart. So a claim in a term that is no higher also counts, if a majority has moved to it. A stale leader never
// qualifies, because no node goes back to it.
type leaderTracker struct {
	leader    leaderClaim
	followers map[history.NodeID]bool // the nodes that have named the leader since it took over
	// successor is the claim to which a majority had moved in the previous poll. It must last for two, because some
	// stores, such as etcd, still report the old term just after an election.
	successor leaderClaim
	deposed   leaderClaim // the leader before the terms last started again, which may still be up
	offset    uint64      // the sum of the terms after which they started again
}

// leaderClaim is a node's claim to lead a term. The zero value is no claim.
type leaderClaim struct {
	node history.NodeID
	term uint64
}

func claimOf(s cluster.Status) leaderClaim { return leaderClaim{s.Node, s.Term} }

// add takes in one poll, which has an answer for each node, and reports whether it shows a new leader.
func (t *leaderTracker) add(poll []expect.Observation) (isNew bool) {
	before := t.leader
	var successor leaderClaim
	for _, o := range poll {
		switch claim := claimOf(o.Status); {
		case !o.Leads || o.Term == 0 || claim == before:
		case o.Term > t.leader.term && claim != t.deposed:
			t.leader = claim
		case t.hasMajorityMoved(poll, claim):
			successor = claim
		}
	}

	if isConfirmed := successor.node != "" && successor == t.successor; isConfirmed {
		t.offset += t.leader.term
		t.deposed, t.leader = t.leader, successor
	}
	t.successor = successor

	if t.leader != before {
		t.followers = map[history.NodeID]bool{}
	}
	for _, o := range poll {
		if o.Leader != "" && o.Leader == t.leader.node {
			t.followers[o.Node] = true
		}
	}
	return t.leader != before
}

// hasMajorityMoved reports whether most nodes follow the claim, and one of them has left the latest leader for it. Their
// number alone is not enough: nodes without a vote may have been cut off with a stale leader.
func (t *leaderTracker) hasMajorityMoved(poll []expect.Observation, to leaderClaim) bool {
	count, hasMoved := 0, false
	for _, o := range poll {
		if o.Leader == to.node && o.Term == to.term {
			count++
			hasMoved = hasMoved || t.followers[o.Node]
		}
	}
	return hasMoved && 2*count > len(poll)
}

// withRisingTerm returns an answer of the latest poll with its term counted on, as if the terms had never started again.
// The injector, the situations and the expectations can thus take the higher term for the later one.
func (t *leaderTracker) withRisingTerm(o expect.Observation) expect.Observation {
	isStale := claimOf(o.Status) == t.deposed && o.Term > t.leader.term
	if t.offset > 0 && o.Term > 0 && !isStale {
		o.Term, o.Counted = o.Term+t.offset, true
	}
	return o
}

// withRisingTerms applies [leaderTracker.withRisingTerm] to the stored polls of a run.
func withRisingTerms(stored []expect.Observation) []expect.Observation {
	var tracker leaderTracker
	all, first := slices.Clone(stored), 0
	for i, o := range stored {
		if endsPoll := i+1 == len(stored) || stored[i+1].Asked != o.Asked; endsPoll {
			tracker.add(stored[first : i+1])
			for ; first <= i; first++ {
				all[first] = tracker.withRisingTerm(stored[first])
			}
		}
	}
	return all
}
