package server

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"time"

	"senkei/node/limits"
	"senkei/node/raft"
	"senkei/node/replica"
)

// This file holds the event loop, the only goroutine that calls Replica.Step. The loop must not wait for the
// disk, a peer or a client, because that would delay heartbeats. A new kind of replica.Effect needs a case in
// Server.execute.

// inputsMax bounds the number of inputs in one iteration of the event loop. The bound applies separately to
// Raft's inputs and to client requests (see Server.drain), so an iteration handles up to twice this many.
const inputsMax = 1024

// loop owns the replica. Each iteration collects the available inputs, steps the replica and carries out the
// effects. It does not wait for the disk: the disk writer reports back when a write is durable. loop returns
// nil when ctx ends.
func (s *Server) loop(ctx context.Context) error {
	ticker := time.NewTicker(replica.TickInterval(s.cfg.Replica.HeartbeatInterval))
	defer ticker.Stop()
	alwaysReady := make(chan struct{})
	close(alwaysReady)
	var r round
	for {
		r.reset(s.replica.Full())

		// While committed entries wait to be applied, step the replica even without an input.
		var backlog <-chan struct{}
		if s.replica.HasBacklog() {
			backlog = alwaysReady
		}

		select {
		case <-ctx.Done():
			return nil
		case err := <-s.cfg.Storage.Failed():
			return diskFailed(err)
		case err := <-s.disk.failed:
			return diskFailed(err)
		case err := <-s.dataLoss:
			return err
		case token := <-s.disk.durable:
			r.add(replica.Persisted{Token: token}, 0)
		case request := <-s.requests:
			s.takeRequest(&r, request)
		case m := <-s.inbox.raft.queue:
			s.inbox.addRaftMessage(&r, m)
		case m := <-s.inbox.clients.queue:
			s.inbox.addClientMessage(&r, m, s.cfg.Replica.RequestTimeout)
		case knows := <-s.generations:
			r.add(knows, 0)
		case <-ticker.C:
			r.add(replica.Tick{}, 0)
		case <-backlog:
		}

		// The first input wakes the loop ahead of the handlers that are ready to run. If they go first, their requests
		// share this iteration's messages and its write to the disk.
		runtime.Gosched()
		s.drain(&r, ticker.C)
		s.execute(s.replica.Step(s.now(), r.inputs...))
		s.publish()
	}
}

// round holds the inputs that one iteration of the event loop passes to Replica.Step.
type round struct {
	inputs       []replica.Input
	bytes        int
	isOverloaded bool // the leader is overloaded and refuses all writes; see addClientInput
}

func (r *round) add(in replica.Input, bytes int) {
	r.inputs = append(r.inputs, in)
	r.bytes += bytes
}

// addClientInput adds a client's request of the given size to this iteration of the event loop.
func (r *round) addClientInput(in replica.Input, bytes int) {
	// Large writes are slow to process, so each iteration takes client requests only up to a total size of
	// limits.RoundBytesMax. But an overloaded leader will just refuse a write, which is quick at any size. So in
	// that case, do not count the size.
	if r.isOverloaded {
		bytes = 0
	}
	r.add(in, bytes)
}

func (r *round) reset(isOverloaded bool) {
	clear(r.inputs) // frees the inputs' data
	*r = round{inputs: r.inputs[:0], isOverloaded: isOverloaded}
}

func diskFailed(err error) error {
	return fmt.Errorf("disk failed: %w; stopping so as not to serve from a state that may be lost", err)
}

// drain collects the waiting inputs for one iteration of the event loop. It does not block. Raft messages,
// finished disk writes and ticks come first, because a leader needs them to stay in office. Client requests
// come second.
//
// Each of the two passes is limited in count and bytes, because a long iteration would delay heartbeats.
func (s *Server) drain(r *round, ticks <-chan time.Time) {
	for more := true; more && len(r.inputs) < inputsMax && r.bytes < limits.RoundBytesMax; {
		select {
		case m := <-s.inbox.raft.queue:
			s.inbox.addRaftMessage(r, m)
		case token := <-s.disk.durable:
			r.add(replica.Persisted{Token: token}, 0)
		case <-ticks:
			r.add(replica.Tick{}, 0)
		default:
			more = false
		}
	}
	inputs, bytes := len(r.inputs), r.bytes
	for len(r.inputs) < inputs+inputsMax && r.bytes < bytes+limits.RoundBytesMax {
		select {
		case request := <-s.requests:
			s.takeRequest(r, request)
		case m := <-s.inbox.clients.queue:
			s.inbox.addClientMessage(r, m, s.cfg.Replica.RequestTimeout)
		default:
			return
		}
	}
}

// takeRequest adds a client's request to the inputs of the current loop iteration. It gives the request an
// ID, and saves the reply channel in s.waiting.
func (s *Server) takeRequest(r *round, request request) {
	s.lastID++
	request.ID = s.lastID
	s.waiting[request.ID] = request.answer
	r.addClientInput(request.Request, request.Command.Bytes())
}

// execute carries out effects in their order.
func (s *Server) execute(effects []replica.Effect) {
	writes := s.writes[:0]
	for _, e := range effects {
		switch e := e.(type) {
		case replica.Send:
			if s.withhold(e) {
				continue
			}
			if e.Message != nil {
				s.peers.Send(e.To, e.Data)
			} else {
				s.peers.SendBehind(e.To, e.Data)
			}
		case replica.Persist, replica.Stage, replica.Compact, replica.Apply:
			writes = append(writes, e)
		case replica.Reply:
			answer, open := s.waiting[e.ID]
			if !open {
				panic(fmt.Sprintf("server: a second reply to request %d", e.ID))
			}
			answer <- e
			delete(s.waiting, e.ID)
		case replica.Note:
			s.log.Info(e.Message, e.Attrs...)
		default:
			panic(fmt.Sprintf("server: effect %T", e))
		}
	}
	if len(writes) > 0 {
		s.disk.write(writes...)
	}
	clear(writes)
	s.writes = writes
}

// publish makes the replica's status available to other goroutines, and updates the transport's peers.
func (s *Server) publish() {
	now := s.replica.Status()
	now.Peers = s.replica.Peers()
	before := s.status.Swap(&now)
	if reconfigured(*before, now) || now.FirstIndex != before.FirstIndex {
		s.updatePeers()
	}
	if reconfigured(*before, now) {
		s.warnOfOverrides(now.Configuration)
	}
	leaderChanged := now.Leader != before.Leader || now.Term != before.Term
	if now.Leader != raft.None && leaderChanged {
		s.metrics.leaderChanges.Inc()
	}
	s.trace.recordChange(*before, now)
}

// reconfigured reports whether the configuration has changed. Comparing the log indices is not enough, because a new
// leader can write a different configuration at the same index.
func reconfigured(before, now replica.Status) bool {
	return now.ConfigurationIndex != before.ConfigurationIndex ||
		!slices.Equal(now.Configuration.Servers, before.Configuration.Servers)
}

// updatePeers gives the transport the other servers' addresses. Config.PeerAddrs overrides the addresses
// in the shared configuration.
func (s *Server) updatePeers() {
	addrs := map[raft.ID]string{}
	for _, server := range s.replica.Servers().Servers {
		addrs[server.ID] = server.Addr
		if addr, known := s.cfg.PeerAddrs[server.ID]; known {
			addrs[server.ID] = addr
		}
	}
	s.peers.SetPeers(addrs)
}
