package transport

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"

	"senkei/node/limits"
	"senkei/node/raft"
)

// Config configures one server's Transport.
type Config struct {
	ID raft.ID
	// Peers is the initial set of members; see SetPeers.
	Peers map[raft.ID]string
	// ClientAddr is the address for clients that this server advertises to its peers.
	ClientAddr string
	// PeerAddr is the host:port that this server advertises for peers to dial. If it is empty, a peer can send to this
	// server only if the peer already knows the address.
	PeerAddr string
	// Cluster is the cluster's name, which may be empty. Servers with different names refuse each other.
	Cluster string
	// Security turns on TLS if it is not nil. Either all servers of a cluster use TLS, or none does.
	Security *Security
	// Dial connects to host:port. If it is nil, TCP is used.
	Dial func(ctx context.Context, addr string) (net.Conn, error)
	// Deliver receives each frame, and may keep it. Calls for different senders run concurrently, but
	// those for one sender are serialized. While a call blocks, nothing more is read from that sender, and
	// Close waits.
	Deliver func(from raft.ID, frame []byte)
	Logger  *slog.Logger // nil logs nothing
	// These two optional callbacks let servers notice a disk that was wiped or replaced, by comparing in the
	// handshake what they remember of each other's disks (see [Memory]):
	//   - Remember runs on the dialing server, and returns the information to send.
	//   - Remind runs on the accepting server, and checks that information before any frame is delivered. If it
	//     returns an error, the connection is refused.
	Remember func(to raft.ID) Memory
	Remind   func(from raft.ID, m Memory) error
	// MayMove reports whether a member that cannot be reached at its address from Peers or SetPeers may be dialled at the
	// address in its own handshake, provided that it sets Memory.AtListedAddr. If MayMove is nil, none is.
	MayMove func(id raft.ID) bool
}

// Transport exchanges frames with the other servers. Each pair of servers has one connection per direction.
// The sending side dials that connection, and redials when it breaks.
//
// Servers outside the cluster (see SetPeers) may connect too, and their frames are delivered as usual. If one
// of them advertises an address, we can also send to it until it disconnects.
type Transport struct {
	cfg      Config
	listener net.Listener
	slots    chan struct{} // a semaphore that limits inbound connections
	refusals refusals
	ctx      context.Context // ends with Close
	cancel   context.CancelFunc
	running  sync.WaitGroup

	mu     sync.RWMutex
	peers  map[raft.ID]*peer // members and guests
	closed bool
}

// PeerStats counts the frames exchanged with one peer since the transport learned of that peer.
type PeerStats struct {
	Sent     uint64 // handed to the operating system
	Received uint64 // handed to Config.Deliver
	Dropped  uint64 // passed to Send but discarded; after a failed write, some may still have arrived
}

// New starts a transport on a TCP listener. Close closes the listener.
func New(listener net.Listener, cfg Config) (*Transport, error) {
	if err := cfg.validate(); err != nil {
		return nil, fmt.Errorf("start transport: %w", err)
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.Dial == nil {
		cfg.Dial = func(ctx context.Context, addr string) (net.Conn,
			error) {
			return dialer.DialContext(ctx, "tcp", addr)
		}
	}
	t := &Transport{
		cfg:      cfg,
		listener: listener,
		slots:    make(chan struct{}, limits.ConnectionsMax),
		peers:    map[raft.ID]*peer{},
	}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	t.running.Go(func() { t.accept(t.ctx) })
	t.SetPeers(cfg.Peers)
	return t, nil
}

func (cfg Config) validate() error {
	if cfg.ID == raft.None {
		return errors.New("no server ID")
	}
	if cfg.Deliver == nil {
		return errors.New("nobody takes the frames")
	}
	if _, err := cfg.hello(cfg.ID); err != nil {
		return err
	}
	if cfg.Security == nil {
		return nil
	}
	return cfg.Security.check(cfg.ID)
}

// hello returns the encoded handshake that this server sends when it dials the peer "to".
func (cfg Config) hello(to raft.ID) ([]byte, error) {
	h := hello{From: cfg.ID, To: to, ClientAddr: cfg.ClientAddr, PeerAddr: cfg.PeerAddr, Cluster: cfg.Cluster}
	if cfg.Remember != nil {
		h.Memory = cfg.Remember(to)
	}
	return encodeHello(h)
}

// Addr is where the transport listens.
func (t *Transport) Addr() net.Addr { return t.listener.Addr() }

// Send queues a frame for a peer and returns at once. The frame is dropped if it is longer than limits.FrameBytesMax,
// if the queue is full, or if the peer or its address is unknown. The caller must not modify the frame afterwards.
func (t *Transport) Send(to raft.ID, frame []byte) { t.enqueue(to, frame, false) }

// SendBehind is like Send, but with low priority. Frames that are later passed to Send may overtake this frame.
func (t *Transport) SendBehind(to raft.ID, frame []byte) { t.enqueue(to, frame, true) }

func (t *Transport) enqueue(to raft.ID, frame []byte, bulk bool) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	p, known := t.peers[to]
	if known && (p.route.addr == "" || !p.queue.push(frame, bulk)) {
		p.dropped.Add(1)
	}
}

// ClientAddr returns the address for clients that a server last advertised, or "" if it is unknown.
func (t *Transport) ClientAddr(id raft.ID) string {
	if id == t.cfg.ID {
		return t.cfg.ClientAddr
	}
	t.mu.RLock()
	defer t.mu.RUnlock()
	p, known := t.peers[id]
	if !known {
		return ""
	}
	return p.clientAddr
}

// Refusal returns the reason that the given peer gave for refusing a connection from this server. It returns
// "" if the peer gave none, or if a connection has been established since.
//
// A peer gives a reason only when its Config.Remind callback returns an error. In package server, that
// happens if the servers' disks belong to different clusters, or if either has lost data.
func (t *Transport) Refusal(id raft.ID) string {
	t.mu.RLock()
	defer t.mu.RUnlock()
	if p, known := t.peers[id]; known {
		why, _ := p.refusal.Load().(string)
		return why
	}
	return ""
}

// Stats returns the frame counts for each peer, including connected servers that are not members.
func (t *Transport) Stats() map[raft.ID]PeerStats {
	t.mu.RLock()
	defer t.mu.RUnlock()
	stats := make(map[raft.ID]PeerStats, len(t.peers))
	for id, p := range t.peers {
		stats[id] = PeerStats{Sent: p.sent.Load(), Received: p.received.Load(), Dropped: p.dropped.Load()}
	}
	return stats
}

// Close ends all connections, and waits for running calls of Config.Deliver to return. Queued frames are
// lost. Call Close exactly once.
func (t *Transport) Close() error {
	t.mu.Lock()
	t.closed = true // keeps SetPeers from starting new goroutines
	t.mu.Unlock()
	t.cancel()
	err := t.listener.Close()
	t.running.Wait()
	if err != nil {
		return fmt.Errorf("close transport: %w", err)
	}
	return nil
}
