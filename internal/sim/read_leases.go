package sim

import (
	"fmt"
	"time"

	"senkei/internal/base/textfmt"
	"senkei/internal/sim/internal/rulebook"
	"senkei/node/raft"
	"senkei/node/replica"
)

// This file checks the argument for read leases in §6.4.1 of the thesis:
//
//  1. A server that has accepted a heartbeat neither times out nor votes for an election timeout, by its own clock.
//  2. So no other leader is elected while the lease lasts.
//
// The only exception is a leadership transfer, before which the leader gives up its lease. The second statement fails
// only if several rare events coincide, so the first is checked too.
//
// The checks deliberately know nothing of the node's timers. A model of those would share their mistakes.

var readLeaseRuleKey = rulebook.ByID("I25").Key()

// leaseGrant records the latest heartbeat that a server accepted. It outlasts a restart, as the leader's lease does.
type leaseGrant struct {
	leader raft.ID // None if no lease can rely on the server
	term   uint64
	at     time.Duration // on the server's clock
}

// checkReadLease checks the step that the server has just taken. "now" is its clock reading, and "before" holds its
// term and vote before the step.
func (r *referenceIncarnation) checkReadLease(now time.Duration, inputs []input, before raft.HardState) {
	w, s := r.program.w, r.server
	timeout, grant := w.opts.Replica.ElectionTimeout, &s.leaseGrant

	elapsed := now - grant.at
	clockWentBack := elapsed < 0 // leases promise nothing on such a clock
	if elapsed >= timeout || clockWentBack || announcesTransfer(inputs, grant.term) {
		*grant = leaseGrant{}
	}

	// A late vote in the leader's own term is harmless, because that election is decided.
	voted := r.view.Vote != raft.None && before != raft.HardState{Term: s.status.Term, Vote: r.view.Vote}
	challenges := (voted && s.status.Term > grant.term) || asksForPreVotes(r.effects)
	if grant.leader != raft.None && challenges {
		w.warn(readLeaseRuleKey, s.id, fmt.Sprintf(
			"%s took part in an election %s after a heartbeat of %s, whose lease relies on a wait of %s",
			s.id, textfmt.Duration(elapsed), grant.leader, textfmt.Duration(timeout)))
	}

	for i := range inputs {
		if m := inputs[i].message; m != nil && m.Type == raft.Append && m.Term == s.status.Term {
			*grant = leaseGrant{leader: m.From, term: m.Term, at: now}
		}
	}

	if s.status.Role == raft.Leader {
		r.program.latestLedTerm = max(r.program.latestLedTerm, s.status.Term)
	}
	if s.status.Lease && s.status.Term < r.program.latestLedTerm {
		w.warn(readLeaseRuleKey, s.id, fmt.Sprintf("%s holds a lease in term %d, although term %d has elected a leader",
			s.id, s.status.Term, r.program.latestLedTerm))
	}
}

// announcesTransfer reports whether an input shows that the leader of the given term, or a later one, hands over.
func announcesTransfer(inputs []input, term uint64) bool {
	for i := range inputs {
		switch m := inputs[i].message; {
		case m == nil:
		case m.Type == raft.TimeoutNow && m.Term >= term, m.Transfer && m.Term > term:
			return true
		}
	}
	return false
}

func asksForPreVotes(effects []replica.Effect) bool {
	for _, e := range effects {
		if send, is := e.(replica.Send); is && send.Message != nil && send.Message.Type == raft.PreVote {
			return true
		}
	}
	return false
}
