package server

import (
	"context"
	"fmt"
	"slices"
	"time"

	"senkei/node/limits"
	"senkei/node/raft"
	"senkei/node/replica"
)

// inputsMax bounds the inputs of one round.
const inputsMax = 1024

// loop owns the replica. In every round it takes what has arrived, steps the replica and
// carries out the effects; writes it gives to the disk, which says later what is durable.
// It returns nil when ctx ends.
func (s *Server) loop(ctx context.Context) error {
	// Time moves in a fraction of a heartbeat, so that heartbeats are not late.
	interval := min(max(s.cfg.Replica.HeartbeatInterval/4, time.Millisecond), 50*time.Millisecond)
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	var r round
	for {
		r.reset(s.replica.Full())
		select {
		case <-ctx.Done():
			return nil
		case err := <-s.cfg.Storage.Failed():
			return diskFailed(err)
		case err := <-s.disk.failed:
			return diskFailed(err)
		case err := <-s.forgot:
			return err
		case token := <-s.disk.durable:
			r.add(replica.Persisted{Token: token}, 0)
		case request := <-s.requests:
			s.takeRequest(&r, request)
		case m := <-s.inbox.raft.queue:
			s.inbox.takeRaft(&r, m)
		case m := <-s.inbox.clients.queue:
			s.inbox.takeClients(&r, m, s.cfg.Replica.RequestTimeout)
		case knows := <-s.heard:
			r.add(knows, 0)
		case <-ticker.C:
			r.add(replica.Tick{}, 0)
		}
		s.drain(&r, ticker.C)
		s.execute(s.replica.Step(s.now(), r.inputs...))
		s.publish()
	}
}

// round is the inputs that are handled together.
type round struct {
	inputs []replica.Input
	bytes  int
	full   bool // what clients write is refused, which costs next to nothing, and soon, before they are in doubt
}

func (r *round) add(in replica.Input, bytes int) {
	r.inputs = append(r.inputs, in)
	r.bytes += bytes
}

// ask adds what a client asks.
func (r *round) ask(in replica.Input, bytes int) {
	if r.full {
		bytes = 0
	}
	r.add(in, bytes)
}

func (r *round) reset(full bool) {
	clear(r.inputs) // lets go of what they hold
	*r = round{inputs: r.inputs[:0], full: full}
}

func diskFailed(err error) error {
	return fmt.Errorf("disk failed: %w; stopping so as not to serve from a state that may be lost", err)
}

// drain adds the other inputs that have arrived, without waiting: first those the leadership depends on, then client
// requests. It limits both, so that the next round, in which heartbeats may be due, is only slightly delayed.
func (s *Server) drain(r *round, ticks <-chan time.Time) {
	for more := true; more && len(r.inputs) < inputsMax && r.bytes < limits.RoundBytesMax; {
		select {
		case m := <-s.inbox.raft.queue:
			s.inbox.takeRaft(r, m)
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
			s.inbox.takeClients(r, m, s.cfg.Replica.RequestTimeout)
		default:
			return
		}
	}
}

// takeRequest numbers a client's request and remembers who waits for the reply.
func (s *Server) takeRequest(r *round, request request) {
	s.lastID++
	request.ID = s.lastID
	s.waiting[request.ID] = request.answer
	r.ask(request.Request, request.Command.Bytes())
}

// execute carries out effects in their order.
func (s *Server) execute(effects []replica.Effect) {
	writes := s.writes[:0]
	for _, e := range effects {
		switch e := e.(type) {
		case replica.Send:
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

// publish tells the other goroutines how the replica stands, and the transport whom there
// is to talk to.
func (s *Server) publish() {
	now := s.replica.Status()
	now.Peers = s.replica.Peers()
	before := s.status.Swap(&now)
	if reconfigured(*before, now) || now.FirstIndex != before.FirstIndex {
		s.introduce()
	}
	if now.Leader != raft.None && (now.Leader != before.Leader || now.Term != before.Term) {
		s.metrics.leaderChanges.Inc()
	}
	s.trace.changed(*before, now)
}

// reconfigured reports whether another configuration is in force. A new leader's can stand at the index of the one that
// it overwrites.
func reconfigured(before, now replica.Status) bool {
	return now.ConfigurationIndex != before.ConfigurationIndex || !slices.Equal(now.Configuration.Servers, before.Configuration.Servers)
}

// introduce tells the transport where the other servers are. What the operator said of an
// address wins over the configuration, which is the same for all.
func (s *Server) introduce() {
	addrs := map[raft.ID]string{}
	for _, server := range s.replica.Servers().Servers {
		addrs[server.ID] = server.Addr
		if addr, known := s.cfg.PeerAddrs[server.ID]; known {
			addrs[server.ID] = addr
		}
	}
	s.peers.SetPeers(addrs)
}
