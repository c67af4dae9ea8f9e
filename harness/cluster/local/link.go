package local

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/internal/duplex"
	"senkei/history"
	"senkei/internal/base/processes"
)

// This file implements network cuts between local nodes. It uses two terms:
//   - A link carries all the traffic from one node to another, in that direction only.
//   - A relay copies one direction of one proxied TCP connection. It belongs to the link for that direction.
//
// A TCP stream cannot continue after a gap, so a connection that lost data during a cut must be reset when
// the cut ends. A cut itself is silent: neither data, nor an end of file, nor a reset crosses it.

// link controls the traffic from one node to another. It covers everything that the first node sends to the
// second, on all their connections, no matter which of the two opened a connection.
type link struct {
	mu        sync.Mutex // lock before any relay's mutex
	cut       bool
	unpowered map[history.NodeID]bool // those of its two nodes that have no power
	relays    map[*relay]struct{}
	shaped    atomic.Pointer[shape] // nil if the link is not shaped
	flapper   backgroundTask
	watch     atomic.Pointer[addressWatch] // nil unless the sender listens on its own entry
}

func newLink() *link {
	return &link{unpowered: map[history.NodeID]bool{}, relays: map[*relay]struct{}{}}
}

// connPair is a proxied connection: one socket to the client and one to the server.
type connPair struct {
	client, server socket
	flow           duplex.Flow
	// isBroken is true once the stream cannot continue. Each node then gets a reset as soon as its link carries one.
	isBroken atomic.Bool
	// silent is true while one of the nodes has no power. Nothing may then tell the other that the connection has ended.
	silent     atomic.Bool
	isLinkTest bool // it is never silent
	// mayBeReachable is signalled when a link of the connection has been mended, or the power is back.
	mayBeReachable chan struct{}
}

// socket is the proxy's connection to one node.
type socket struct {
	conn     *net.TCPConn // nil for a server that was not reached
	isCutOff atomic.Bool  // nothing may be sent to the node
}

func newConnPair(client, server *net.TCPConn) *connPair {
	return &connPair{client: socket{conn: client}, server: socket{conn: server}, mayBeReachable: make(chan struct{}, 1)}
}

func (p *connPair) sockets() []*socket { return []*socket{&p.client, &p.server} }

// isReachable reports whether anything may be sent to the node at s.
func (p *connPair) isReachable(s *socket) bool { return !s.isCutOff.Load() && !p.silent.Load() }

// breakOff ends a connection that cannot continue. It resets the sockets of the reachable nodes. [relay.resume] resets
// the others later.
func (p *connPair) breakOff() {
	p.isBroken.Store(true)
	for _, s := range p.sockets() {
		if p.isReachable(s) {
			abort(s.conn)
		}
	}
}

// reset aborts both sockets, whatever the faults of their links. It is for a proxy that must let go of them.
func (p *connPair) reset() {
	abort(p.client.conn)
	abort(p.server.conn)
}

// abort makes the kernel discard conn's send queue and send a reset. conn may be nil, or already closed.
func abort(conn *net.TCPConn) {
	if conn != nil {
		_ = conn.SetLinger(0)
		_ = conn.Close()
	}
}

// awaitReachable returns once closing the sockets would send no signal across a cut, or ctx has ended. A node may still
// be listening after both directions have ended, as when it has closed only its sending half.
func (p *connPair) awaitReachable(ctx context.Context) {
	wouldHear := func(s *socket) bool { return !p.isReachable(s) && s.isHeldByNode() }
	if !slices.ContainsFunc(p.sockets(), wouldHear) {
		return
	}

	ctx, giveUp := context.WithCancel(ctx)
	defer giveUp()
	defer duplex.MayStall(giveUp)()
	for ctx.Err() == nil && slices.ContainsFunc(p.sockets(), wouldHear) {
		select {
		case <-p.mayBeReachable:
		case <-ctx.Done():
		}
	}
}

// isHeldByNode reports whether a process still has the other end of s open.
func (s *socket) isHeldByNode() bool {
	if s.conn == nil {
		return false
	}
	near, far := s.conn.LocalAddr().(*net.TCPAddr), s.conn.RemoteAddr().(*net.TCPAddr)
	other, err := processes.Dialled(far.AddrPort(), near.AddrPort())
	return err == nil && !other.Closed()
}

// relay copies one direction of a connPair.
type relay struct {
	pair     *connPair
	src, dst *socket
	link     *link
	queue    *delayQueue // data read from src and not yet written to dst

	isWhole atomic.Bool // the whole stream and its end have been written to dst

	mu   sync.Mutex // held while writing to dst, and while changing dst.isCutOff
	lost bool       // data for dst was dropped, so the stream cannot continue
}

// The method relay creates a relay that copies from src to dst. It registers the relay with the link, so
// that the link's faults apply to it.
func (l *link) relay(both *connPair, src, dst *socket) *relay {
	r := &relay{pair: both, src: src, dst: dst, link: l, lost: dst.conn == nil}
	r.queue = newDelayQueue(r.forward, r.forwardEnd)

	l.mu.Lock()
	defer l.mu.Unlock()
	dst.isCutOff.Store(l.cut)
	l.relays[r] = struct{}{}
	if len(l.unpowered) > 0 {
		both.silence()
	}
	return r
}

// isOpen reports whether a new connection gets over the link: it is not cut, and both its nodes have power.
func (l *link) isOpen() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return !l.cut && len(l.unpowered) == 0
}

// applyShape applies t to the link: delay, a bandwidth limit, connection resets or flapping.
func (l *link) applyShape(t cluster.Traffic) {
	// All later data would queue behind that which a healed fault still holds.
	former := l.shaped.Swap(&shape{traffic: t})
	if former != nil && isSlower(former.traffic, t) {
		l.releaseBy(time.Now().Add(t.Delay + t.Jitter))
	}

	if t.Flap > 0 {
		l.flapper.replace(func(stop <-chan struct{}) { l.flap(t.Flap, stop) })
	} else {
		l.flapper.replace(nil)
	}
}

// isSlower reports whether a has a longer delay or a lower bandwidth than b.
func isSlower(a, b cluster.Traffic) bool {
	isNarrower := a.Bandwidth > 0 && (b.Bandwidth == 0 || a.Bandwidth < b.Bandwidth)
	return isNarrower || a.Delay+a.Jitter > b.Delay+b.Jitter
}

// clearShape undoes applyShape, and releases delayed data immediately.
func (l *link) clearShape() {
	l.flapper.replace(nil)
	l.shaped.Store(nil)
	l.releaseBy(time.Now())
}

// releaseBy makes all delayed data due at the given time, unless it is due earlier.
func (l *link) releaseBy(deadline time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for r := range l.relays {
		r.queue.releaseBy(deadline)
	}
}

func (l *link) remove(p *relay) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.relays, p)
}

// sever cuts the link. Once sever returns, nothing is sent to the receiver until mend is called.
func (l *link) sever() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.cut = true
	for p := range l.relays {
		p.stop()
	}
}

// mend ends the cut. Connections that lost data are reset, so that the nodes dial again. All other connections
// continue.
func (l *link) mend() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.cut {
		return
	}
	l.cut = false
	for r := range l.relays {
		r.resume()
		r.makeSenderDial()
	}
}

// stop makes the relay drop all further data, including the delayed data that comes due, because its link has been cut.
//
// The bytes that the kernel has already taken count as delivered, even if the receiver has yet to read them. Only a
// reset could take them back, and that would tell the receiver of the cut.
func (r *relay) stop() {
	// A write to a slow receiver may be blocked while holding r.mu. Set a deadline in the past to interrupt it.
	r.setWriteDeadline(time.Unix(1, 0))
	r.mu.Lock()
	defer r.mu.Unlock()
	r.dst.isCutOff.Store(true)
}

// resume lets the relay forward data again after a cut. If data was lost during the cut, the stream cannot continue,
// so resume resets the connection instead.
func (r *relay) resume() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.dst.isCutOff.Store(false)
	r.setWriteDeadline(time.Time{})
	if r.lost || r.pair.isBroken.Load() {
		r.pair.breakOff()
	}

	select {
	case r.pair.mayBeReachable <- struct{}{}:
	default:
	}
}

// makeSenderDial resets the sender if its data was lost, even if the opposite link is still cut. TCP would send that data
// again, so without a new connection a mended link would carry nothing.
func (r *relay) makeSenderDial() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.lost && !r.pair.silent.Load() {
		abort(r.src.conn)
	}
}

func (r *relay) setWriteDeadline(t time.Time) {
	if r.dst.conn != nil {
		_ = r.dst.conn.SetWriteDeadline(t)
	}
}

// run copies data from r.src to r.dst. It returns once the source has ended and all delayed data has been
// delivered.
//
// While a write to r.dst is blocked, reading stops too, so a slow receiver slows the sender.
func (r *relay) run() {
	buf := make([]byte, 32<<10)
	search := r.link.watch.Load().newSearch()
	for {
		n, err := r.src.conn.Read(buf)
		search(buf[:n])
		shape := r.link.shaped.Load()
		switch {
		case err != nil:
		case shape != nil && shape.traffic.Reset && r.pair.isReachable(r.dst):
			r.pair.breakOff()
		default:
			r.queue.send(buf[:n], shape)
		}
		if err != nil {
			r.queue.finish(err)
			r.queue.drain()
			return
		}
	}
}

// mustDrop reports whether r.dst may get no further data. The caller holds r.mu.
func (r *relay) mustDrop() bool { return r.lost || r.dst.isCutOff.Load() || r.pair.isBroken.Load() }

// forward writes b to the receiver, or drops it if the link is cut.
func (r *relay) forward(b []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.mustDrop() {
		r.lost = true
		return
	}

	r.pair.flow.Note(time.Now())
	defer r.pair.flow.MayStall(r.pair.reset)()
	_, err := r.dst.conn.Write(b)
	if err == nil {
		return
	}

	// The relay goes on reading in any case, because the sender may not yet learn of the failure.
	r.lost = true
	isInterrupted := errors.Is(err, os.ErrDeadlineExceeded) // by relay.stop, which is waiting for r.mu
	if !isInterrupted {
		r.pair.breakOff()
	}
}

// forwardEnd passes the EOF or the error from src on to the receiver. A cut link drops the end of a stream, just as it
// drops data.
func (r *relay) forwardEnd(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.mustDrop(), r.pair.silent.Load():
		r.lost = true
	case err == io.EOF:
		r.isWhole.Store(true)
		_ = r.dst.conn.CloseWrite()
	default:
		r.pair.breakOff()
	}
}

// hangUp closes the socket to the receiver. A whole stream can still be read, as by a node that is paused. Any other ends
// with a reset.
func (r *relay) hangUp() {
	if r.isWhole.Load() {
		_ = r.dst.conn.Close()
	} else {
		abort(r.dst.conn)
	}
}

// flap alternately cuts and mends the link until stop is closed. It leaves the link mended.
func (l *link) flap(every time.Duration, stop <-chan struct{}) {
	turn := time.NewTicker(every)
	defer turn.Stop()
	defer l.mend()
	for cut := true; ; cut = !cut {
		if cut {
			l.sever()
		} else {
			l.mend()
		}
		select {
		case <-turn.C:
		case <-stop:
			return
		}
	}
}
