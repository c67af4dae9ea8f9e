package sim

import (
	"cmp"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/node/raft"
	"senkei/node/replica"
)

// View is a snapshot of a World, for display. It shares memory with the World, so it must not be
// modified and is valid only until virtual time advances.
type View struct {
	Servers []ServerView   // in the order of Options.Nodes
	Packets []PacketView   // messages in flight, ordered by due time and then by send time
	Held    []PacketView   // held messages, in the order of the calls to Hold
	Cut     []cluster.Link // links that drop all messages, or some kinds
}

// ServerView describes a node's current server.
type ServerView struct {
	Node   history.NodeID
	ID     raft.ID
	Up     bool
	Paused bool
	// Status is the server's current status, such as its role and term. If the server is down, this field and
	// the next describe the state that it would recover from its disk.
	Status replica.Status
	// Inside holds the internal details that Status omits, such as the vote and the log entries.
	Inside replica.Inside
}

// PacketView describes a message in flight. The fields From, To and Number together identify the message. Number is the
// message's sequence number on the link, counted from 1.
type PacketView struct {
	From, To   history.NodeID
	Number     uint64
	Sent, Due  time.Duration
	Kind, Text string // as in history.TraceEvent; empty without a trace
}

// View returns the current state of the world.
func (w *World) View() View {
	v := View{}
	for _, st := range w.slots {
		v.Servers = append(v.Servers, w.serverView(st.server))
	}
	for _, p := range w.queue.heap {
		if e := w.queue.events[p.event]; e.kind == onPacket {
			v.Packets = append(v.Packets, w.packetView(e, p.at))
		}
	}
	for _, e := range w.held {
		v.Held = append(v.Held, w.packetView(e, w.now))
	}
	slices.SortFunc(v.Packets, func(a, b PacketView) int {
		return cmp.Or(cmp.Compare(a.Due, b.Due), cmp.Compare(a.Sent, b.Sent), cmp.Compare(a.From, b.From),
			cmp.Compare(a.To, b.To), cmp.Compare(a.Number, b.Number))
	})
	for from, rules := range w.network.faults {
		for to, r := range rules {
			if r.cut || len(r.kinds) > 0 {
				v.Cut = append(v.Cut, cluster.Link{From: w.slots[from].node, To: w.slots[to].node})
			}
		}
	}
	return v
}

func (w *World) packetView(e event, due time.Duration) PacketView {
	p := PacketView{
		From: e.from.slot.node, To: e.server.slot.node, Number: e.packet.number, Sent: e.packet.sentAt, Due: due,
	}
	if m := w.trace.at(e.packet.tracePos); m != nil {
		p.Kind, p.Text = m.Kind, m.Text
	}
	return p
}

func (w *World) serverView(s *server) ServerView {
	v := ServerView{Node: s.slot.node, ID: s.id, Up: s.process != nil, Paused: s.paused}
	if v.Up {
		v.Status, v.Inside = s.status, s.process.internalState()
	} else {
		v.Status, v.Inside = w.program.recoveredState(s)
	}
	return v
}

// Next returns the time of the next event, or false if there is none.
func (w *World) Next() (time.Duration, bool) { return w.queue.next() }
