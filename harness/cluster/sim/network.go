package sim

import (
	"slices"
	"time"

	"senkei/harness/cluster"
)

// Network has the settings of the links between servers: delays, and the chances that a message is lost, repeated or
// reordered. A chance of 100 means 1 %, because chances are given in parts of 10,000.
type Network struct {
	// Each direction of a link has a fixed delay, drawn from [DelayMin, DelayMax]. Each message takes up to Jitter
	// longer. Messages on one link keep their order, except those that Reorder picks.
	DelayMin time.Duration `json:"delay_min"`
	DelayMax time.Duration `json:"delay_max"`
	Jitter   time.Duration `json:"jitter"`

	Loss      int `json:"loss"`
	Duplicate int `json:"duplicate"`
	Reorder   int `json:"reorder"`
	// ReorderBy is the longest extra delay of a reordered or repeated message.
	ReorderBy time.Duration `json:"reorder_by"`

	// Late is the chance that a message of LateKind, or any where that is empty, comes up to LateBy
	// later than it would, while others overtake it: long enough for elections in between.
	Late     int           `json:"late,omitempty"`
	LateBy   time.Duration `json:"late_by,omitempty"`
	LateKind string        `json:"late_kind,omitempty"`
	// Echo is the chance for each old message to come again when its receiver restarts, or gets another role or term.
	Echo int `json:"echo,omitempty"`
	// CutsSpare lets a cut link deliver what is under way on it already.
	CutsSpare bool `json:"cuts_spare,omitempty"`
}

// link is one direction between two servers.
type link struct {
	draws uint64        // the series of its messages
	delay time.Duration // its own
	sent  uint64        // messages so far
	last  time.Duration // when the latest that keeps its order arrives
	free  time.Duration // when it has carried all that was sent, while its bandwidth is limited
	// second is the latest whole second in which it took a message, and sentBefore how many it had taken until then.
	second     time.Duration
	sentBefore uint64
}

// rule is what faults do to one direction between two slots.
type rule struct {
	cut   bool
	kinds []string // of messages that are dropped although the link is not cut
	shape *cluster.Traffic
	since time.Duration // when it last changed
}

// network carries messages between servers.
type network struct {
	w     *World
	cfg   Network
	flood uint64   // floodMessages, and what ticks and visitors may cause in a second
	rules [][]rule // by the numbers of the slots: from, to
	// hampered is until when some message is under way that comes unusually late, or when the latest was lost.
	hampered time.Duration
}

func newNetwork(w *World, cfg Network, slots int) *network {
	n := &network{w: w, cfg: cfg, flood: floodMessages + uint64(4*time.Second/w.opts.Tick)}
	if v := w.opts.Visitors; v.Count > 0 {
		n.flood += 4 * uint64(v.Count) * uint64(time.Second/v.Every)
	}
	n.clear(slots)
	return n
}

// clear ends what faults do.
func (n *network) clear(slots int) {
	n.rules = make([][]rule, slots)
	for i := range n.rules {
		n.rules[i] = slices.Repeat([]rule{{since: n.w.now}}, slots)
	}
}

// link returns the link from one server to another.
func (n *network) link(from, to *server) *link {
	for len(from.links) <= to.number {
		from.links = append(from.links, nil)
	}
	l := from.links[to.number]
	if l == nil {
		d := dice(draw(n.w.seed, drawLink, uint64(from.number), uint64(to.number), 0))
		l = &link{delay: d.between(n.cfg.DelayMin, n.cfg.DelayMax), draws: series(n.w.seed, drawPacket, uint64(from.number), uint64(to.number))}
		from.links[to.number] = l
	}
	return l
}

func (n *network) rule(from, to *server) *rule { return &n.rules[from.slot.number][to.slot.number] }

// floodMessages is how many messages a server may send to another in one second, beyond a few for each tick and each
// visit. Servers that answer each message with two would else fill the simulator's memory.
const floodMessages = 50_000

// send puts a message on its way, once, several times or not at all. describe words it for people.
func (n *network) send(from, to *server, p packet, describe func() (kind, text string)) {
	l := n.link(from, to)
	if second := n.w.now / time.Second; second != l.second {
		l.second, l.sentBefore = second, l.sent
	}
	if l.sent++; l.sent-l.sentBefore > n.flood {
		from.flooded = to
	}
	d := dice(mix(l.draws, l.sent))
	p.number, p.sent = l.sent, n.w.now
	p.traced = n.w.trace.sent(n.w.trace.send(n.w.now, from, to, describe))
	r := n.rule(from, to)
	if r.drops(p) || r.shape != nil && r.shape.Gone(n.w.now) {
		n.lose(p, lostCut)
		return
	}
	f := n.fate(l, r, p, &d)
	if f.lost {
		n.lose(p, lostDropped)
		return
	}
	if f.at > n.w.now+n.cfg.DelayMax+n.cfg.Jitter {
		n.hampered = max(n.hampered, f.at)
	}
	n.w.queue.push(f.at, event{kind: onPacket, server: to, from: from, packet: p})
	if f.again > 0 {
		n.w.queue.push(f.again, event{kind: onPacket, server: to, from: from, packet: p})
	}
}

// fate is what becomes of a message that is not cut off.
type fate struct {
	lost      bool
	at, again time.Duration // when it arrives; again is 0 where it does so once
}

// lose notes a message that does not arrive, and why.
func (n *network) lose(p packet, why string) {
	n.hampered = max(n.hampered, n.w.now)
	n.w.trace.lost(p, why)
}

// repaired is of how many messages in 10,000 the loss, or a long delay, is made good within an election timeout or two.
const repaired = 300

// reliable reports whether messages have come in time since a moment, or all but a few.
func (n *network) reliable(since time.Duration) bool {
	return n.hampered < since || n.cfg.Loss+n.cfg.Reorder+n.cfg.Late <= repaired
}

// headerBytes is the overhead of each message.
const headerBytes = 40

// longestQueue is how long a message waits at most for a link with little bandwidth.
const longestQueue = time.Second

// fate draws what becomes of a message on a link under a rule.
func (n *network) fate(l *link, r *rule, p packet, d *dice) fate {
	traffic := cluster.Traffic{}
	if r.shape != nil {
		traffic = *r.shape
	}
	if d.chance(n.cfg.Loss + 100*traffic.Loss) {
		return fate{lost: true}
	}
	at := n.w.now + l.delay
	if traffic.Distribution == cluster.Uniform {
		at += traffic.Delay + d.between(0, n.cfg.Jitter+traffic.Jitter)
	} else {
		at += d.between(0, n.cfg.Jitter) + traffic.Late(func(below int64) int64 { return int64(d.next() % uint64(below)) })
	}
	if traffic.Bandwidth > 0 {
		l.free = max(l.free, n.w.now) + time.Duration(8*(len(p.data)+headerBytes))*time.Millisecond/time.Duration(traffic.Bandwidth)
		if l.free > n.w.now+longestQueue {
			return fate{lost: true}
		}
		at += l.free - n.w.now
	}
	switch {
	case n.cfg.Late > 0 && p.is(n.cfg.LateKind) && d.chance(n.cfg.Late):
		at += d.between(0, n.cfg.LateBy)
	case d.chance(n.cfg.Reorder + 100*traffic.Reorder):
		at += d.between(0, n.cfg.ReorderBy+traffic.Delay)
	default:
		at = max(at, l.last)
		l.last = at
	}
	f := fate{at: at}
	if d.chance(n.cfg.Duplicate + 100*traffic.Duplicate) {
		f.again = at + d.between(0, n.cfg.ReorderBy)
	}
	return f
}

// kind is the message's type, such as "Append". It is empty for non-Raft messages, or if the sender gave none.
func (p packet) kind() string {
	if p.message != nil {
		return p.message.Type.String()
	}
	return p.named
}

// is reports whether the message is of this kind; every one is of the kind "".
func (p packet) is(kind string) bool { return kind == "" || p.kind() == kind }

func (r *rule) drops(p packet) bool {
	return r.cut || len(r.kinds) > 0 && slices.Contains(r.kinds, p.kind())
}

// arrive gives a message to the server that it reaches, unless the link was cut meanwhile.
func (n *network) arrive(e *event) {
	to := e.server
	switch {
	case !n.cfg.CutsSpare && n.rule(e.from, to).drops(e.packet):
		n.lose(e.packet, lostCut)
	case to.code == nil:
		n.lose(e.packet, lostDown)
	case len(to.inbox) >= inboxMax:
		n.lose(e.packet, lostFull)
	default:
		n.w.trace.arrived(n.w.now, e.packet)
		to.duty.answers(e.from, e.packet.message)
		if n.cfg.Echo > 0 {
			n.remember(e.from, to, e.packet)
		}
		n.w.digest(uint64(to.number), e.packet.data)
		n.w.enter(to, input{kind: isPacket, from: e.from, data: e.packet.data, message: e.packet.message, errand: e.packet.errand})
	}
}
