package election

import (
	"slices"
	"time"

	"senkei/history"
)

// This file tells a broken election from a correct store whose reported terms are not Raft's. Such a store may report a
// new leader before the new term, keep its term at a takeover, or have several groups with a leader each.

// IsProof reports whether the answers rule out all those designs. The two leaders must then have claimed the term
// themselves, in the same pollsMin polls.
func (s SharedTerm) IsProof(answers []Poll, pollsMin int) bool {
	return s.jointClaims(answers) >= pollsMin && !s.wasHandedOver(answers) && !s.hasSpareTerm(answers) && s.areOfOneGroup(answers)
}

// jointClaims counts the polls in which both leaders claimed the term.
func (s SharedTerm) jointClaims(answers []Poll) (polls int) {
	claims := map[time.Duration]int{}
	for _, o := range answers {
		if o.IsLeader && o.Term == s.First.Term && (o.Node == s.First.leader() || o.Node == s.Second.leader()) {
			claims[o.SentAt]++
			if claims[o.SentAt] == 2 {
				polls++
			}
		}
	}
	return polls
}

// wasHandedOver reports whether a node ever went from the first leader to the second, as in a correct takeover.
func (s SharedTerm) wasHandedOver(answers []Poll) bool {
	followsFirst := map[history.NodeID]bool{}
	for _, o := range answers {
		if o.leader() == "" {
			continue
		}
		if followsFirst[o.Node] && o.Follows == s.Second.leader() {
			return true
		}
		followsFirst[o.Node] = o.leader() == s.First.leader()
	}
	return false
}

// hasSpareTerm reports whether the leaders skipped the next term. The second leader may have won that one, and been
// deposed before it reported so.
func (s SharedTerm) hasSpareTerm(answers []Poll) bool {
	next := slices.IndexFunc(answers, func(o Poll) bool { return o.IsLeader && o.Term > s.First.Term })
	return next >= 0 && answers[next].Term > s.First.Term+1
}

// areOfOneGroup reports whether the two nodes ever agreed on a leader.
func (s SharedTerm) areOfOneGroup(answers []Poll) bool {
	latest := map[history.NodeID]history.NodeID{} // by node: the leader that it named last
	for _, o := range answers {
		latest[o.Node] = o.leader()
		if named := latest[s.First.leader()]; named != "" && named == latest[s.Second.leader()] {
			return true
		}
	}
	return false
}
