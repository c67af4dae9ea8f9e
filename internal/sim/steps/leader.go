package steps

import (
	"slices"
	"time"

	"senkei/internal/base/textfmt"
	"senkei/node/raft"
	"senkei/node/replica"
)

// This file holds the design rules for a leader: when it steps down, commits, promotes learners and transfers
// its leadership. The Checker keeps its own model of the leader in the leadership struct.
//
// The Checker cannot see the order of events within a step. If the leader's state depends on that order, the
// Checker discards the model, and skips the checks that need it for the rest of the term.

const (
	// Once per election timeout a leader checks that it has heard from a majority, and steps down if
	// it has not (thesis §6.2).
	ruleQuorumCheck = "D16"
	// A leader steps down when it has waited four election timeouts for its disk to finish a write.
	ruleStalledDisk = "D17"
	// A leader promotes a learner once the learner is fast enough: it must have needed at most one election
	// timeout to catch up with the leader's log (thesis §4.2.1).
	ruleLearnerPromotion = "D27"
	// A removed leader steps down as soon as its removal is committed, and not before (thesis §4.2.2).
	ruleStepDownAfterRemoval = "D30"
	// If a request to transfer the leadership names no target, the leader chooses one. Among the voters that it
	// has heard from recently, it picks the voter with the longest log.
	ruleSuccessor = "D36"
	// A leader steps down for only four reasons: it has lost its majority, its disk has stalled, its removal
	// is committed, or it has seen a higher term.
	ruleStepDownReasons = "D46"
	// A leader commits an entry of its term as soon as a majority has it on disk.
	ruleCommitSchedule = "D47"
	// In a transfer, a leader sends TimeoutNow once, as soon as the target has the leader's whole log. The target
	// campaigns at once. The leader abandons the transfer after an election timeout (thesis §3.10).
	ruleTransfer = "D48"
)

// leadership is the Checker's model of a leader's state. It lasts for one term.
type leadership struct {
	peers                          []*peer       // by ascending ID
	nextHeartbeat, nextQuorumCheck time.Duration // next heartbeat and next quorum check, on Raft's clock
	transferDeadline               time.Duration // deadline of the transfer, on Raft's clock
	transferSent                   bool          // TimeoutNow was sent for this transfer
	snapshot                       uint64        // the index of the snapshot that is being sent, or 0
	readRounds

	// The following fields describe only the current step, and are reset for each step.
	heartbeatDue     bool   // a heartbeat became due
	mayCommit        bool   // an acknowledgement arrived or a write completed
	needsStatusCheck bool   // a stale reply, refusal or quorum check occurred; enables the costly checkPeerStatus
	delivered        uint64 // number of snapshots that followers have fully acknowledged
}

// checkLeader checks a server that is the leader before or after the step.
func (ck *Checker) checkLeader() {
	b, a := ck.before, ck.after
	stayed := b.Role == raft.Leader && a.Role == raft.Leader && a.Term == b.Term
	if !stayed {
		if ck.lead != nil && ck.ticked && !ck.batched {
			ck.checkStepDown()
		}
		ck.lead = nil
		if a.Role == raft.Leader {
			ck.becomeLeader()
		}
	}
	if ck.lead != nil && ck.isLeadershipInDoubt(stayed) {
		ck.lead = nil // discard the model, and skip its checks for the rest of the term
	}
	l := ck.lead
	if l == nil {
		return
	}
	l.heartbeatDue = false
	l.mayCommit = false
	l.needsStatusCheck = false
	l.gotReply = false
	l.delivered = 0
	for i := 0; stayed && i < len(ck.inputs); i++ {
		ck.handleLeaderInput(&ck.inputs[i])
	}
	if a.ConfigurationIndex != b.ConfigurationIndex {
		ck.updatePeers(a.ConfigurationIndex, probing)
		ck.checkPromotion()
		ck.checkLiveMajority()
	} else if l.mayCommit && a.Commit < a.LastIndex {
		ck.checkCommit()
	}
	ck.checkTransfer()
	ck.checkRounds()
	ck.checkSends()
}

// becomeLeader creates the Checker's model of a newly elected leader. A new leader optimistically assumes that every
// peer already has all the entries that the leader had at the election, so the model assumes that too.
func (ck *Checker) becomeLeader() {
	ck.lead = &leadership{
		nextHeartbeat: ck.raftClock + ck.cfg.HeartbeatInterval, nextQuorumCheck: ck.raftClock + ck.cfg.ElectionTimeout,
		readRounds: readRounds{first: ck.before.Round, confirmed: exactly(ck.before.Round), leaseEnd: exactly(ck.clock)},
	}
	ck.updatePeers(ck.before.LastIndex, replicating)
}

// isLeadershipInDoubt reports whether the Checker is unable to predict the leader's state after this step. That
// happens if the state depends on the order of events within the step, which the Checker cannot see.
//
// stayed is true if the server was the leader of the same term before and after the step.
func (ck *Checker) isLeadershipInDoubt(stayed bool) bool {
	b, a, l := ck.before, ck.after, ck.lead
	reconfigured := a.ConfigurationIndex != b.ConfigurationIndex
	passing := func(p *peer) bool { return p.isStreaming() || p.removalIndex > 0 }
	if ck.leaderChanged {
		compacted := a.base.Index != b.base.Index
		if reconfigured || compacted || slices.ContainsFunc(l.peers, passing) {
			return true
		}
	}
	if !ck.batched {
		return false
	}
	transfers := func(in Input) bool {
		r, is := in.Input.(replica.Request)
		return is && r.Transfer != nil
	}
	stranger := func(in Input) bool { return in.Message != nil && l.peer(in.Message.From) == nil }
	early := func(in Input) bool {
		return in.Message != nil && in.Message.Type == raft.AppendReply && in.Message.Term == a.Term
	}
	learns := func(s raft.Server) bool { return s.Learner }
	switch {
	case ck.ticked && a.LastIndex > b.LastIndex && slices.ContainsFunc(b.Configuration.Servers, learns):
		return true // a learner's catch-up round may have begun before or after the append
	case !stayed && ck.ticked, !stayed && ck.disk.rewritten:
		return true // the time of the election, or the log at that time, is unknown
	case !stayed && a.termAt(b.LastIndex+1) != a.Term, !stayed && slices.ContainsFunc(ck.inputs, early):
		return true // entries or replies may have arrived before or after the election
	case reconfigured && ck.ticked, reconfigured && slices.ContainsFunc(ck.inputs, stranger):
		return true // the tick or the message may have preceded the membership change
	default:
		return ck.ticked && slices.ContainsFunc(ck.inputs, transfers)
	}
}

// handleLeaderInput applies one input to the model of the leader.
func (ck *Checker) handleLeaderInput(in *Input) {
	l := ck.lead
	switch r := in.Input.(type) {
	case replica.Tick:
		ck.checkLeaderTick()
	case replica.Persisted:
		l.mayCommit = true
	case replica.Request:
		l.readPending = l.readPending || r.Read != nil || r.Change != nil
	case replica.Received:
		if _, reads := in.Errand.(*replica.ReadIndexRequest); reads {
			l.readPending = true
		}
		if f, forwards := in.Errand.(*replica.Forward); forwards && f.Change != nil {
			l.readPending = true
		}
		if m := in.Message; hasType(m, raft.AppendReply, raft.SnapshotReply) {
			ck.handlePeerReply(m, in.raftClock)
		}
	}
}

// checkLeaderTick checks a tick after which the server is still the leader.
func (ck *Checker) checkLeaderTick() {
	b, l := ck.before, ck.lead
	if ck.raftClock >= l.nextQuorumCheck {
		l.nextQuorumCheck = ck.raftClock + ck.cfg.ElectionTimeout
		l.needsStatusCheck = true
		if !ck.hearsMajority() {
			ck.fail(ruleQuorumCheck,
				"went on leading term %d, although it had heard no majority for an election timeout", b.Term)
		}
	}
	if ck.raftClock >= l.nextHeartbeat {
		l.nextHeartbeat = ck.raftClock + ck.cfg.HeartbeatInterval
		l.heartbeatDue = true
		l.due = true
	}
	if waited := ck.diskWait().least; !ck.batched && waited > diskTimeouts*ck.cfg.ElectionTimeout {
		ck.fail(ruleStalledDisk, "went on leading term %d, although it had waited %v for its disk", b.Term, waited)
	}
	if isRemoved(b) && ck.after.ConfigurationIndex == b.ConfigurationIndex { // promoting a learner delays the step-down
		ck.fail(ruleStepDownAfterRemoval, "went on leading term %d after its removal was committed", b.Term)
	}
	ck.advanceLearners()
}

func (ck *Checker) heardRecently(p *peer) bool {
	return ck.raftClock < p.heardAt+ck.cfg.ElectionTimeout
}

func (ck *Checker) hearsMajority() bool {
	return hasMajorityOf(&ck.before.Configuration, func(id raft.ID) bool {
		return id == ck.cfg.ID || ck.heardRecently(ck.lead.peer(id))
	})
}

// isRemoved reports whether the server's removal has been committed. That is so if the server is not a voter
// in its latest configuration, and that configuration is committed.
func isRemoved(v *view) bool {
	return v.ConfigurationIndex <= v.Commit && !isVoter(&v.Configuration, v.ID)
}

// checkStepDown checks that a leader had a reason to step down at a tick.
func (ck *Checker) checkStepDown() {
	b := ck.before
	switch {
	case !ck.hearsMajority() || ck.diskWait().most > diskTimeouts*ck.cfg.ElectionTimeout:
	case !isRemoved(b):
		ck.fail(ruleStepDownReasons, "stepped down in term %d, although it heard a majority and its disk worked", b.Term)
	default:
		to := raft.None
		if m := ck.sentTimeoutNow(); m != nil {
			to = m.To
		}
		ck.checkSuccessor(to)
	}
}

// sentTimeoutNow returns the TimeoutNow sent in the step, or nil.
func (ck *Checker) sentTimeoutNow() *raft.Message {
	for _, m := range ck.sent {
		if m.Type == raft.TimeoutNow {
			return m
		}
	}
	return nil
}

// checkSuccessor checks that the leader picked the right server to take over from it (see ruleSuccessor).
// "to" is the server that it picked, or raft.None if it picked nobody.
func (ck *Checker) checkSuccessor(to raft.ID) {
	fit := func(p *peer) bool { return p != nil && isVoter(&ck.before.Configuration, p.id) && ck.heardRecently(p) }
	chosen := ck.lead.peer(to)
	if to != raft.None && !fit(chosen) {
		ck.fail(ruleSuccessor, "chose %s to take over, which does not vote or was not heard lately", to)
		return
	}
	for _, p := range ck.lead.peers {
		switch {
		case !fit(p):
		case chosen == nil:
			ck.fail(ruleSuccessor, "chose nobody to take over, although it heard %s", p.id)
		case p.match > chosen.match:
			ck.fail(ruleSuccessor, "chose %s to take over, which has entry %d, and not %s, which has entry %d",
				to, chosen.match, p.id, p.match)
		}
	}
}

// checkTransfer checks the timing of a leadership transfer. TimeoutNow must go out as soon as the successor
// has the whole log, and the leader must give up after one election timeout.
func (ck *Checker) checkTransfer() {
	b, a, l := ck.before, ck.after, ck.lead
	if b.Transferring != raft.None && a.Term == b.Term {
		over := ck.ticked && ck.raftClock >= l.transferDeadline
		if goesOn := a.Transferring == b.Transferring; goesOn && over {
			ck.fail(ruleTransfer, "still hands over to %s after an election timeout", b.Transferring)
		} else if !goesOn && !over {
			ck.fail(ruleTransfer, "gave up handing over to %s %v too early",
				b.Transferring, l.transferDeadline-ck.raftClock)
		}
	} else {
		l.transferDeadline, l.transferSent = ck.raftClock+ck.cfg.ElectionTimeout, false
	}
	to, sent := l.peer(a.Transferring), ck.sentTimeoutNow()
	switch due := to != nil && !l.transferSent && to.match >= a.LastIndex; {
	case due && (sent == nil || sent.To != to.id):
		ck.fail(ruleTransfer, "did not ask %s to take over, which has its whole log", to.id)
	case due:
		l.transferSent, l.leaseForfeited = true, true
	case sent != nil && to != nil && sent.To == to.id && to.match < a.LastIndex:
		ck.fail(ruleTransfer, "asked %s to take over before it had the whole log: it had acknowledged entry %d of %d",
			to.id, to.match, a.LastIndex)
	case sent != nil:
		ck.fail(ruleTransfer, "asked %s to take over, although no transfer was ready for that", sent.To)
	}
}

// advanceLearners updates the learners' catch-up rounds at a tick. A round ends when the learner has all the
// entries that the leader had when the round began, and has replied since.
//
// If the round took at most an election timeout, the leader must promote the learner. The exception is a
// leader that cannot start a membership change at this point, for example during a leadership transfer. A
// learner that is not promoted starts a new round.
func (ck *Checker) advanceLearners() {
	b, a := ck.before, ck.after
	for _, s := range b.Configuration.Servers {
		p := ck.lead.peer(s.ID)
		if !s.Learner || p == nil || p.match < p.catchUpTo || p.heardAt < p.catchUpSince {
			continue
		}
		p.ready = ck.raftClock-p.catchUpSince <= ck.cfg.ElectionTimeout
		if p.ready && isVoter(&a.Configuration, s.ID) {
			return
		}
		if p.ready && b.mayChange() && b.Transferring == raft.None {
			ck.fail(ruleLearnerPromotion, "left %s a learner, although it had caught up within %s",
				s.ID, textfmt.Duration(ck.raftClock-p.catchUpSince))
		}
		p.catchUpTo = b.LastIndex
		p.catchUpSince = ck.raftClock
		p.ready = false
	}
}

// checkPromotion checks that every promoted learner had caught up.
func (ck *Checker) checkPromotion() {
	for _, s := range ck.before.Configuration.Servers {
		promoted := s.Learner && isVoter(&ck.after.Configuration, s.ID)
		if p := ck.lead.peer(s.ID); promoted && p != nil && !p.ready {
			ck.fail(ruleLearnerPromotion, "made %s a voter, which had not caught up: it has entry %d of %d",
				s.ID, p.match, ck.before.LastIndex)
		}
	}
}

// checkLiveMajority checks that a leader that has removed a voter hears a majority of the remaining voters. The leader
// may wait an election timeout for their answers, and then for its next tick.
func (ck *Checker) checkLiveMajority() {
	remaining := &ck.after.Configuration
	isLive := func(id raft.ID) bool {
		return id == ck.cfg.ID || ck.raftClock-ck.lead.peer(id).heardAt <= ck.cfg.ElectionTimeout+ck.elapsed
	}
	if remaining.Voters() < ck.before.Configuration.Voters() && !hasMajorityOf(remaining, isLive) {
		ck.fail(ruleMemberChanges, "changed the members to %s, of which it hears no majority", remaining)
	}
}

// checkCommit checks that the leader has committed as far as it can. The leader must commit an entry of its own term as
// soon as a majority has the entry on disk.
func (ck *Checker) checkCommit() {
	a := ck.after
	held := quorumValue(&a.Configuration, func(id raft.ID) uint64 {
		if id == a.ID {
			return a.Stable
		}
		return ck.lead.peer(id).match
	})
	if held > a.Commit && a.termAt(held) == a.Term {
		ck.fail(ruleCommitSchedule, "has committed entry %d, although a majority has acknowledged entry %d",
			a.Commit, held)
	}
}
