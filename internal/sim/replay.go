package sim

import "senkei/node/replica"

// This file delivers old messages a second time, as configured by Network.Echo.
//
// A stale message does the most harm just after its receiver has restarted or changed its role or term, and
// random delays seldom hit that moment. The network therefore keeps the latest message of each kind from each
// sender, and delivers some of them again at exactly such a moment.
//
// Saved failures must replay exactly, and they depend on the random draws in this file; see random.go.

// savedMessage is a delivered message that is kept for replay.
type savedMessage struct {
	from   *server
	packet packet
}

// saveForReplay keeps a copy of p, so that the network can later deliver it again as a stale duplicate. The copy
// replaces the previous message of the same kind and sender.
func (n *network) saveForReplay(from, to *server, p packet) {
	for i := range to.savedMessages {
		if old := &to.savedMessages[i]; old.from == from && old.packet.messageKind() == p.messageKind() {
			old.packet = p
			return
		}
	}
	to.savedMessages = append(to.savedMessages, savedMessage{from, p})
}

// messageKind classifies p, a message of the reference node. The network saves one message of each kind from each
// sender, so that it can deliver the message again later.
//
// The kind depends on the message's type, and on whether the message is a refusal. For example, a successful and a
// refused AppendReply are of different kinds.
func (p *packet) messageKind() int {
	switch p.rpc.(type) {
	case *replica.Forward:
		return -1
	case *replica.ReadIndexRequest:
		return -2
	case *replica.PeerReply:
		return -3
	}
	if p.message == nil {
		return 0
	}
	if p.message.Refused {
		return 2*int(p.message.Type) + 1
	}
	return 2 * int(p.message.Type)
}

// replayTo picks some of the old messages that were sent to the given server, at random, and delivers them to
// that server again. Most of them arrive within a heartbeat interval.
func (n *network) replayTo(to *server) {
	w := n.w
	d := rng(draw(w.seed, drawReplay, uint64(to.number), uint64(to.epoch), to.steps))
	for _, old := range to.savedMessages {
		if d.chance(n.cfg.Echo) {
			within := w.opts.Replica.HeartbeatInterval << d.below(6) / 16
			w.queue.push(w.now+d.between(0, within), event{
				kind: onPacket, server: to, from: old.from, packet: old.packet,
			})
		}
	}
}
