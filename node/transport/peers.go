package transport

import (
	"cmp"
	"context"
	"fmt"
	"sync/atomic"

	"senkei/node/limits"
	"senkei/node/raft"
)

// peer is another server, either a member or a guest. A member is a server that Config.Peers or SetPeers names. A guest
// is any other server that has connected to this server, and is forgotten when it disconnects.
//
// Guests are needed because servers accept messages from outside their configuration (thesis §4.1). For example, a new
// server has no configuration yet, so its leader is a guest at first.
type peer struct {
	id     raft.ID
	queue  queue
	redial chan struct{} // ends the wait between two dials; see Transport.skipBackoff

	sent, received, dropped atomic.Uint64
	refusal                 atomic.Value // a string; see Transport.Refusal

	// Transport.mu guards the fields below.
	member     bool
	memberAddr string // its address from Config.Peers or SetPeers
	helloAddr  string // its address from its own handshake
	listedAddr string // helloAddr if its own configuration confirms it; see Memory.AtListedAddr
	clientAddr string
	inbound    *inbound // the connection whose frames are delivered, or nil
	connected  int      // open inbound connections, including replaced ones

	route      route
	disconnect context.CancelFunc
	ended      <-chan struct{} // closed when the latest route's dialling goroutine has exited
}

// A route says at which address a peer is dialled, and whether the connection stays open while idle.
type route struct {
	addr  string // host:port; empty if unknown, which stops dialling
	guest bool   // the peer is not a member, so it is dialled only when there is something to send
}

func newPeer(id raft.ID) *peer {
	ended := make(chan struct{})
	close(ended)
	return &peer{id: id, queue: newQueue(), redial: make(chan struct{}, 1), disconnect: func() {}, ended: ended}
}

// SetPeers replaces the set of members and their addresses (host:port). This server's own entry is
// ignored. A member without an address is dialled at the address in its handshake. Removed members are
// disconnected. Members with a new address are redialled, and keep their queued frames. SetPeers does not
// wait for any of this.
func (t *Transport) SetPeers(addrs map[raft.ID]string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		return
	}
	for id, addr := range addrs {
		if id == t.cfg.ID {
			continue
		}
		p, known := t.peers[id]
		if !known {
			p = newPeer(id)
			t.peers[id] = p
		}
		p.member, p.memberAddr = true, addr
		t.reroute(p)
	}
	for id, p := range t.peers {
		if _, stays := addrs[id]; !stays && p.member {
			p.member, p.memberAddr = false, ""
			t.reroute(p)
		}
	}
}

// reroute updates the outbound connection to p after a possible change of p's address or membership. If
// either has changed, reroute closes the connection, and dials again if it knows an address.
//
// If p is not a member and has no inbound connection left, reroute removes p from t.peers.
//
// t.mu must be held.
func (t *Transport) reroute(p *peer) {
	want := route{addr: cmp.Or(p.memberAddr, p.helloAddr), guest: !p.member}
	gone := !p.member && p.connected == 0
	if gone {
		delete(t.peers, p.id)
		want.addr = ""
	}
	if want == p.route {
		return
	}
	p.disconnect()
	p.route = want
	if want.addr == "" {
		p.disconnect = func() {}
		p.dropped.Add(uint64(p.queue.drop()))
		return
	}
	ctx, disconnect := context.WithCancel(t.ctx)
	before, ended := p.ended, make(chan struct{})
	p.disconnect, p.ended = disconnect, ended
	t.running.Go(func() {
		defer close(ended)
		<-before // two connections at once would mix up the order of frames
		t.keepConnected(ctx, p, want)
	})
}

// register makes "in" the current inbound connection of the peer that sent the handshake h, and returns that
// peer. If the peer is unknown, register adds it as a guest (a non-member).
//
// If the peer already had an inbound connection, register closes the old connection and returns it as
// "before".
func (t *Transport) register(in *inbound, h hello) (p *peer, before *inbound, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	p, known := t.peers[h.From]
	switch {
	case !known && t.countGuests() >= limits.GuestsMax:
		return nil, nil, fmt.Errorf("from server %q, which is none of the peers: %w", h.From, errTooManyConnections)
	case !known:
		p = newPeer(h.From)
		t.peers[h.From] = p
	case p.connected >= limits.ConnectionsPerServerMax:
		return nil, nil, fmt.Errorf("from server %q: %w", h.From, errTooManyConnections)
	}
	before = p.inbound
	if before != nil {
		_ = before.conn.Close() // this also stops its reader
	}
	p.connected++
	p.inbound = in
	p.clientAddr, p.helloAddr = h.ClientAddr, h.PeerAddr
	if h.Memory.AtListedAddr {
		p.listedAddr = h.PeerAddr
	}
	t.reroute(p)
	return p, before, nil
}

func (t *Transport) unregister(p *peer, in *inbound) {
	t.mu.Lock()
	defer t.mu.Unlock()
	close(in.done)
	p.connected--
	if p.inbound == in {
		p.inbound = nil
	}
	t.reroute(p)
}

// countGuests returns the number of peers that are not members of the cluster. t.mu must be held.
func (t *Transport) countGuests() int {
	n := 0
	for _, p := range t.peers {
		if !p.member {
			n++
		}
	}
	return n
}
