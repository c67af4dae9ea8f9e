package server

import (
	"context"
	"sync/atomic"
	"time"

	"senkei/node/api"
	"senkei/node/limits"
	"senkei/node/raft"
	"senkei/node/replica"
)

// This file holds the queues that feed the event loop. Server.Do queues the requests of this server's
// clients, and the inbox type queues the messages from peers. The queues are bounded, and a full queue
// refuses or drops its input instead of blocking.

// request is a client's request, queued for the loop.
type request struct {
	replica.Request
	answer chan<- replica.Reply // buffered, so that the loop never blocks
}

// Do hands a request to the loop and waits for the reply. It refuses the request while Config.Bootstrap contradicts the
// cluster's founders; see [Server.checkFounders].
func (s *Server) Do(ctx context.Context, r replica.Request) replica.Reply {
	if s.refusesClients.Load() {
		return replica.Reply{Err: &replica.Error{Code: replica.NoLeader, Definite: true}}
	}

	began := time.Now()
	reply := s.do(ctx, r)
	s.metrics.observeRequest(r, reply.Err, time.Since(began))
	return reply
}

// do hands a request to the loop and waits for the reply, without recording metrics.
//
// If the request cannot be queued, it will never run, so the error has Definite set. Once it is queued, a
// timeout or shutdown leaves the outcome unknown, so Definite is false.
func (s *Server) do(ctx context.Context, r replica.Request) replica.Reply {
	select {
	case <-s.ended:
		return replica.Reply{Err: &replica.Error{Code: api.Stopping, Definite: true}}
	default:
	}
	answer := make(chan replica.Reply, 1)
	select {
	case s.requests <- request{r, answer}:
	default:
		return replica.Reply{Err: &replica.Error{Code: replica.Overloaded, Definite: true}}
	}
	select {
	case reply := <-answer:
		return reply
	case <-ctx.Done():
		return replica.Reply{Err: &replica.Error{Code: replica.Timeout}}
	case <-s.ended:
	}
	select {
	case reply := <-answer: // it arrived just before the shutdown
		return reply
	default:
		return replica.Reply{Err: &replica.Error{Code: api.Stopping}}
	}
}

// inbox queues the messages from peers. When a queue is full, the inbox drops new messages, since Raft tolerates loss.
type inbox struct {
	raft    frameQueue // Raft's own messages
	clients frameQueue // messages about client requests
	dropped atomic.Int64
}

// frameQueue is a queue bounded by number and size.
type frameQueue struct {
	queue chan receivedFrame
	bytes atomic.Int64
}

type receivedFrame struct {
	replica.Received
	at time.Time
}

func newInbox(sizeMax int) *inbox {
	return &inbox{raft: frameQueue{queue: make(chan receivedFrame, sizeMax)},
		clients: frameQueue{queue: make(chan receivedFrame, sizeMax)}}
}

func (in *inbox) deliver(from raft.ID, frame []byte) {
	f := &in.clients
	if replica.OfRaft(frame) {
		f = &in.raft
	}
	if f.bytes.Add(int64(len(frame))) <= limits.ReceivedBytesMax {
		select {
		case f.queue <- receivedFrame{replica.Received{From: from, Data: frame}, time.Now()}:
			return
		default:
		}
	}
	f.bytes.Add(-int64(len(frame)))
	in.dropped.Add(1)
}

// addRaftMessage adds m to the inputs of the current loop iteration, and subtracts its size from the Raft
// queue's byte count. Call it right after taking m off that queue.
func (in *inbox) addRaftMessage(r *round, m receivedFrame) {
	in.raft.bytes.Add(-int64(len(m.Data)))
	r.add(m.Received, len(m.Data))
}

// addClientMessage adds m to the inputs of the current loop iteration. m is a message that a peer sent on a
// client's behalf, such as a forwarded write. The caller must have just taken m off the queue in.clients, because
// addClientMessage subtracts m's size from that queue's total.
//
// A message that has waited longer than timeout is dropped instead. This keeps a server that has fallen behind
// from spending all its time on expired requests.
func (in *inbox) addClientMessage(r *round, m receivedFrame, timeout time.Duration) {
	in.clients.bytes.Add(-int64(len(m.Data)))
	if time.Since(m.at) > timeout {
		in.dropped.Add(1)
		return
	}
	r.addClientInput(m.Received, len(m.Data))
}
