package sim

import (
	"slices"
	"time"

	"senkei/harness/cluster"
)

// Network configures the links between servers: their delays, and the chances that a message is lost,
// duplicated or reordered. All chances are in parts of 10,000, so 100 means 1%.
//
// This struct is part of saved plans, such as failure.json, so its JSON names must not change (see
// docs/compatibility.md).
type Network struct {
	// Each direction of a link has a fixed delay, drawn from [DelayMin, DelayMax]. Each message gets an additional
	// random delay of up to Jitter. Messages on one link keep their order, unless they are picked for reordering.
	DelayMin time.Duration `json:"delay_min"`
	DelayMax time.Duration `json:"delay_max"`
	Jitter   time.Duration `json:"jitter"`

	Loss      int `json:"loss"`
	Duplicate int `json:"duplicate"`
	Reorder   int `json:"reorder"`
	// ReorderBy is the longest extra delay of a reordered or repeated message.
	ReorderBy time.Duration `json:"reorder_by"`

	// Late is the chance, in parts of 10,000, that a message is delayed so much that later messages overtake
	// it.
	Late int `json:"late,omitempty"`
	// LateBy is the longest extra delay of a late message. It should be long enough for an election to take
	// place meanwhile.
	LateBy time.Duration `json:"late_by,omitempty"`
	// If LateKind is set, only messages of that kind, such as "Append", can be late.
	LateKind string `json:"late_kind,omitempty"`
	// Echo is the chance that an old message is delivered again.
	//
	// For each server, the network saves the latest message of each kind from each sender. Whenever the
	// server restarts, or changes its role or term, each saved message is replayed with this chance.
	Echo int `json:"echo,omitempty"`
	// If CutsSpare is set, messages that are already in flight when their link is cut are still delivered.
	CutsSpare bool `json:"cuts_spare,omitempty"`
}

// link holds the state of the one-way connection from one server to another.
type link struct {
	draws       uint64        // cached drawPrefix for the per-message draws
	delay       time.Duration // fixed delay
	sent        uint64        // messages so far
	lastArrival time.Duration // arrival time of the latest in-order message
	idleAt      time.Duration // under a bandwidth limit, when the backlog will have been sent
	// These two fields measure the messages sent per second, to detect a flood; see baseFloodLimit.
	second     time.Duration // the time of the latest send, as a count of whole seconds
	sentBefore uint64        // the value of link.sent when that second began
}

// linkFaults holds the faults that currently affect the messages from one node to another. The opposite
// direction has its own linkFaults.
type linkFaults struct {
	cut       bool
	kinds     []string // message kinds that are dropped even if the link is not cut
	shape     *cluster.Traffic
	changedAt time.Duration // when a fault last began or ended
}

// network carries messages between servers. network.send decides whether and when a message arrives, and
// schedules an event for that time. The event calls network.deliver, which puts the message in the receiver's
// inbox.
//
// drawDelivery takes all the random numbers for a message from one generator, in a fixed order. If you add or
// reorder a draw there, saved failing runs no longer replay the same way; see random.go.
type network struct {
	w          *World
	cfg        Network
	floodLimit uint64         // messages allowed per link and second; see baseFloodLimit
	faults     [][]linkFaults // indexed by slot number: [from][to]
	// disruptedAt is the time of the latest disruption: a lost message, or an unusually late one. A late
	// message counts at its arrival time, so disruptedAt is in the future while that message is in flight.
	disruptedAt time.Duration
}

func newNetwork(w *World, cfg Network, slots int) *network {
	// A server that sends too many messages per second is reported for flooding the network. A correct server
	// also sends more if it ticks more often, or if extra clients send it random requests (see Visitors), so
	// raise the limit for both.
	n := &network{w: w, cfg: cfg, floodLimit: baseFloodLimit + uint64(4*time.Second/w.opts.Tick)}
	if v := w.opts.Visitors; v.Count > 0 {
		n.floodLimit += 4 * uint64(v.Count) * uint64(time.Second/v.Every)
	}
	n.clear(slots)
	return n
}

// clear removes all link faults.
func (n *network) clear(slots int) {
	n.faults = make([][]linkFaults, slots)
	for i := range n.faults {
		n.faults[i] = slices.Repeat([]linkFaults{{changedAt: n.w.now}}, slots)
	}
}

// link returns the link from one server to another.
func (n *network) link(from, to *server) *link {
	for len(from.links) <= to.number {
		from.links = append(from.links, nil)
	}
	l := from.links[to.number]
	if l == nil {
		d := rng(draw(n.w.seed, drawLink, uint64(from.number), uint64(to.number), 0))
		l = &link{
			delay: d.between(n.cfg.DelayMin, n.cfg.DelayMax),
			draws: drawPrefix(n.w.seed, drawPacket, uint64(from.number), uint64(to.number)),
		}
		from.links[to.number] = l
	}
	return l
}

func (n *network) faultsOn(from, to *server) *linkFaults {
	return &n.faults[from.slot.number][to.slot.number]
}

// baseFloodLimit is how many messages per second one server may send to another, not counting the allowances
// that newNetwork adds. If a server exceeds the total, the simulator crashes that server and reports a "flood".
//
// Without a limit, a bug that answers each message with two more would make the simulator run out of memory.
const baseFloodLimit = 50_000

// send schedules the delivery of a message, which may also be lost or duplicated. describe formats the
// message for the trace.
func (n *network) send(from, to *server, p packet, describe func() (kind, text string)) {
	l := n.link(from, to)
	if second := n.w.now / time.Second; second != l.second {
		l.second, l.sentBefore = second, l.sent
	}
	l.sent++
	if l.sent-l.sentBefore > n.floodLimit {
		from.flooded = to
	}
	d := rng(mix(l.draws, l.sent))
	p.number, p.sentAt = l.sent, n.w.now
	p.tracePos = n.w.trace.recordMessage(n.w.trace.messageEvent(n.w.now, from, to, describe))
	r := n.faultsOn(from, to)
	flappedDown := r.shape != nil && r.shape.Gone(n.w.now)
	if flappedDown || r.drops(p) {
		n.recordLoss(p, lostCut)
		return
	}
	f := n.drawDelivery(l, r, p, &d)
	if f.lost {
		n.recordLoss(p, lostDropped)
		return
	}
	if f.at > n.w.now+n.cfg.DelayMax+n.cfg.Jitter {
		n.disruptedAt = max(n.disruptedAt, f.at)
	}
	n.w.queue.push(f.at, event{kind: onPacket, server: to, from: from, packet: p})
	if f.duplicateAt > 0 {
		n.w.queue.push(f.duplicateAt, event{kind: onPacket, server: to, from: from, packet: p})
	}
}

// lingeringDelayMax is the longest delay that messages keep after it is healed. Later messages queue behind them, so a
// longer one would block a link that counts as healthy.
const lingeringDelayMax = 4 * time.Second

// release makes the messages in flight on the link of f due now, in the order in which they were sent.
func (n *network) release(f *linkFaults) {
	q := &n.w.queue
	for i, item := range q.heap {
		e := &q.events[item.event]
		if e.kind == onPacket && n.faultsOn(e.from, e.server) == f {
			item.at = n.w.now
			q.siftUp(i, item) // moves only items that the loop has passed
			n.link(e.from, e.server).lastArrival = n.w.now
		}
	}
}

// delivery says whether and when a message arrives, as drawn by drawDelivery.
type delivery struct {
	lost            bool
	at, duplicateAt time.Duration // arrival times; duplicateAt is 0 if there is no duplicate
}

// recordLoss records the loss of a message.
func (n *network) recordLoss(p packet, why string) {
	n.disruptedAt = max(n.disruptedAt, n.w.now)
	n.w.trace.recordLoss(p, why)
}

// tolerableLoss is the largest share of messages that may be lost or late on a network that still counts as
// reliable. It is 3%, in units of 0.01%. At this rate, retransmission makes up for the losses within an
// election timeout or two.
const tolerableLoss = 300

// isReliableSince reports whether the network has been reliable enough, since the given time, to expect a server
// to make progress. That is so if no message was lost or late in that period.
//
// A network that is configured to lose, reorder or delay only a few messages (at most tolerableLoss in total)
// always counts as reliable.
func (n *network) isReliableSince(since time.Duration) bool {
	return n.disruptedAt < since || n.cfg.Loss+n.cfg.Reorder+n.cfg.Late <= tolerableLoss
}

// headerBytes is the overhead of each message.
const headerBytes = 40

// maxBacklog is the longest backlog of a bandwidth-limited link. Messages beyond it are lost.
const maxBacklog = time.Second

// drawDelivery decides at random whether a message is lost, when it arrives, and whether it is duplicated.
func (n *network) drawDelivery(l *link, r *linkFaults, p packet, d *rng) delivery {
	traffic := cluster.Traffic{}
	if r.shape != nil {
		traffic = *r.shape
	}
	if d.chance(n.cfg.Loss + 100*traffic.Loss) {
		return delivery{lost: true}
	}
	at := n.w.now + l.delay
	if traffic.Distribution == cluster.Uniform {
		at += traffic.Delay + d.between(0, n.cfg.Jitter+traffic.Jitter)
	} else {
		at += d.between(0, n.cfg.Jitter) + traffic.Late(func(below int64) int64 {
			return int64(d.next() % uint64(below))
		})
	}
	if traffic.Bandwidth > 0 {
		bits := 8 * (len(p.data) + headerBytes)
		l.idleAt = max(l.idleAt, n.w.now) + time.Duration(bits)*time.Millisecond/time.Duration(traffic.Bandwidth)
		if l.idleAt > n.w.now+maxBacklog {
			return delivery{lost: true}
		}
		at += l.idleAt - n.w.now
	}
	switch {
	case n.cfg.Late > 0 && p.hasKind(n.cfg.LateKind) && d.chance(n.cfg.Late):
		at += d.between(0, n.cfg.LateBy)
	case d.chance(n.cfg.Reorder + 100*traffic.Reorder):
		at += d.between(0, n.cfg.ReorderBy+traffic.Delay)
	default:
		at = max(at, l.lastArrival)
		l.lastArrival = at
	}
	f := delivery{at: at}
	if d.chance(n.cfg.Duplicate + 100*traffic.Duplicate) {
		f.duplicateAt = at + d.between(0, n.cfg.ReorderBy)
	}
	return f
}

// kind returns the message's type, such as "Append". It returns "" for the reference node's non-Raft
// messages, and for a message from a user's node that did not name a kind.
func (p packet) kind() string {
	if p.message != nil {
		return p.message.Type.String()
	}
	return p.userKind
}

// hasKind reports whether the message has the given kind. The empty kind matches all messages.
func (p packet) hasKind(kind string) bool { return kind == "" || p.kind() == kind }

// drops reports whether the link drops p, because the link is cut either entirely or for messages of p's kind.
func (f *linkFaults) drops(p packet) bool {
	if f.cut {
		return true
	}
	return len(f.kinds) > 0 && slices.Contains(f.kinds, p.kind())
}

// deliver delivers a message, unless the link has been cut, the receiver is down, or the receiver's inbox is full.
func (n *network) deliver(e *event) {
	to := e.server
	switch {
	case !n.cfg.CutsSpare && n.faultsOn(e.from, to).drops(e.packet):
		n.recordLoss(e.packet, lostCut)
	case to.process == nil:
		n.recordLoss(e.packet, lostDown)
	case len(to.inbox) >= inboxMax:
		n.recordLoss(e.packet, lostFull)
	default:
		n.w.trace.recordArrival(n.w.now, e.packet)
		to.timers.recordReply(e.from, e.packet.message)
		if n.cfg.Echo > 0 {
			n.saveForReplay(e.from, to, e.packet)
		}
		n.w.digest(uint64(to.number), e.packet.data)
		n.w.enqueueInput(to, input{
			kind: inputPacket, from: e.from, data: e.packet.data, message: e.packet.message, rpc: e.packet.rpc,
		})
	}
}
