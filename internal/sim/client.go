package sim

import (
	"context"
	"errors"
	"fmt"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/node/replica"
)

// This file simulates the clients. An operation consists of one or more requests. Each request is sent once,
// and again on every retry; each sending is called an attempt.
//
// A client may report a definite failure only if it knows that every attempt of the request had no effect.
// Otherwise the history could show a write as failed although it took effect.
//
// Saved failures must replay exactly, and they depend on the random draws in this file; see random.go.

// Clients configures the simulated clients.
//
// This struct is part of saved plans, such as failure.json, so its JSON names must not change (see
// docs/compatibility.md).
type Clients struct {
	// OpTimeout is the time after which an operation ends with an unknown outcome.
	OpTimeout time.Duration `json:"op_timeout"`
	// RetryAfter is how long a client waits for one node before it retries at the next node. Zero disables
	// retries.
	//
	// If the Sessions field is set, a retried write keeps its sequence number, so the write takes effect at
	// most once.
	RetryAfter time.Duration `json:"retry_after"`
	// PauseMax caps the exponential backoff between retries. Zero keeps the pause constant.
	PauseMax time.Duration `json:"pause_max,omitzero"`
	Sessions bool          `json:"sessions"` // give writes session sequence numbers
	// SkipNumbers imitates a careless client. After a write definitely fails, a normal client reuses that
	// write's sequence number, but this client takes the next one.
	//
	// This matters if the client's very first write fails, because its next write then carries number 2.
	// Servers open a session only when they see number 1, so they answer "session expired", and the client
	// cannot tell whether that write took effect.
	SkipNumbers bool `json:"skip_numbers"`
	LeaseReads  bool `json:"lease_reads"` // use lease reads

	// A request or reply takes between DelayMin and DelayMax to arrive. Loss is the chance that it never
	// arrives, in parts of 10,000.
	DelayMin time.Duration `json:"delay_min"`
	DelayMax time.Duration `json:"delay_max"`
	Loss     int           `json:"loss"`
}

// A session holds the counters of one client process.
type session struct {
	ops uint64 // operations begun
	seq uint64 // sequence number of the latest write
}

// operation is a client operation in progress.
type operation struct {
	w       *World
	process history.Process
	ordinal uint64 // 1 for the process's first operation, 2 for its second, and so on
	in      history.Input

	request      clientRequest
	slot         int // the node being tried, as an index into World.slots
	attempt      int // number of the current attempt, counted over all requests
	firstAttempt int // first attempt of the current request; replies to earlier ones are ignored
	// inDoubt is the number of attempts that may have taken effect, or may still do so. An attempt counts
	// until a reply says that it definitely failed.
	inDoubt int
	lastErr error // latest error that a node returned
	ended   bool
}

var errTimeout = errors.New("no answer in time")

// Invoke starts an operation, which the client process p sends to node n. The result is later returned by
// [World.Await].
//
// If an operation ends with an unknown outcome, its process must not be used again.
func (w *World) Invoke(p history.Process, n history.NodeID, in history.Input) {
	slot := w.slot(n)
	if slot == nil {
		panic(fmt.Sprintf("sim: process %d invokes on %q, which is not a node", p, n))
	}
	ofProcess := w.sessions[p]
	if ofProcess == nil {
		ofProcess = &session{}
		w.sessions[p] = ofProcess
	}
	ofProcess.ops++
	op := &operation{w: w, process: p, ordinal: ofProcess.ops, in: in, slot: slot.number}
	first, err := w.program.firstRequest(p, in)
	if err != nil {
		op.end(history.Output{}, fmt.Errorf("%w: %w", err, cluster.ErrNoEffect))
		return
	}
	w.Call(w.now+w.opts.Clients.OpTimeout, op.expire)
	op.begin(first)
}

// begin makes q the operation's current request, and sends the first attempt.
func (o *operation) begin(q clientRequest) {
	o.request = q
	o.inDoubt = 0
	o.firstAttempt = o.attempt + 1
	q.begin()
	o.sendAttempt()
}

// sendAttempt sends the request to the node that the operation is currently trying.
func (o *operation) sendAttempt() {
	o.attempt++
	o.inDoubt++
	attempt := o.attempt
	if wait := o.w.opts.Clients.RetryAfter; wait > 0 {
		o.afterDelay(wait, func() { o.handleFailure(errTimeout, nil) })
	}
	o.transmit(attempt, toServer, o.w.slots[o.slot].clientLoss.Requests, o.w.trace.requestEvent(o),
		func() { o.deliverRequest(attempt) })
}

// afterDelay schedules a call of "do" after the given delay. The call is skipped if by then the operation has
// ended or has moved on to another attempt.
func (o *operation) afterDelay(after time.Duration, do func()) {
	attempt := o.attempt
	o.w.Call(o.w.now+after, func() {
		if !o.ended && o.attempt == attempt {
			do()
		}
	})
}

// The direction in which a message travels. A request goes toServer, and a reply goes toClient.
const toServer, toClient = 0, 1

// transmit sends a request or a reply over the simulated network, and calls arrive on delivery. The message
// is lost if cut is true, and may also be lost at random.
//
// The argument m is the trace event for the message. Before transmit records the event, it fills in the
// client process, the send and arrival times, and whether the message was lost.
func (o *operation) transmit(attempt int, direction uint64, cut bool, m history.TraceEvent, arrive func()) {
	cfg := o.w.opts.Clients
	d := rng(draw(o.w.seed, drawClient, uint64(o.process), o.ordinal, uint64(attempt)<<1|direction))
	lost := d.chance(cfg.Loss)
	at := o.w.now + d.between(cfg.DelayMin, cfg.DelayMax)
	m.Process = o.process
	m.At = o.w.now
	m.Arrived = at
	if lost || cut {
		m.Lost = lostDropped
	} else {
		o.w.Call(at, arrive)
	}
	o.w.trace.recordMessage(m)
}

// deliverRequest is called when a request arrives at a node. It hands the request to the server that
// currently runs as that node. If the server is down, the client gets a "connection refused" reply.
func (o *operation) deliverRequest(attempt int) {
	s := o.w.slots[o.slot].server
	if s.process == nil {
		o.sendReply(attempt, s, reply{err: &replica.Error{Code: codeRefused, Definite: true}})
		return
	}
	o.w.deliverRequest(s, o.request, func(r reply) { o.sendReply(attempt, s, r) })
}

const (
	codeRefused replica.Code = "connection refused"
	codeReset   replica.Code = "connection reset"
)

// sendReply sends a reply back to the client.
func (o *operation) sendReply(attempt int, from *server, r reply) {
	o.transmit(attempt, toClient, from.slot.clientLoss.Answers, o.w.trace.replyEvent(o, from, r),
		func() { o.handleReply(attempt, r) })
}

// handleReply handles a reply that has reached the client. Each retry of a request is a new attempt, and
// attempt says which one the reply answers.
func (o *operation) handleReply(attempt int, r reply) {
	// Ignore late replies to requests that are already finished.
	if o.ended || attempt < o.firstAttempt {
		return
	}
	// A success completes the request, whichever attempt it answers.
	if r.err == nil {
		next, out, err := o.request.after(r)
		if next == nil {
			o.end(out, err)
		} else {
			o.begin(next)
		}
		return
	}
	if r.err.Definite {
		o.inDoubt--
	}
	// Only an error from the latest attempt leads to a retry or a failure.
	if attempt == o.attempt {
		o.handleFailure(errors.New(string(r.err.Code)), r.redirect)
	}
}

// handleFailure retries the current request after a failed attempt. The retry goes to the node redirect, or
// to the next node if redirect is nil.
//
// If retries are disabled, or if a retry would be unsafe, handleFailure ends the operation instead. A retry
// is unsafe if it could apply a write twice.
func (o *operation) handleFailure(err error, redirect *slot) {
	cfg := o.w.opts.Clients
	if !errors.Is(err, errTimeout) {
		o.lastErr = err
	}
	canRetry := cfg.RetryAfter > 0 && (o.inDoubt == 0 || o.request.isRetrySafe())
	if !canRetry {
		o.end(history.Output{}, o.request.failure(err, o.inDoubt == 0))
		return
	}
	o.slot = (o.slot + 1) % len(o.w.slots)
	if redirect != nil {
		o.slot = redirect.number
	}
	o.afterDelay(o.backoff(), o.sendAttempt)
}

// backoff returns the pause before a retry. The pause doubles each time the client has tried all nodes.
func (o *operation) backoff() time.Duration {
	rounds := (o.attempt - o.firstAttempt) / len(o.w.slots)
	return max(minBackoff, min(minBackoff<<min(rounds, 16), o.w.opts.Clients.PauseMax))
}

// minBackoff is the minimum backoff. It keeps a client from trying all nodes in one instant.
const minBackoff = 10 * time.Millisecond

// expire ends the operation with an unknown outcome when OpTimeout has passed.
func (o *operation) expire() {
	if o.ended {
		return
	}
	err := errTimeout
	if o.w.opts.Node != nil && o.lastErr != nil {
		err = fmt.Errorf("%w; before, a node said: %w", err, o.lastErr)
	}
	o.end(history.Output{}, o.request.failure(err, false))
}

func (o *operation) end(out history.Output, err error) {
	o.ended = true
	o.w.complete(cluster.Completion{Process: o.process, Output: out, Err: err})
}

// LoseClients sets which traffic between clients and the nodes is dropped: requests, replies,
// both or neither.
func (w *World) LoseClients(_ context.Context, lost cluster.ClientLoss, nodes ...history.NodeID) error {
	return w.forEachServer(nodes, func(s *server) error {
		s.slot.clientLoss = lost
		return nil
	})
}

// Answers returns nil if the node is running and clients can reach it.
func (w *World) Answers(_ context.Context, n history.NodeID) error {
	return w.forEachServer([]history.NodeID{n}, func(s *server) error {
		if s.process == nil || s.paused || s.slot.clientLoss != (cluster.ClientLoss{}) {
			return errTimeout
		}
		return nil
	})
}
