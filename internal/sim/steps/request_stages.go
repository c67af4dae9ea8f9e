package steps

import (
	"slices"

	"senkei/node/kv"
	"senkei/node/raft"
	"senkei/node/replica"
)

// This file follows each open request through its stages, and checks that the server advances the request neither too
// early nor too late. A request whose stage the Checker cannot determine gets stageUnknown, and is checked only loosely
// from then on.

const (
	// ruleRequestTimers is the ID of the rule that a request must be answered no later than the first tick
	// after its deadline.
	ruleRequestTimers = "D20"
	// A server does not sit on a request. It appends, forwards or answers the request as soon as it can. When
	// the leader changes:
	//
	//   - A write or a membership change that is in progress ends with an unknown outcome.
	//   - A request that was waiting for a leader starts again.
	//   - A read that the old leader has not yet confirmed starts again.
	ruleRequestRouting = "D31"
	// A successful membership change adds, updates or removes the server that it names. Its reply lists the new
	// members. A leader removes a voter only if it hears a majority of the remaining voters.
	ruleMemberChanges = "D51"
)

// A stage says how far an open request has got, and so what it is waiting for.
type stage uint8

const (
	stageArrived           stage = iota // arrived in this step
	stageUnknown                        // the Checker cannot tell which stage it is in
	stageParked                         // waits for a leader, or for the end of a transfer
	stageProposed                       // waits for its entry to be applied
	stageForwarded                      // waits for the leader's reply
	stageAwaitingReadIndex              // waits for the leader's read index
	stageAwaitingApply                  // waits for that index to be applied
	stageQueued                         // waits for a read round to begin
	stageConfirming                     // waits for its round to be confirmed and its index to be applied
	stageTransferring                   // waits for the transfer's target to lead
	stageWatching
)

// waitsFor describes what a request is waiting for in each stage. checkSuccessTiming uses it to report a request that
// succeeded too early.
var waitsFor = map[stage]string{
	stageParked: "a leader", stageForwarded: "the leader's reply", stageAwaitingReadIndex: "the leader's read index",
	stageQueued: "a round of reads", stageConfirming: "a majority's answers",
	stageTransferring: "the other server to lead",
}

// isExpired reports whether q timed out in this step. A server notices a timeout only at a tick, so the step
// must include a tick at or after q's deadline.
func (ck *Checker) isExpired(q *request) bool { return ck.ticked && ck.clock >= q.deadline }

// checkRequest checks how the server has handled the open request q while it processed its latest inputs, and
// updates the Checker's record of what q is waiting for. "a" is the server's answer, or nil if q is still open.
func (ck *Checker) checkRequest(q *request, a *answer) {
	r := &ck.requests
	if q.hasDuplicate {
		return
	}
	refusesToLead := func(m *replica.PeerReply) bool { return m.Err != nil && m.Err.Code == replica.NotLeader }
	leaderUnavailable := ck.after.Leader == raft.None || ck.after.Transferring != raft.None
	q.waitedForLeader = q.waitedForLeader || leaderUnavailable || slices.ContainsFunc(r.replies, refusesToLead)
	if q.stage == stageArrived && ck.checkAdmission(q, a) {
		return
	}
	if q.kind == kindRead && q.nonce != 0 && q.stage != stageAwaitingReadIndex {
		q.restarted = true
	}
	mayHaveOldReply := q.restarted && len(r.replies) > 0
	uncertain := !r.certain || mayHaveOldReply
	if uncertain && q.kind != kindWatch && q.stage != stageAwaitingApply {
		q.stage = stageUnknown
	}
	switch {
	case a != nil && a.Err != nil:
		ck.checkRefusal(q, a)
	case a == nil && ck.isExpired(q):
		ck.fail(ruleRequestTimers, "did not answer %s when its time was up", q)
	case q.kind == kindWatch:
		if a != nil {
			ck.checkWatch(q, &a.Result)
		}
		q.stage = stageWatching
	default:
		ck.advanceStage(q)
		ck.checkSuccessTiming(q, a)
	}
}

// advanceStage works out what the request q is waiting for after the server's latest inputs, and stores that in
// q.stage. For example, once the leader has sent a read index, a follower's read waits for that index to be
// applied. Do not call advanceStage for a request that the server has refused.
func (ck *Checker) advanceStage(q *request) {
	b, a := ck.before, ck.after
	awaitsLeader := q.stage == stageForwarded || q.stage == stageAwaitingReadIndex
	if m := ck.replyTo(q); m != nil && awaitsLeader {
		switch {
		case m.Err != nil && m.Err.Code == replica.NotLeader:
			q.stage = stageParked
		case m.Err != nil:
			ck.fail(ruleRequestRouting, "did not pass the leader's error %q on to %s", m.Err.Code, q)
		case q.stage == stageAwaitingReadIndex:
			q.stage, q.index = stageAwaitingApply, m.Index
		default:
			q.stage, q.index = stageAwaitingApply, 0 // index 0 is always applied, so the answer is due now
		}
	}
	deposed := a.Role != raft.Leader || a.Term != b.Term
	switch q.stage {
	case stageArrived:
		ck.checkDispatch(q)
	case stageParked, stageAwaitingReadIndex:
		if ck.leaderChanged {
			ck.checkDispatch(q)
		}
	case stageQueued, stageConfirming:
		if deposed {
			ck.checkDispatch(q)
		}
	case stageProposed, stageForwarded:
		entryInDoubt := deposed && q.index > a.Applied
		orphaned := q.stage == stageForwarded || entryInDoubt
		if ck.leaderChanged && orphaned {
			ck.fail(ruleRequestRouting, "left %s open, although the leader that had it is gone", q)
		}
	}
	if q.stage == stageQueued {
		ck.checkRoundStart(q)
	}
}

// replyTo returns the first reply to q that the server received from a peer in this step, or nil. Replies are
// matched to requests by nonce.
func (ck *Checker) replyTo(q *request) *replica.PeerReply {
	for _, m := range ck.requests.replies {
		if m.Nonce == q.nonce {
			return m
		}
	}
	return nil
}

// checkDispatch checks that the server has started to process the request q, for example by appending it to the
// log or forwarding it to the leader. It records in q.stage what q waits for next. It is called when q arrives,
// and again if a change of leader makes the server retry q.
func (ck *Checker) checkDispatch(q *request) {
	a := ck.after
	if code := ck.requiredRefusal(q); code != "" {
		ck.fail(ruleErrorCodes, "should have refused %s with the error %q", q, code)
		return
	}
	switch {
	case a.Leader == raft.None, a.Transferring != raft.None && q.kind <= kindChange:
		q.stage = stageParked
	case a.Role != raft.Leader:
		ck.matchForward(q)
	case q.kind == kindTransfer:
		wrongTarget := q.to != raft.None && q.to != a.Transferring
		if wrongTarget || a.Transferring == raft.None {
			ck.fail(ruleTransfer, "was asked to hand over to %q, but hands over to %q", q.to, a.Transferring)
		} else if q.to == raft.None && ck.lead != nil {
			ck.checkSuccessor(a.Transferring)
		}
		q.stage, q.to = stageTransferring, a.Transferring
	case q.kind == kindChange && isVoter(&ck.before.Configuration, q.change.Server.ID):
		q.stage = stageUnknown // the leader may first ask who is alive; checkLiveMajority checks the outcome
	case q.kind != kindRead:
		ck.matchProposal(q)
	case q.consistency != replica.Lease || ck.cfg.Lease == 0:
		q.stage = stageQueued
	case ck.batched || ck.leaderChanged: // the lease may have begun or ended within the step
		q.stage = stageUnknown
	case a.Lease:
		q.stage = stageConfirming
		q.round = 0
		q.index = a.Commit
	default:
		q.stage = stageQueued
	}
}

// matchForward finds the message with which a follower passed q on to the leader, and reports a violation if
// there is none. Several reads may share one ReadIndexRequest. Any other request needs a Forward of its own.
func (ck *Checker) matchForward(q *request) {
	r, a := &ck.requests, ck.after
	q.restarted = q.nonce != 0 && q.kind == kindRead
	for i, send := range r.sentToLeader {
		if send.To != a.Leader {
			continue
		}
		if m, is := send.Errand.(*replica.ReadIndexRequest); is && q.kind == kindRead &&
			m.Lease == (q.consistency == replica.Lease) {
			q.stage, q.nonce = stageAwaitingReadIndex, m.Nonce
			return
		}
		if m, is := send.Errand.(*replica.Forward); is && q.kind != kindRead && m.Term == a.Term {
			q.stage, q.nonce, r.sentToLeader = stageForwarded, m.Nonce, slices.Delete(r.sentToLeader, i, i+1)
			return
		}
	}
	ck.fail(ruleRequestRouting, "did not pass %s on to %s, the leader of term %d", q, a.Leader, a.Term)
}

// matchProposal finds the log entry that the leader appended for q, a write or a membership change. It takes
// the first entry of the right kind that no other request has claimed. It does not check a write's contents,
// because package invariants does that.
func (ck *Checker) matchProposal(q *request) {
	r, a := &ck.requests, ck.after
	for _, e := range a.between(r.claimed, a.LastIndex) {
		if e.Kind == raft.NoOp || (e.Kind == raft.Reconfigure) != (q.kind == kindChange) {
			continue
		}
		if ck.ticked {
			if _, ends := decodeExpiry(&e); ends {
				continue
			}
		}
		q.stage = stageProposed
		q.index = e.Index
		r.claimed = e.Index
		if q.kind == kindChange {
			if want := applyChange(ck.before.Configuration, q.change); !slices.Equal(e.Configuration.Servers, want) {
				ck.fail(ruleMemberChanges, "changed the members to %+v instead of %+v", e.Configuration.Servers, want)
			}
		} else if waiting := ck.uncommittedBytes(a.Commit, e.Index-1); waiting > ck.cfg.Bounds.UncommittedBytes {
			ck.fail(ruleSizeLimits, "took %s while %d bytes were not committed; the limit is %d",
				q, waiting, ck.cfg.Bounds.UncommittedBytes)
		}
		return
	}
	ck.fail(ruleRequestRouting, "leads, but did not add %s to its log", q)
}

// applyChange returns the list of servers after a change. A new server starts as a learner, and an existing voter
// remains a voter.
func applyChange(c raft.Configuration, change *raft.Change) []raft.Server {
	named := change.Server
	servers := slices.DeleteFunc(slices.Clone(c.Servers), func(s raft.Server) bool { return s.ID == named.ID })
	if change.Kind == raft.RemoveServer {
		return servers
	}
	named.Learner = !isVoter(&c, named.ID)
	i := 0
	for i < len(servers) && servers[i].ID < named.ID {
		i++
	}
	return slices.Insert(servers, i, named)
}

// checkRoundStart checks a read q that is waiting for the leader's next round of heartbeats, which will confirm
// that the leader still leads. If a round began in this step, the Checker assigns q to that round. If the leader
// could have begun a round but did not, that is a violation.
func (ck *Checker) checkRoundStart(q *request) {
	b, a := ck.before, ck.after
	switch {
	case ck.lead == nil, ck.leaderChanged && a.Round > b.Round:
		q.stage = stageUnknown
	case a.Round > b.Round:
		q.stage = stageConfirming
		q.round = a.Round
		q.index = a.Commit
	case ck.lead.mayBegin:
		ck.fail(ruleReadSchedule, "did not ask the others whether it still leads, although %s waits", q)
	}
}

// checkSuccessTiming checks that the server reports the success of the request q neither too early nor too
// late. For example, it must answer a write as soon as it applies the write's entry. "a" is the server's
// answer, or nil if q is still open.
func (ck *Checker) checkSuccessTiming(q *request, a *answer) {
	v := ck.after
	var must, may bool
	rule := ruleRequestRouting
	if q.kind == kindRead && a != nil {
		rule = ruleReadConfirmation
	}
	switch q.stage {
	case stageUnknown:
		may = true
	case stageProposed, stageAwaitingApply:
		must = q.index <= v.Applied
	case stageTransferring:
		must, rule = v.Leader == q.to, ruleTransfer
		if a == nil && ck.leaderChanged && v.Leader != raft.None && !must {
			ck.fail(ruleTransfer, "did not answer %s to %s, although the transfer had failed: %s leads", q, q.to, v.Leader)
		}
	case stageConfirming:
		if a == nil {
			rule = ruleReadSchedule
		}
		if ck.lead == nil {
			may = true
		} else if q.index <= v.Applied {
			may = q.round <= ck.lead.confirmed.most
			must = q.round <= ck.lead.confirmed.least
		}
	}
	switch {
	case a == nil && must:
		ck.fail(rule, "did not answer %s, although nothing was left to wait for", q)
	case a == nil:
	case !must && !may && q.index > v.Applied:
		ck.fail(rule, "answered %s from its state at entry %d, but should have waited for entry %d", q, v.Applied, q.index)
	case !must && !may:
		ck.fail(rule, "answered %s, which still had to wait for %s", q, waitsFor[q.stage])
	default:
		ck.checkAnswer(q, a)
	}
}

// checkAnswer checks the contents of a successful answer, such as the read index given to a follower. It covers
// only the details that the safety checks in sim/invariants cannot see.
func (ck *Checker) checkAnswer(q *request, a *answer) {
	v := ck.after
	switch {
	case q.kind == kindWrite && a.Result.Code != kv.Done:
		ck.fail(ruleErrorCodes, "answered %s without an error, although its result is %q", q, a.Result.Code)
	case q.kind == kindTransfer && a.Leader != v.Leader:
		ck.fail(ruleTransfer, "answered %s that %q leads, but %q does", q, a.Leader, v.Leader)
	case q.kind == kindRead && q.from != raft.None && q.stage == stageConfirming && a.index != q.index:
		ck.fail(ruleReadConfirmation, "gave %s the read index %d instead of %d", q.from, a.index, q.index)
	case q.kind == kindChange:
		s, adds := findMember(&a.Configuration, q.change.Server.ID), q.change.Kind == raft.AddServer
		wrongAddr := s != nil && s.Addr != q.change.Server.Addr
		if len(a.Configuration.Servers) == 0 || adds != (s != nil) || wrongAddr {
			ck.fail(ruleMemberChanges, "answered %s about %s with the members %+v",
				q, q.change.Server.ID, a.Configuration.Servers)
		}
	}
}
