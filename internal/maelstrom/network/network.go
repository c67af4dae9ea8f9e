// Package network routes messages between Maelstrom nodes, their clients, and Maelstrom's built-in services
// such as lin-kv.
//
// It delays, drops and duplicates messages between nodes, counts all messages, and writes them to a journal.
// Link faults apply to the node that actually wrote a message, whatever its "src" field says. The two can
// differ, because a node may forward a client's request under the client's name.
package network

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/redact"
	"senkei/internal/maelstrom/protocol"
	"senkei/internal/maelstrom/service"
)

// Options configure a Network.
type Options struct {
	Nodes   []history.NodeID
	Latency Latency
	Seed    uint64
	// Journal receives a line for each message, up to JournalBytesMax; see ReadJournal. It may be nil.
	Journal io.Writer
	// Secrets are masked in the bodies that the journal records. It may be nil.
	Secrets *redact.Redactor
	// OnSend, if not nil, is called when a message is sent. OnReceive, if not nil, is called when a message is
	// delivered. Neither may call methods of the Network.
	OnSend, OnReceive func(protocol.Message)
	// MemoryBytes bounds the memory of the messages in flight. Each of Maelstrom's built-in storage services, such
	// as lin-kv, may also hold this much data. 0 means 128 MiB.
	MemoryBytes int
	// The Fail callback is called when the MemoryBytes limit is exceeded. It should end the run, because the
	// network drops the messages that do not fit. It must not call methods of the Network.
	Fail func(error)
}

// ErrFlood is wrapped by the errors that Options.Fail receives.
var ErrFlood = errors.New("the nodes flood the network")

const defaultMemoryBytes = 128 << 20

// Network routes the messages of one run. It is safe for concurrent use.
type Network struct {
	options Options
	started time.Time
	wake    chan struct{} // tells the timer that the queue has a new head
	closed  chan struct{}
	running sync.WaitGroup

	mu          sync.Mutex
	rng         *rand.Rand
	inboxes     map[string]*inbox // by node; nil while the node is down
	services    map[string]service.Service
	clients     map[string]*Client // those that are open
	clientsMade int
	links       map[cluster.Link]linkFaults
	queue       delayQueue
	nextID      int64
	bytesHeld   int // the size of the messages in the queue and the inboxes
	stats       Stats
	journal     journal
}

// New returns a network whose nodes are all down. The caller must close it.
func New(o Options) *Network {
	if o.MemoryBytes == 0 {
		o.MemoryBytes = defaultMemoryBytes
	}
	n := &Network{
		options: o, started: time.Now(), wake: make(chan struct{}, 1), closed: make(chan struct{}),
		rng:      rand.New(rand.NewPCG(o.Seed, 4)),
		inboxes:  map[string]*inbox{},
		services: service.All(rand.New(rand.NewPCG(o.Seed, 5))),
		clients:  map[string]*Client{},
		links:    map[cluster.Link]linkFaults{},
		journal:  newJournal(o.Journal, o.Secrets),
	}
	for _, id := range o.Nodes {
		n.inboxes[string(id)] = nil
	}
	n.running.Go(n.deliverDelayed)
	return n
}

// Now returns the time since the network was made. The journal uses this clock.
func (n *Network) Now() time.Duration { return time.Since(n.started) }

// Epoch returns the moment at which [Network.Now] read zero.
func (n *Network) Epoch() time.Time { return n.started }

// Close stops all deliveries, and flushes the journal.
//
// Close waits for writes to the nodes' standard input to finish, and such a write blocks if the node is not
// reading. The caller must unblock those writes first, for example by killing the nodes.
func (n *Network) Close() error {
	close(n.closed)
	n.running.Wait()
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, p := range n.queue {
		n.journal.add(p, 0, "the run ended")
	}
	n.queue = nil
	return n.journal.flush()
}

// packet is a message under way.
type packet struct {
	protocol.Message
	id        int64
	sender    string // the node, client or service that really sent it
	sent, due time.Duration
}

// packetOverhead estimates the bytes that a queued packet takes beyond its body.
const packetOverhead = 192

func (p *packet) bytes() int { return len(p.Body) + len(p.Type) + packetOverhead }

// Send routes the message m, which the given node wrote to its standard output. It returns an error unless
// both m.Src and m.Dest name a node, client or service.
func (n *Network) Send(from history.NodeID, m protocol.Message) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.exists(m.Src) {
		return fmt.Errorf("its src %.40q is no node, client or service", m.Src)
	}
	if !n.exists(m.Dest) {
		return fmt.Errorf("its dest %.40q is no node, client or service", m.Dest)
	}
	n.inboxes[string(from)].admitAll()
	n.send(string(from), m)
	return nil
}

// exists reports whether name is a node, a service, or a client that was ever opened.
func (n *Network) exists(name string) bool {
	if n.isNode(name) || n.services[name] != nil {
		return true
	}
	number, err := strconv.ParseUint(strings.TrimPrefix(name, "c"), 10, 31)
	return isClient(name) && err == nil && int(number) < n.clientsMade
}

func (n *Network) isNode(name string) bool {
	_, ok := n.inboxes[name]
	return ok
}

func isClient(name string) bool { return strings.HasPrefix(name, "c") }

func involvesClient(m protocol.Message) bool { return isClient(m.Src) || isClient(m.Dest) }

// send counts a message, and delivers or queues each copy of it. The caller holds n.mu.
func (n *Network) send(sender string, m protocol.Message) {
	now := n.Now()
	p := packet{Message: m, id: n.nextID, sender: sender, sent: now}
	n.nextID++
	n.stats.of(m).Sent++
	if n.options.OnSend != nil {
		n.options.OnSend(m)
	}
	var latency time.Duration
	if !involvesClient(m) {
		latency = n.options.Latency.draw(n.rng)
	}
	fate := n.links[p.link()].draw(n.rng, now)
	if fate.copies == 0 {
		n.journal.add(&p, now, "lost on the way")
	}
	for _, extra := range fate.delays[:fate.copies] {
		p.due = now + latency + extra
		if p.due == now {
			n.deliver(&p, now)
		} else {
			n.enqueue(p)
		}
	}
}

func (p *packet) link() cluster.Link {
	return cluster.Link{From: history.NodeID(p.sender), To: history.NodeID(p.Dest)}
}

// deliver hands a packet to its destination. The packet is lost if the link is cut or the destination is gone.
func (n *Network) deliver(p *packet, now time.Duration) {
	box, client, store := n.inboxes[p.Dest], n.clients[p.Dest], n.services[p.Dest]
	lost := ""
	switch {
	case n.links[p.link()].blocks(p.Type):
		lost = "the link was cut"
	case box == nil && n.isNode(p.Dest):
		lost = p.Dest + " was down"
	case client == nil && isClient(p.Dest):
		lost = "the client had given up"
	}
	n.journal.add(p, now, lost)
	if lost != "" {
		return
	}
	n.stats.of(p.Message).Received++
	if n.options.OnReceive != nil {
		n.options.OnReceive(p.Message)
	}
	switch {
	case box != nil:
		n.push(box, p)
	case client != nil:
		client.receive(p.Message)
	default:
		n.serve(store, p.Message)
	}
}

// serve passes a request to a built-in service such as lin-kv, and sends the reply.
//
// It drops a message whose source is also a service. Otherwise two services could answer each other's error
// replies forever.
func (n *Network) serve(s service.Service, m protocol.Message) {
	if n.services[m.Src] != nil {
		return
	}
	if s.Bytes() > n.options.MemoryBytes {
		n.options.Fail(fmt.Errorf("%w: they stored more than %d MiB in %s",
			ErrFlood, n.options.MemoryBytes>>20, m.Dest))
		return
	}
	body := m.DecodeBody()
	reply := s.Handle(m, body)
	if id, ok := body["msg_id"]; ok {
		reply["in_reply_to"] = id
	}
	n.send(m.Dest, protocol.NewMessage(m.Dest, m.Src, reply))
}

// hasRoomFor reports whether the network can hold p without exceeding Options.MemoryBytes. If it cannot,
// hasRoomFor also calls Options.Fail, which ends the run.
func (n *Network) hasRoomFor(p *packet) bool {
	if n.bytesHeld+p.bytes() <= n.options.MemoryBytes {
		return true
	}
	n.options.Fail(fmt.Errorf("%w: more than %d MiB of messages are under way or unread, the last one of type %.40q "+
		"from %s to %s", ErrFlood, n.options.MemoryBytes>>20, p.Type, p.sender, p.Dest))
	return false
}

// Counts holds the numbers of messages that were sent and received. A dropped message counts only as sent. A
// duplicated message counts as received once for each copy that arrives.
type Counts struct {
	Sent     int `json:"sent"`
	Received int `json:"received"`
}

// Stats counts messages in the two classes that Maelstrom uses. A message counts under Clients if its src or
// dest is a client, and under Servers otherwise.
//
// Stats and its Counts are stored in a run's maelstrom.json, so the JSON names must not change (see
// docs/compatibility.md).
type Stats struct {
	Clients Counts `json:"clients"`
	Servers Counts `json:"servers"`
}

// All returns the counts of all messages.
func (s Stats) All() Counts {
	return Counts{Sent: s.Clients.Sent + s.Servers.Sent, Received: s.Clients.Received + s.Servers.Received}
}

func (s *Stats) of(m protocol.Message) *Counts {
	if involvesClient(m) {
		return &s.Clients
	}
	return &s.Servers
}

// Stats returns the counts so far.
func (n *Network) Stats() Stats {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.stats
}
