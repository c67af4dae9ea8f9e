package steps

import (
	"senkei/internal/base/textfmt"
	"senkei/node/raft"
	"senkei/node/replica"
)

// This file holds the design rules for a follower that receives entries or snapshot chunks from its leader.
// "Figure 2" and "Figure 13" refer to the Raft paper. A reply is "owed" from the moment the Checker predicts it
// until the server sends it.

const (
	// A follower appends, commits and replies as Figure 2 specifies. A refusal carries a hint that lets the leader skip
	// a whole term (paper §5.3). The follower replies even while its disk is slow, so that the leader knows that the
	// follower is alive.
	ruleFollowerReplies = "D43"
	// A follower accepts snapshot chunks in order, and always replies with the next chunk that it
	// needs. A transfer therefore resumes after a lost message or a restart (Figure 13).
	ruleSnapshotResumption = "D38"
)

// handleLeaderMessage checks the handling of an Append or a snapshot chunk.
func (ck *Checker) handleLeaderMessage(o *prediction, m *raft.Message) {
	if m.Term < o.term { // the higher term in the reply makes the old leader step down
		ck.expectMessage(ruleFollowerReplies, raft.Message{
			Type: raft.AppendReply, To: m.From, Term: o.term, Refused: true, Match: m.Index,
		})
		return
	}
	o.becomeFollower(m.Term)
	o.leader, o.resetsTimer = m.From, true
	if m.Type == raft.Append {
		ck.handleAppend(m)
	} else {
		ck.handleChunk(m)
	}
}

// handleAppend checks the log after an Append, and records the reply that the follower owes.
func (ck *Checker) handleAppend(m *raft.Message) {
	b := ck.before
	reply := raft.Message{Type: raft.AppendReply, To: m.From, Term: m.Term, Round: m.Round}
	last, commit := b.LastIndex, b.Commit
	if m.Index >= b.base.Index && !b.holds(m.Index, m.LogTerm) {
		reply.Refused, reply.Match = true, m.Index
		reply.Index, reply.LogTerm = b.lastPossibleMatch(m.Index, m.LogTerm)
	} else {
		ck.expectEarlyReply(reply)
		entries := m.Entries
		if b.IsThrottled {
			entries = nil
		}
		end := m.Index + uint64(len(entries))
		if len(entries) > 0 && end > b.base.Index && !b.holds(end, entries[len(entries)-1].Term) {
			last = end
		}
		reply.Match = max(end, b.base.Index)
		commit = max(commit, min(m.Commit, reply.Match))
	}
	ck.expectMessage(ruleFollowerReplies, reply)
	ck.checkLog(ruleFollowerReplies, last, commit)
}

// checkLog checks that the server's last log index and commit index after the step equal the given values. A
// mismatch is reported as a violation of the given rule.
func (ck *Checker) checkLog(rule string, last, commit uint64) {
	if a := ck.after; a.LastIndex != last || a.Commit != commit {
		ck.fail(rule, "has %s, %d of them committed, after %s; it should have %d and %d",
			textfmt.Count(int(a.LastIndex), "entry"), a.Commit, ck.describeInput(), last, commit)
	}
}

// expectEarlyReply records the extra reply that a follower owes if its disk is slow. The normal reply must
// wait for the disk, so the follower first sends a reply that acknowledges no entries and only shows that it
// is alive.
//
// The extra reply is owed if all of these hold:
//
//   - A write has been pending for at least a heartbeat interval.
//   - The write has not taken so long that the disk counts as hung (see diskTimeouts).
//   - The term that the reply carries is already on disk.
func (ck *Checker) expectEarlyReply(reply raft.Message) {
	waited := ck.diskWait()
	lags, hangs := ck.cfg.HeartbeatInterval, diskTimeouts*ck.cfg.ElectionTimeout
	if ck.disk.durable.Term == reply.Term && waited.most >= lags && waited.least <= hangs {
		ck.owed = append(ck.owed, owedMessage{
			Message: reply, rule: ruleFollowerReplies, optional: waited.least < lags || waited.most > hangs,
		})
	}
}

// handleChunk checks the handling of a snapshot chunk, and records the reply that the follower owes. The
// follower must stage the chunk if both of these hold, and must not stage it otherwise:
//
//   - The snapshot is ahead of the follower's commit index.
//   - The chunk is the next one in order.
//
// The follower may then also stage the following chunks, which it has received early.
func (ck *Checker) handleChunk(m *raft.Message) {
	b, meta := ck.before, m.Meta
	done := raft.Message{
		Type: raft.AppendReply, To: m.From, Term: m.Term, Round: m.Round, Match: max(b.Commit, meta.Index),
	}
	due := uint64(0)
	if s := ck.disk.staged; s.Meta.Index == meta.Index && s.Meta.Term == meta.Term {
		due = s.Next
	}
	takes := meta.Index > b.Commit && m.Chunk == due
	needed, isComplete := due, false
	for _, e := range ck.effects {
		if s, is := e.(replica.Stage); is && s.Number == needed {
			needed, isComplete = needed+1, s.Chunk.Last
		}
	}

	last, commit := b.LastIndex, b.Commit
	switch {
	case meta.Index <= b.Commit:
		ck.expectMessage(ruleSnapshotResumption, done)
	case isComplete:
		ck.expectMessage(ruleSnapshotResumption, done)
		commit = meta.Index
		if !b.holds(meta.Index, meta.Term) { // a log that matches the snapshot is kept (Figure 13, rule 6)
			last = meta.Index
		}
	default:
		next := raft.Message{Type: raft.SnapshotReply, To: m.From, Term: m.Term, Meta: meta, Chunk: needed}
		ck.expectMessage(ruleSnapshotResumption, next)
	}
	if stages := hasEffect[replica.Stage](ck.effects); stages && !takes {
		ck.fail(ruleSnapshotResumption, "took chunk %d of the snapshot of entry %d, although chunk %d was due",
			m.Chunk, meta.Index, due)
	} else if takes && !stages {
		ck.fail(ruleSnapshotResumption, "did not take chunk %d of the snapshot of entry %d, which was due",
			m.Chunk, meta.Index)
	}
	ck.checkLog(ruleSnapshotResumption, last, commit)
}

// hasEffect reports whether effects contains an effect of type T.
func hasEffect[T replica.Effect](effects []replica.Effect) bool {
	for _, e := range effects {
		if _, is := e.(T); is {
			return true
		}
	}
	return false
}
