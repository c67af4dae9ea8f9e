package steps

import (
	"slices"

	"senkei/node/raft"
	"senkei/node/replica"
)

// This file tracks the replies and the requests for votes that a server must send. Other checks record each
// such message with expectMessage, and checkExpectedMessages compares them with the messages that the server
// really sent.

// A server performs no redundant I/O: every message and write is required by some rule.
const ruleNoRedundantIO = "D44"

// owedMessage is a message that the server must send, according to the Checker, but has not sent yet. It is
// either a vote request (possibly for a pre-vote) or a reply to a Raft message. Even a leader can owe a
// reply, for example the refusal of a pre-vote.
type owedMessage struct {
	raft.Message
	rule     string
	token    uint64 // the message is due once this write is durable
	optional bool   // the judge cannot tell whether the message is required
}

// isCoveredBy reports whether m says the same as o, for the same or a later round of reads. Of such messages, a
// server whose disk hangs keeps only the latest.
func (o *owedMessage) isCoveredBy(m *raft.Message) bool {
	later := o.Message
	later.Round = max(o.Round, m.Round)
	return sameMessage(&later, m)
}

// expectMessage records that the given rule requires the server to send m.
//
// A message may depend on state that the server is still writing, such as a vote. It therefore becomes due
// only once all writes issued so far are durable. The exception is a pre-vote request, which is due at once.
func (ck *Checker) expectMessage(rule string, m raft.Message) {
	o := owedMessage{Message: m, rule: rule}
	if m.Type != raft.PreVote {
		o.token = ck.disk.issuedToken
	}
	ck.owed = append(ck.owed, o)
}

// checkExpectedMessages compares the messages that the server sent with those that the Checker expects (ck.owed).
// None may be missing, and there may be no extra ones. An expected message is not missing while it still has to
// wait for a disk write.
//
// Append, Snapshot and TimeoutNow messages are left to checkLeader.
func (ck *Checker) checkExpectedMessages() {
	due := func(o *owedMessage) bool { return o.token <= ck.disk.durableToken }
	var stray *raft.Message
	for _, m := range ck.sent {
		if m.Type == raft.Append || m.Type == raft.Snapshot || m.Type == raft.TimeoutNow {
			continue // checked by checkLeader
		}
		i := 0
		for i < len(ck.owed) && !(due(&ck.owed[i]) && sameMessage(&ck.owed[i].Message, m)) {
			i++
		}
		if i < len(ck.owed) {
			ck.owed = slices.Delete(ck.owed, i, i+1)
		} else {
			stray = m
		}
	}
	for i := len(ck.owed) - 1; i >= 0; i-- {
		switch o := &ck.owed[i]; {
		case o.optional:
			ck.owed = slices.Delete(ck.owed, i, i+1)
		case !due(o):
		case slices.ContainsFunc(ck.sent, o.isCoveredBy):
			ck.owed = slices.Delete(ck.owed, i, i+1)
		case stray == nil || stray.To != o.To:
			ck.fail(o.rule, "did not send %s %s", o.To, describe(&o.Message))
		case o.rule == ruleLeaderStickiness && stray.Type == raft.PreVoteReply && !stray.Refused:
			ck.fail(o.rule, "granted %s a pre-vote, although it had to assume that a leader was alive", o.To)
		default:
			ck.fail(o.rule, "sent %s %s instead of %s", o.To, describe(stray), describe(&o.Message))
		}
	}
	// If the server handled several inputs at once, the Checker could not predict its replies, so an unexpected
	// message is no violation.
	if stray == nil || ck.batched {
		return
	}
	// An unexpected message is also fine if this step's input was the completion of a disk write. Suppose that an
	// earlier step had several inputs, so that the Checker could not predict the replies. If one of those replies
	// had to wait for this write, the server sends it only now.
	if _, persisted := ck.inputs[0].Input.(replica.Persisted); persisted {
		return
	}

	mistake := "a message that was not due"
	isEarlyReply := stray.Type == raft.AppendReply && !stray.Refused && stray.Match == 0 // see expectEarlyReply
	if isEarlyReply && ck.diskWait().most < ck.cfg.HeartbeatInterval {
		mistake = "the early reply of a follower whose disk lags, although its disk kept up"
	}
	ck.fail(ruleNoRedundantIO, "sent %s %s: it sent %s after %s", stray.To, mistake, describe(stray), ck.describeInput())
}

// sameMessage reports whether two messages agree in the fields that the rules predict. It compares their
// snapshot indexes only if the first message has snapshot metadata.
func sameMessage(a, b *raft.Message) bool {
	switch {
	case a.Type != b.Type || a.Term != b.Term || a.To != b.To:
		return false
	case a.Match != b.Match || a.Index != b.Index || a.LogTerm != b.LogTerm:
		return false
	case a.Round != b.Round || a.Chunk != b.Chunk:
		return false
	case a.Refused != b.Refused || a.Transfer != b.Transfer:
		return false
	case a.Meta == nil:
		return true
	}
	return b.Meta != nil && a.Meta.Index == b.Meta.Index
}
