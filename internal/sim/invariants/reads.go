package invariants

import (
	"senkei/internal/sim/internal/rulebook"
	"senkei/node/raft"
	"senkei/node/replica"
)

// I24, confirmed reads: before a leader answers a linearizable read, it must confirm that it still leads. A
// majority of the voters must reply to a message that the leader sent after the read arrived (thesis §6.4,
// step 3). An unconfirmed read usually returns fresh data anyway, so the rule for fresh reads (I12) would
// seldom catch the bug.
//
// The rule applies if a leader receives and answers the read in the same term. Reads that followers forward
// are checked only by I12.
//
// Lease reads are exempt, because no new leader can be elected during a lease. The exemption ends when the
// leader sends TimeoutNow, which lets a successor be elected at once (thesis §6.4.1).
var confirmedReads = rulebook.ByID("I24")

// roundAck is the latest read round that a server has acknowledged in a term. A read round is a numbered exchange of
// messages by which a leader confirms that it still leads.
type roundAck struct{ term, round uint64 }

// recordRoundAck records the read round that an AppendReply acknowledges.
func (sv *server) recordRoundAck(m *raft.Message) {
	if n := len(sv.roundAcks); n > 0 && sv.roundAcks[n-1].term == m.Term {
		sv.roundAcks[n-1].round = max(sv.roundAcks[n-1].round, m.Round)
	} else {
		sv.roundAcks = append(sv.roundAcks, roundAck{m.Term, m.Round})
	}
}

// hasAckedAfter reports whether the server has acknowledged a read round with a higher number than round in
// the given term.
func (sv *server) hasAckedAfter(term, round uint64) bool {
	for i := len(sv.roundAcks) - 1; i >= 0; i-- {
		if sv.roundAcks[i].term == term {
			return sv.roundAcks[i].round > round
		}
	}
	return false
}

// checkConfirmed checks that a majority confirmed the leader before it answered a read.
func (ck *Checker) checkConfirmed(sv *server, q *openRequest) {
	byLease := q.request.Read.Consistency == replica.Lease && !q.sentTimeoutNow
	if q.request.Read.Consistency == replica.Stale || byLease {
		return
	}
	if q.ledTerm == 0 || sv.role != raft.Leader || sv.ledTerm != q.ledTerm { // the server did not stay leader
		return
	}
	// Look for a majority that has acknowledged this leader since the read arrived. The membership may have
	// changed while the read was waiting, and we do not know which configuration the leader used for its count.
	// So accept a majority of any configuration that it could have used, starting with those in its log.
	for i := len(sv.log.configs) - 1; i >= 0; i-- {
		if ck.isConfirmedBy(sv, sv.log.configs[i].configuration, q) {
			return
		}
	}
	// The configuration under which the leader confirmed this read may have been compacted out of its log since.
	// So also try the committed configurations, back to the one that was in effect when the read arrived.
	for i := len(ck.chain.configs) - 1; i >= 0; i-- {
		if ck.isConfirmedBy(sv, ck.chain.configs[i].configuration, q) {
			return
		}
		if ck.chain.configs[i].index <= q.configIndex {
			break
		}
	}
	ck.warn(confirmedReads, sv, "%s answered a read in term %d without an answer from a majority since the read arrived",
		sv.id, q.ledTerm)
}

// isConfirmedBy reports whether a majority of the voters in c has acknowledged a read round that began after the read
// arrived. The leader itself always counts as having acknowledged.
func (ck *Checker) isConfirmedBy(sv *server, c raft.Configuration, q *openRequest) bool {
	confirm, voters := 0, 0
	for _, s := range c.Servers {
		if s.Learner {
			continue
		}
		voters++
		other := ck.find(s.ID)
		if other == nil {
			continue
		}
		if other == sv || other.hasAckedAfter(q.ledTerm, q.round) {
			confirm++
		}
	}
	return confirm > voters/2
}
