package api

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"senkei/node/limits"
)

// This file bounds the connections of clients, so that file descriptors remain for the disk and the peers. At the
// limit, a new connection replaces one on which the node waits for the client. If there is none, it is refused.

const (
	// evictionGrace is how long the node must have waited for a client before it may close the connection. It
	// protects a request or a reply that is on its way.
	evictionGrace = 100 * time.Millisecond
	// refusalTimeout is how long a connection beyond the limit stays open to receive its refusal.
	refusalTimeout = 500 * time.Millisecond
	// refusalsMax bounds those connections. Further ones wait in the listener's backlog.
	refusalsMax = 16
)

// connectionsMax returns the limit on client connections for a process that may open the given number of files.
// If reserving limits.ReservedFiles would leave the clients next to none, they get an eighth of the files.
func connectionsMax(files uint64) int {
	usable := int(min(files, limits.ClientConnectionsMax+limits.ReservedFiles))
	return max(usable-limits.ReservedFiles, usable/8, 2)
}

// connectionTable tracks the open connections of a Handler's clients.
type connectionTable struct {
	limit    int
	refusals chan struct{} // holds a token for each connection that is being refused

	mu        sync.Mutex
	open      []*clientConn // Invariant: len(open) <= limit
	refused   map[net.Conn]*time.Timer
	saturated bool // the latest new connection was refused
}

// clientConn is the server's record of one connection.
type clientConn struct {
	conn    net.Conn
	refused bool

	mu        sync.Mutex
	group     connectionGroup
	busy      bool      // the client waits for the node
	idleSince time.Time // since when the node waits for the client, unless busy
}

// connectionGroup identifies the connections that probably belong to one client.
type connectionGroup struct {
	host string
	used bool // a request has arrived
}

type clientConnKey struct{}

func newConnectionTable(limit int) *connectionTable {
	return &connectionTable{
		limit: limit, refusals: make(chan struct{}, refusalsMax), refused: map[net.Conn]*time.Timer{},
	}
}

// accept implements http.Server.ConnContext. While it blocks, the server accepts no further connection.
func (t *connectionTable) accept(ctx context.Context, conn net.Conn) context.Context {
	c := &clientConn{conn: conn}
	c.group.host, _, _ = net.SplitHostPort(conn.RemoteAddr().String())

	// A burst of idle connections looks like a burst of requests at first, so wait once before refusing.
	added, wasSaturated := t.add(c)
	if !added && !wasSaturated {
		time.Sleep(evictionGrace)
		added, _ = t.add(c)
	}

	if !added {
		c.refused = true
		t.refusals <- struct{}{}
		t.mu.Lock()
		t.refused[conn] = time.AfterFunc(refusalTimeout, c.close)
		t.mu.Unlock()
	}
	return context.WithValue(ctx, clientConnKey{}, c)
}

// add adds c to the table if it has room or can make some. It also returns whether the previous call failed.
func (t *connectionTable) add(c *clientConn) (added, wasSaturated bool) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if len(t.open) == t.limit {
		t.evict()
	}
	added = len(t.open) < t.limit
	if added {
		c.idleSince = time.Now()
		t.open = append(t.open, c)
	}

	wasSaturated, t.saturated = t.saturated, !added
	return added, wasSaturated
}

// evict closes the longest idle connection of the group that has the most idle ones, unless it is within
// evictionGrace. So a client that hoards connections loses its own.
func (t *connectionTable) evict() {
	type tally struct {
		idle, oldest int // oldest is an index into t.open
		since        time.Time
	}
	groups := map[connectionGroup]tally{}
	var largest tally
	for i, c := range t.open {
		c.mu.Lock()
		group, busy, since := c.group, c.busy, c.idleSince
		c.mu.Unlock()
		if busy {
			continue
		}

		g := groups[group]
		if g.idle == 0 || since.Before(g.since) {
			g.oldest, g.since = i, since
		}
		g.idle++
		groups[group] = g
		if g.idle > largest.idle {
			largest = g
		}
	}

	if largest.idle > 0 && time.Since(largest.since) >= evictionGrace {
		t.open[largest.oldest].close()
		t.open = slices.Delete(t.open, largest.oldest, largest.oldest+1)
	}
}

// observe implements http.Server.ConnState.
func (t *connectionTable) observe(conn net.Conn, state http.ConnState) {
	if state != http.StateClosed {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()

	if timer, refused := t.refused[conn]; refused {
		timer.Stop()
		delete(t.refused, conn)
		<-t.refusals
		return
	}
	t.open = slices.DeleteFunc(t.open, func(c *clientConn) bool { return c.conn == conn })
}

// connectionOf returns the record of a request's connection. Under a server that [NewServer] did not make, it
// returns a record that nothing tracks.
func connectionOf(r *http.Request) *clientConn {
	if c, ok := r.Context().Value(clientConnKey{}).(*clientConn); ok {
		return c
	}
	return &clientConn{}
}

// markBusy protects the connection from eviction until markIdle.
func (c *clientConn) markBusy() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.busy = true
}

// markIdle records that the node now waits for the client to send a body, read a reply or send its next request.
func (c *clientConn) markIdle() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.busy, c.idleSince, c.group.used = false, time.Now(), true
}

// close closes the socket. It skips TLS's closing alert, which would wait for a client that does not read.
func (c *clientConn) close() {
	socket := c.conn
	if secure, ok := socket.(*tls.Conn); ok {
		socket = secure.NetConn()
	}
	_ = socket.Close() // it may be closed already
}
