package steps

import (
	"slices"

	"senkei/node/kv"
	"senkei/node/limits"
	"senkei/node/raft"
	"senkei/node/replica"
)

// This file holds the design rules for error replies: when a server must refuse a request, and when it may. An error is
// definite if it guarantees that the request had no effect.

const (
	// A server reports Overloaded only while it has too many open requests, or too many bytes of uncommitted entries.
	ruleOverload = "D34"
	// The documentation of each error code (replica.Code) says in which situation a server returns it. A server
	// must return the error in that situation, and in no other. Each error must also be truthful about whether the
	// request may have had an effect. The code replica.Overloaded is covered by ruleOverload instead.
	ruleErrorCodes = "D52"
)

// storeErrors maps the store's result codes to the replica's error codes.
var storeErrors = map[kv.Code]replica.Code{
	kv.SessionExpired: replica.SessionExpired, kv.StaleSequence: replica.StaleSequence, kv.TooLarge: replica.TooLarge,
	kv.NotNumber: replica.NotNumber, kv.OutOfRange: replica.OutOfRange, kv.ResultTooLarge: replica.ResultTooLarge,
	kv.Compacted: replica.Compacted,
}

// indefiniteCodes are the errors after which a request may have had an effect. All others are definite.
var indefiniteCodes = []replica.Code{
	replica.LeaderLost, replica.Timeout, replica.TransferFailed, replica.SessionExpired, replica.StaleSequence,
}

// checkAdmission reports whether the server had to answer the new request q immediately. If so, it also
// checks the answer. These requests get an immediate answer:
//
//   - a read that allows stale data;
//   - a malformed request;
//   - a request that was meant for an earlier incarnation of the server;
//   - a request beyond the limit on open requests.
//
// If the server handled several inputs at once, the Checker cannot know how many requests were open when q
// arrived. It then does not check the limit.
func (ck *Checker) checkAdmission(q *request, a *answer) bool {
	var want replica.Code
	switch {
	case q.fromOldIncarnation:
		want = replica.LeaderLost
	case q.malformed:
		want = replica.Invalid
	case q.kind == kindRead && q.consistency == replica.Stale:
		if a == nil || a.Err != nil {
			ck.fail(ruleErrorCodes, "did not answer %s at once from its own state, although it may be stale", q)
		}
		return true
	case !ck.batched && ck.before.Open >= ck.cfg.Bounds.Open:
		want = replica.Overloaded
	default:
		return false
	}

	switch {
	case a != nil && a.Err != nil && a.Err.Code == want:
		ck.checkDefinite(q, a.Err)
	case q.fromOldIncarnation:
		ck.fail(ruleErrorCodes, "did not refuse %s that dates from before its restart: it may have executed that already, "+
			"so the error %q was due", q, want)
	default:
		ck.fail(ruleErrorCodes, "should have refused %s with the error %q", q, want)
	}
	return true
}

// requiredRefusal returns the error code with which the server must turn down the request q, instead of beginning
// to work on it. It returns "" if no refusal is required.
func (ck *Checker) requiredRefusal(q *request) replica.Code {
	b, a := ck.before, ck.after
	switch {
	case ck.needsUpgradedPeer(q):
		return replica.UpgradePending
	case a.Role != raft.Leader:
		cannotFindLeader := a.Leader == raft.None && isNonMember(a)
		if !q.mayForward || cannotFindLeader {
			return replica.NotLeader
		}
	case q.kind == kindTransfer && b.Transferring != raft.None:
		return replica.ChangePending
	case q.kind == kindTransfer && q.to != raft.None:
		if q.to == a.ID || !isVoter(&a.Configuration, q.to) {
			return replica.NoTransferee
		}
	case q.kind == kindChange && a.Transferring == raft.None:
		// This error depends on the configuration at the moment that q arrived. If the server handled several
		// inputs at once, the Checker cannot know that configuration.
		if !ck.batched && leavesNoVoter(b, q.change) {
			return replica.LastVoter
		}
	}
	return ""
}

// isNonMember reports whether the server is missing from its own latest configuration. It returns false for a
// blank server, which has no configuration yet.
func isNonMember(v *view) bool {
	return len(v.Configuration.Servers) > 0 && findMember(&v.Configuration, v.ID) == nil
}

func leavesNoVoter(v *view, change *raft.Change) bool {
	return !slices.ContainsFunc(applyChange(v.Configuration, change), func(s raft.Server) bool { return !s.Learner })
}

// needsUpgradedPeer reports whether the request q has to be refused until another server is upgraded. Older
// servers do not support leases, which make a key expire. So a request that uses a lease must not be sent to
// one of them.
func (ck *Checker) needsUpgradedPeer(q *request) bool {
	a := ck.after
	return q.needsLeases && slices.ContainsFunc(a.Configuration.Servers, func(s raft.Server) bool {
		if !ck.requests.lacksLeases[s.ID] || s.ID == a.ID {
			return false
		}
		// This member runs a version without leases, so find out whether the request would reach it. If we lead,
		// it would, because a leader replicates to every member. If we follow, it would only if we forward the
		// request and this member is the leader.
		forwardsToIt := q.mayForward && s.ID == a.Leader
		return a.Role == raft.Leader || forwardsToIt
	})
}

// uncommittedBytes returns the size of the entries in the index range (after, upTo]. Use the result only for
// comparison with the limit Bounds.UncommittedBytes: to save time, it is simply 0 in runs that could never reach
// that limit.
func (ck *Checker) uncommittedBytes(after, upTo uint64) int {
	// No simulated run has enough uncommitted bytes to reach the default limit, so there is no need to add them
	// up.
	if ck.cfg.Bounds.UncommittedBytes == limits.UncommittedBytesMax {
		return 0
	}
	return entriesSize(ck.before.between(after, min(upTo, ck.after.base.Index))) +
		entriesSize(ck.after.between(after, upTo))
}

// mayBeFull reports whether the size of the uncommitted entries may have exceeded Bounds.UncommittedBytes at
// some point during the step.
func (ck *Checker) mayBeFull() bool {
	return ck.uncommittedBytes(ck.before.Commit, ck.after.LastIndex) > ck.cfg.Bounds.UncommittedBytes
}

// checkRefusal checks that an error reply is justified.
func (ck *Checker) checkRefusal(q *request, a *answer) {
	err := a.Err
	ck.checkDefinite(q, err)
	namesLeader := err.Code == replica.NotLeader || err.Code == replica.LeaderLost
	switch {
	case ck.isRelayed(q, err):
	case err.Code == replica.Overloaded:
		crowded := q.stage <= stageUnknown && len(ck.requests.open) > ck.cfg.Bounds.Open
		logMayBeFull := q.kind == kindWrite && ck.mayBeFull()
		if !crowded && q.stage != stageUnknown && !logMayBeFull {
			ck.fail(ruleOverload, "refused %s as overloaded, although it had room", q)
		}
	case err.Code == replica.NoLeader && !q.waitedForLeader:
		ck.fail(ruleRequestRouting, "let %s wait for a leader until its time was up, although it knew one all the time",
			q)
	case !ck.isJustified(q, a):
		ck.fail(ruleErrorCodes, "answered %s with the error %q, for which it had no reason", q, err.Code)
	case !ck.batched && namesLeader && err.Leader != ck.after.Leader:
		ck.fail(ruleErrorCodes, "told %s that %q leads, but %q does", q, err.Leader, ck.after.Leader)
	}
}

// checkDefinite checks an error's Definite flag. The flag must be set if, and only if, the error's code guarantees that
// the request had no effect.
func (ck *Checker) checkDefinite(q *request, err *replica.Error) {
	if err.Definite == slices.Contains(indefiniteCodes, err.Code) {
		ck.fail(ruleErrorCodes, "answered %s with the error %q and definite: %t", q, err.Code, err.Definite)
	}
}

// isRelayed reports whether err is the leader's answer to the request q, which this server merely relayed to the
// client. A NotLeader error never counts as relayed, because a follower that receives NotLeader keeps the request
// open instead of telling the client.
func (ck *Checker) isRelayed(q *request, err *replica.Error) bool {
	return slices.ContainsFunc(ck.requests.replies, func(m *replica.PeerReply) bool {
		if m.Err == nil || *m.Err != *err || err.Code == replica.NotLeader {
			return false
		}
		return m.Nonce == q.nonce || q.stage == stageUnknown || q.restarted
	})
}

// isJustified reports whether the server may have had a valid reason to answer q with the error in ans. If
// the Checker has lost track of q (stageUnknown), it gives the server the benefit of the doubt.
func (ck *Checker) isJustified(q *request, ans *answer) bool {
	b, a, doubt := ck.before, ck.after, q.stage == stageUnknown
	// The right error depends on what the request was waiting for, which q.stage records. For example, a request
	// that runs out of time gets NoLeader if it was waiting for a leader, and Timeout otherwise.
	//
	// But q.stage describes the start of this step. If the step had several inputs, and one of them was a message
	// from the leader about q, then q may have reached a later stage before it failed. We cannot rely on q.stage
	// in that case.
	mayBeAnswered := ck.batched && ck.replyTo(q) != nil
	moved := doubt || mayBeAnswered
	inFlight := q.stage == stageProposed || q.stage == stageForwarded
	restarts := ck.leaderChanged && !inFlight && q.stage != stageAwaitingApply
	starts := q.stage == stageArrived || restarts
	switch code := ans.Err.Code; code {
	case replica.Timeout:
		stillParked := q.stage == stageParked && !moved
		return ck.isExpired(q) && q.kind != kindWatch && !stillParked
	case replica.NoLeader:
		mayBeParked := q.stage == stageParked || moved || ck.leaderChanged
		return ck.isExpired(q) && mayBeParked
	case replica.LeaderLost:
		stillLeads := a.Role == raft.Leader && a.Term == b.Term
		lost := (ck.leaderChanged && !stillLeads) || ck.mayHaveLostLeader()
		mayBeInFlight := doubt || inFlight
		return q.kind <= kindChange && lost && mayBeInFlight
	case replica.NotLeader, replica.UpgradePending:
		if doubt {
			return true
		}
		return starts && ck.requiredRefusal(q) == code
	case replica.ChangePending:
		if doubt || !starts {
			return doubt
		}
		if q.kind == kindChange {
			return !b.mayChange() || !a.mayChange()
		}
		return q.kind == kindTransfer && a.Transferring != raft.None
	case replica.LastVoter:
		if doubt {
			return true
		}
		return starts && q.kind == kindChange && leavesNoVoter(b, q.change)
	case replica.NoLiveMajority:
		return q.kind == kindChange && len(ans.Configuration.Servers) > 0
	case replica.TooManyServers:
		return q.kind == kindChange && len(a.Configuration.Servers) == limits.ServersMax
	case replica.NoTransferee:
		if q.kind != kindTransfer {
			return false
		}
		if q.to == raft.None && ck.lead != nil && !ck.batched {
			ck.checkSuccessor(raft.None)
		}
		return doubt || q.to == raft.None || ck.requiredRefusal(q) == code
	case replica.TransferFailed:
		if q.kind != kindTransfer || !ck.leaderChanged || a.Leader == raft.None {
			return false
		}
		return a.Leader != q.to || doubt
	case replica.Compacted:
		if q.stage == stageWatching {
			q.after = max(q.after, b.Applied)
		}
		return q.kind == kindWatch && q.after < ck.store.compacted
	default:
		return q.kind == kindWrite && storeErrors[ans.Result.Code] == code
	}
}
