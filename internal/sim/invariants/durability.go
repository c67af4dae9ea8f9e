package invariants

import (
	"senkei/internal/sim/internal/rulebook"
	"senkei/node/raft"
	"senkei/node/replica"
)

// This file checks the two rules about stable storage. Each message that a server sends is a promise about its term,
// vote or log, and the server must keep that promise across restarts.

// I6, monotone term, one vote: the term in a server's messages never decreases. A server votes for at most
// one server per term, which may be itself. Both statements hold across restarts (paper §5.1, §5.2 and Figure
// 2, RequestVote).
//
// Pre-vote requests and granted pre-votes are exempt. They carry a future term, and promise nothing (thesis
// §9.6).
var monotoneTermOneVote = rulebook.ByID("I6")

// durableBeforeSent is rule I8: a server sends a message only after the state that the message reveals is
// durable. That state must then survive a crash (paper Figure 2, "updated on stable storage before responding
// to RPCs"; thesis §3.8). The state consists of:
//
//   - the term;
//   - the vote, including a candidate's or a leader's vote for itself;
//   - for an AppendReply, the entries up to Message.Match. The server must keep these entries unchanged for the
//     rest of the term.
var durableBeforeSent = rulebook.ByID("I8")

// The type promises records what a server has committed itself to by sending messages: its term, its vote,
// and the entries that it has acknowledged.
type promises struct {
	term           uint64 // the highest term sent
	votedIn        uint64 // the latest term that it voted in
	vote           raft.ID
	durable        uint64 // the highest term that its disk was seen to hold
	acked          uint64 // the highest Match sent in term ackedIn
	ackedIn        uint64 // the latest term that it acknowledged entries in
	ackedEntryTerm uint64 // the term of the entry at index acked, or of the log's base if it was compacted
}

// checkMessage checks that a message agrees with the sender's earlier messages and with the state on its disk.
// currentTerm is the sender's term now. It may be later than m.Term, because a message can be held back until a
// disk write completes.
func (ck *Checker) checkMessage(sv *server, m *raft.Message, currentTerm uint64) {
	ck.recordCampaignMessage(sv, m)
	grantsPreVote := m.Type == raft.PreVoteReply && !m.Refused
	if m.Type == raft.PreVote || grantsPreVote {
		return
	}
	if m.Term < sv.promised.term {
		ck.fail(monotoneTermOneVote, sv, "%s sent a message (%s) in term %d after it had sent messages in term %d",
			sv.id, m.Type, m.Term, sv.promised.term)
	}
	sv.promised.term = m.Term
	switch m.Type {
	case raft.Append, raft.Snapshot, raft.TimeoutNow:
		sv.round = max(sv.round, m.Round)
		if m.Term != sv.ledTerm {
			ck.recordLeader(sv, m.Term, sv.log.last(), sv.log.lastTerm())
		}
		ck.checkImpliedVote(sv, m, sv.id)
	case raft.Vote:
		ck.checkImpliedVote(sv, m, sv.id)
	case raft.VoteReply:
		if !m.Refused {
			ck.checkImpliedVote(sv, m, m.To)
		}
	case raft.AppendReply:
		sv.recordRoundAck(m)
		// Check the acknowledged entries only if the server is still in the term of its reply. In a later term,
		// a new leader may have replaced them. That is harmless, because the new leader ignores replies from
		// old terms.
		if !m.Refused && m.Term == currentTerm {
			ck.checkAck(sv, m)
		}
	}
	if m.Term <= sv.promised.durable {
		return
	}
	if hard := sv.disk.DurableHard(); hard.Term < m.Term {
		ck.fail(durableBeforeSent, sv, "%s sent a message (%s) in term %d before that term was synced to disk",
			sv.id, m.Type, m.Term)
	}
	sv.promised.durable = m.Term
}

// Some messages reveal a vote. A granted VoteReply shows that the sender voted for the receiver. A vote
// request or a leader's message shows that the sender voted for itself.
//
// checkImpliedVote checks that the vote revealed by m is durable, and is the sender's only vote in m.Term.
func (ck *Checker) checkImpliedVote(sv *server, m *raft.Message, vote raft.ID) {
	p := &sv.promised
	if p.votedIn == m.Term {
		if p.vote != vote {
			ck.fail(monotoneTermOneVote, sv, "%s voted twice in term %d, for %s and then for %s",
				sv.id, m.Term, p.vote, vote)
		}
		return
	}
	p.votedIn, p.vote = m.Term, vote
	ck.ballots = append(ck.ballots, ballot{m.Term, sv.id, vote})
	hard := sv.disk.DurableHard()
	otherVote := hard.Term == m.Term && hard.Vote != vote
	if hard.Term < m.Term || otherVote {
		if m.Type != raft.Vote && m.Type != raft.VoteReply {
			ck.fail(durableBeforeSent, sv, "%s led term %d before its vote for itself was synced to disk", sv.id, m.Term)
		}
		ck.fail(durableBeforeSent, sv, "%s sent its term %d vote for %s before it was synced to disk", sv.id, m.Term, vote)
	}
}

// checkAck checks that the entries acknowledged by an AppendReply are durable.
func (ck *Checker) checkAck(sv *server, m *raft.Message) {
	p, match := &sv.promised, m.Match
	alreadyChecked := m.Term == p.ackedIn && match <= p.acked
	if match == 0 || alreadyChecked {
		return
	}
	if match > sv.log.last() {
		ck.fail(durableBeforeSent, sv, "%s acknowledged entry %d, but its log ended at entry %d",
			sv.id, match, sv.log.last())
	}
	want, held := sv.log.term(match)
	term, durable := sv.disk.DurableTerm(match)
	if !durable && match < sv.disk.DurableBase() {
		// A compaction or a snapshot has removed the acknowledged entry from the log. The entry still counts
		// as durable, because its effect is part of the stored state.
		term, durable = sv.disk.DurableTerm(sv.disk.DurableBase())
		held = false
	}
	switch {
	case !durable:
		ck.fail(durableBeforeSent, sv, "%s acknowledged entry %d in term %d before it was synced to disk",
			sv.id, match, m.Term)
	case held && term != want:
		ck.fail(durableBeforeSent, sv, "%s acknowledged entry %d of term %d while its disk still had one of term %d",
			sv.id, match, want, term)
	}
	p.ackedIn = m.Term
	p.acked = match
	p.ackedEntryTerm = term
}

// checkWithdrawal reports a violation if a server has dropped an entry that it acknowledged in the same term.
func (ck *Checker) checkWithdrawal(sv *server, term uint64) {
	if p := &sv.promised; sv.truncatedAt <= p.acked && p.ackedIn == term {
		ck.fail(durableBeforeSent, sv,
			"%s dropped entry %d after it had acknowledged entries up to %d in the same term %d",
			sv.id, sv.truncatedAt, p.acked, term)
	}
}

// checkRecovered checks that the state recovered after a crash honours the server's earlier messages.
func (ck *Checker) checkRecovered(sv *server, found *replica.Disk) {
	p, hard := &sv.promised, found.Hard
	last := found.Base.Index + uint64(len(found.Entries))
	switch {
	case hard.Term < p.term:
		ck.fail(durableBeforeSent, sv, "%s restarted in term %d after it had sent messages in term %d",
			sv.id, hard.Term, p.term)
	case hard.Term == p.votedIn && hard.Vote != p.vote:
		ck.fail(durableBeforeSent, sv, "%s lost its term %d vote for %s in a restart", sv.id, hard.Term, p.vote)
	case hard.Term != p.ackedIn || p.acked <= found.Base.Index:
	case p.acked > last:
		ck.fail(durableBeforeSent, sv, "%s restarted with a log that ends at entry %d after it had acknowledged "+
			"entries up to %d in the same term %d", sv.id, last, p.acked, hard.Term)
	case found.Entries[p.acked-found.Base.Index-1].Term != p.ackedEntryTerm:
		ck.fail(durableBeforeSent, sv, "%s lost entry %d of term %d in a restart after acknowledging it in term %d",
			sv.id, p.acked, p.ackedEntryTerm, hard.Term)
	}
}
