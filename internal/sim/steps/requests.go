package steps

import (
	"fmt"
	"slices"
	"time"

	"senkei/node/kv"
	"senkei/node/raft"
	"senkei/node/replica"
)

// This file keeps the Checker's list of a server's open requests, and matches each step's answers to them. A request
// comes from a client, or from a follower that forwards it to the leader. A forwarded request is identified by its
// sender and a nonce.

// requestKind is the type of a request. The order of the constants matters: the code tests kind <= kindChange
// to select the requests that append to the log.
type requestKind uint8

const (
	kindWrite requestKind = iota
	kindChange
	kindRead
	kindWatch
	kindTransfer
)

// request is the Checker's record of a request that the server has received but not yet answered.
type request struct {
	id   uint64  // a client's request ID, or a peer's nonce
	from raft.ID // the peer, or None for a client
	kind requestKind

	consistency        replica.Consistency
	change             *raft.Change
	to                 raft.ID // target of a transfer
	after              uint64  // revision after which a watch starts
	mayForward         bool    // a follower may forward it
	needsLeases        bool    // servers that predate leases cannot decode it
	malformed          bool
	fromOldIncarnation bool // it was forwarded to an earlier incarnation of the server

	deadline        time.Duration
	stage           stage
	index, round    uint64
	nonce           uint64 // nonce with which it was last sent to the leader
	restarted       bool   // a read that was started over; an earlier leader's reply may still count
	waitedForLeader bool   // the request has had a reason to wait for a leader
	hasDuplicate    bool   // another open request has the same id and sender, so answers are ambiguous
	answered        bool
}

func (r *request) String() string {
	name := [...]string{"write", "change of the members", "read", "watch", "transfer"}[r.kind]
	if r.from != raft.None {
		return fmt.Sprintf("a %s forwarded by %s", name, r.from)
	}
	return fmt.Sprintf("a %s (request %d)", name, r.id)
}

// answer is the server's reply to a request, which came either from a client or from a peer.
type answer struct {
	replica.Reply
	from    raft.ID
	index   uint64 // the read index, for a peer
	matched bool
}

// requests holds the Checker's model of a server's request handling: the open requests, and what the server
// remembers about earlier ones.
type requests struct {
	open        []request
	startTerm   uint64 // the term in which this incarnation started
	senders     map[sender]*forwardWindow
	lacksLeases map[raft.ID]bool // the servers that do not support leases
	recent      []time.Duration  // unexpired deadlines of all requests, including outgoing read index requests

	// The following fields describe only the current step, and are reset for each step.
	answers      []answer
	sentToLeader []replica.Send // messages to the leader that are not yet matched to a request
	replies      []*replica.PeerReply
	claimed      uint64 // entries up to this index are matched to requests
	certain      bool   // the leader and members were as in Checker.after for all of the step's requests
}

// sender identifies one incarnation of a server that forwards requests to this one. The field "first" tells
// incarnations apart: it is the server's first nonce, chosen at random on each boot (replica.Forward.First).
type sender struct {
	id    raft.ID
	first uint64
}

// forwardWindow models how a server detects duplicates among the requests that one sender forwards to it.
//
// The sender numbers its requests consecutively. The server remembers which numbers it has seen, but only
// within a sliding window of Bounds.Forwards numbers.
type forwardWindow struct {
	latest uint64 // the highest number seen so far, at which the window ends
	seen   map[uint64]bool
}

func newRequests(found *replica.Disk) requests {
	return requests{startTerm: found.Hard.Term, senders: map[sender]*forwardWindow{}, lacksLeases: map[raft.ID]bool{}}
}

// checkRequests checks how the server handled each open request in this step. It also checks for leaks: the
// server must not keep records of requests that ended long ago.
func (ck *Checker) checkRequests() {
	r := &ck.requests
	noneOpen := len(r.open) == 0 && ck.after.Open == 0
	if noneOpen && !ck.batched && ck.inputs[0].Message != nil {
		return // fast path: a Raft message while no request is open
	}
	ck.collectRequests()
	for i := range r.open {
		q := &r.open[i]
		a := r.answerTo(q)
		ck.checkRequest(q, a)
		q.answered = a != nil
	}
	if len(r.answers) > 0 {
		r.open = slices.DeleteFunc(r.open, func(q request) bool { return q.answered })
	}
	for len(r.recent) > 0 && ck.ticked && r.recent[0] <= ck.clock {
		r.recent = r.recent[1:]
	}
	// Check for leaks. View.Tracked is the total number of entries in the maps and slices in which the server
	// tracks requests. One request can appear in several of these, so allow three entries for each request
	// whose deadline has not passed. Older requests must have left no entries behind.
	switch a := ck.after; {
	case a.Open != len(r.open):
		ck.fail(ruleRequestRouting, "has %d open requests, but owes %d answers", a.Open, len(r.open))
	case a.Tracked > 3*len(r.recent):
		ck.fail(ruleSizeLimits, "keeps %d rows about requests, although only %d are recent", a.Tracked, len(r.recent))
	}
}

// collectRequests gathers three things from the step: the requests that arrived, the server's answers, and
// the messages with which the server passed requests on to the leader.
func (ck *Checker) collectRequests() {
	r, b, a := &ck.requests, ck.before, ck.after
	r.answers = r.answers[:0]
	r.sentToLeader = r.sentToLeader[:0]
	r.replies = r.replies[:0]
	r.claimed = b.LastIndex
	reconfigured := a.ConfigurationIndex != b.ConfigurationIndex
	r.certain = !(ck.leaderChanged && reconfigured)
	if ck.batched {
		unchanged := a.electionState() == b.electionState() && a.Transferring == b.Transferring
		r.certain = unchanged && !reconfigured && !ck.mayHaveLostLeader()
	}
	if ck.leaderChanged && slices.ContainsFunc(r.open, func(q request) bool {
		return q.stage == stageUnknown && q.kind <= kindChange
	}) {
		r.certain = false // that request may restart, and its entry or message could be matched to another request
	}
	for i := range ck.inputs {
		ck.recordRequestInput(&ck.inputs[i])
	}
	asked := 0
	for _, e := range ck.effects {
		switch e := e.(type) {
		case replica.Reply:
			r.answers = append(r.answers, answer{Reply: e})
		case replica.Send:
			switch m := e.Errand.(type) {
			case *replica.PeerReply:
				one := answer{
					Reply: replica.Reply{ID: m.Nonce, Result: m.Result, Err: m.Err}, from: e.To, index: m.Index,
				}
				if m.Configuration != nil {
					one.Configuration = *m.Configuration
				}
				r.answers = append(r.answers, one)
			case *replica.ReadIndexRequest:
				asked++
				r.sentToLeader, r.recent = append(r.sentToLeader, e), append(r.recent, ck.clock+ck.cfg.RequestTimeout)
			case *replica.Forward:
				r.sentToLeader = append(r.sentToLeader, e)
			}
		}
	}
	if asked > 2 { // at most one request for lease reads, and one for all other reads
		ck.fail(ruleReadBatching, "asked its leader for a read index %d times in one step", asked)
	}
}

// mayHaveLostLeader reports whether a follower may have lost its leader briefly, in the middle of a step with
// several inputs. That happens if its election timer fires, and a later input is a message from the leader.
// The states before and after the step then show no sign of the loss.
func (ck *Checker) mayHaveLostLeader() bool {
	timesOut := func(in Input) bool { return in.Input == replica.TimeOut{} }
	if !ck.batched || !ck.ticked || ck.before.Role == raft.Leader {
		return false
	}
	return ck.before.Wait <= ck.elapsed || slices.ContainsFunc(ck.inputs, timesOut)
}

// recordRequestInput looks at one input that the server has handled, and records whatever it means for the open
// requests. Three kinds of input matter:
//   - a new request from a client or a peer, unless the server must ignore it as a possible duplicate;
//   - a peer's reply to a request from this server;
//   - a notice of which command formats a peer supports, which decides whether some requests must be refused.
func (ck *Checker) recordRequestInput(in *Input) {
	r := &ck.requests
	var q request
	switch x := in.Input.(type) {
	case replica.Knows:
		r.lacksLeases[x.Server] = x.Commands < kv.WithLeases
		r.certain = r.certain && !ck.batched
		return
	case replica.Request:
		q = request{
			id: x.ID, change: x.Change, mayForward: x.Forward && x.Transfer == nil,
			needsLeases: needsLeaseSupport(&x.Command), malformed: in.Malformed,
		}
		switch {
		case x.Read != nil:
			q.kind, q.consistency = kindRead, x.Read.Consistency
		case x.Watch != nil:
			q.kind, q.after = kindWatch, x.Watch.After
		case x.Transfer != nil:
			q.kind, q.to = kindTransfer, x.Transfer.To
			r.certain = r.certain && !(ck.batched && ck.ticked) // one transfer may end and the next begin
		}
	case replica.Received:
		switch m := in.Errand.(type) {
		case *replica.Forward:
			if ck.recordForward(x.From, m) {
				return
			}
			q = request{
				id: m.Nonce, from: x.From, change: m.Change,
				needsLeases:        m.Command != nil && needsLeaseSupport(m.Command),
				fromOldIncarnation: m.Term <= r.startTerm,
			}
		case *replica.ReadIndexRequest:
			q = request{id: m.Nonce, from: x.From, kind: kindRead}
			if m.Lease {
				q.consistency = replica.Lease
			}
			for i := range r.open {
				if other := &r.open[i]; other.id == q.id && other.from == q.from {
					other.hasDuplicate, q.hasDuplicate = true, true
				}
			}
		case *replica.PeerReply:
			r.replies = append(r.replies, m)
			return
		default:
			return
		}
	default:
		return
	}
	if q.change != nil {
		q.kind = kindChange
	}
	q.deadline = ck.clock + ck.cfg.RequestTimeout
	r.open, r.recent = append(r.open, q), append(r.recent, q.deadline)
}

func needsLeaseSupport(c *kv.Command) bool { return c.Lease != 0 || c.Op == kv.Renew }

// recordForward records a request that a peer has forwarded, and reports whether the server must ignore it.
// The server ignores duplicates. It also ignores any request that is too old to be checked for duplication;
// see forwardWindow.
func (ck *Checker) recordForward(from raft.ID, m *replica.Forward) bool {
	f := ck.requests.senders[sender{from, m.First}]
	if f == nil {
		f = &forwardWindow{seen: map[uint64]bool{}}
		ck.requests.senders[sender{from, m.First}] = f
	}
	// A sender's nonces count up from a random start, m.First.
	number := m.Nonce - m.First
	repeated := f.seen[number] || number+uint64(ck.cfg.Bounds.Forwards) <= f.latest
	f.latest, f.seen[number] = max(f.latest, number), true
	return repeated
}

// answerTo returns the answer that a request got in the step, or nil.
func (r *requests) answerTo(q *request) *answer {
	for i := range r.answers {
		if a := &r.answers[i]; !a.matched && a.ID == q.id && a.from == q.from {
			a.matched = true
			return a
		}
	}
	return nil
}
