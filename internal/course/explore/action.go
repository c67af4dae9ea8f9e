package explore

import "senkei/node/raft"

// kind is the type of an action. An action is one step of the explored cluster, and happens at a single server.
//
// There is no action for losing a message, because the explorer can simply never deliver the message. No
// invariant looks at messages in flight, so an explicit loss would only make traces longer.
//
// There is no general "wait" action either, because the passing of time affects safety in only two ways:
//   - A server campaigns. The timeOut action models this.
//   - A server gives up on its leader, and so answers a Vote or PreVote of a higher term differently. The flag
//     input.leaderTimedOut models this.
type kind uint8

const (
	timeOut   kind = iota // the election timer fires, and the server campaigns
	heartbeat             // a leader's heartbeats are due
	propose               // a client proposes an entry to a leader
	crash                 // the server crashes and restarts from its durable state
	finish                // the disk finishes its oldest write
	deliver               // the server receives a message
)

// input is an action to apply to one server, such as a timeout or the delivery of a particular message.
type input struct {
	kind kind
	// leaderTimedOut advances the receiver's clock by one election timeout just before a message is delivered.
	// This lets the search explore a vote request that arrives after the receiver has given up on its leader.
	// (If the receiver is the leader, it steps down.) Only deliver actions use this flag.
	leaderTimedOut bool
	// syncDisk makes this action's writes durable at once. Without it, they stay pending until a later
	// finish action. The explorer sets it only if no older writes are pending.
	syncDisk bool
	argument uint32 // for deliver, the message's ID; for propose, the proposal's number, from 1
}

// move is one step that the search can take: it gives an input to the server with the given index.
type move struct {
	server uint8
	input
}

// successors calls visit once for each move that is possible in w, and passes the cluster state that the move
// leads to. If the move fails an assertion in package raft, the panicked argument holds the assertion's
// message.
func (ex *explorer) successors(w *clusterState, visit func(m move, to clusterState, panicked string)) {
	for i := range ex.names {
		s := ex.servers.items[w.server[i]]
		try := func(in input) {
			m := move{uint8(i), in}
			to, panicked := ex.step(w, m)
			visit(m, to, panicked)
			if len(s.writes) == 0 && panicked == "" && len(ex.servers.items[to.server[i]].writes) > 0 {
				m.syncDisk = true
				to, panicked = ex.step(w, m)
				visit(m, to, panicked)
			}
		}
		ex.tryLocalActions(w, s, try)
		ex.tryDeliveries(w, s, try)
	}
}

// tryLocalActions tries the actions that involve no incoming message.
func (ex *explorer) tryLocalActions(w *clusterState, s *server, try func(input)) {
	if s.raft.Role() == raft.Leader {
		try(input{kind: heartbeat})
		if n := ex.histories.items[w.history].proposed; int(n) < ex.options.Entries {
			try(input{kind: propose, argument: uint32(n) + 1})
		}
	}
	if int(s.raft.Term()) <= ex.options.Terms {
		try(input{kind: timeOut})
	}
	if len(s.writes) > 0 {
		try(input{kind: finish})
	}
	try(input{kind: crash})
}

// tryDeliveries tries to deliver each message that was ever sent to s. This includes messages that s has
// already received.
func (ex *explorer) tryDeliveries(w *clusterState, s *server, try func(input)) {
	for i := range ex.names {
		for _, n := range ex.outboxes.items[w.outbox[i]] {
			m := &ex.messages.items[n]
			if m.To != s.id {
				continue
			}
			try(input{kind: deliver, argument: n})
			asksForVote := m.Type == raft.Vote || m.Type == raft.PreVote
			if asksForVote && m.Term > s.raft.Term() && s.raft.HeardLeaderRecently() {
				try(input{kind: deliver, argument: n, leaderTimedOut: true})
			}
		}
	}
}
