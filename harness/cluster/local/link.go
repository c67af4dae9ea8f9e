package local

import (
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/harness/duplex"
)

// This file implements network cuts between local nodes. It uses two terms:
//   - A link carries all the traffic from one node to another, in that direction only.
//   - A relay copies one direction of one proxied TCP connection. It belongs to the link for that direction.
//
// A TCP stream cannot continue after a gap, so a connection that lost data during a cut must be reset when
// the cut ends.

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
	client *net.TCPConn
	server *net.TCPConn // nil if the link was cut when the client dialled
	// aborted is true if the proxy itself has reset the client or the server socket. It does that when a link is
	// cut, to discard data that has not been delivered yet.
	//
	// Normally, when one socket is reset, the proxy resets the other too. It must not do so in this case, because
	// a real network partition sends no signal to the sender.
	aborted atomic.Bool
	// silent is true while one of the nodes has no power. Nothing may then tell the other that the connection has ended.
	silent     atomic.Bool
	isLinkTest bool // it is never silent
}

// reset aborts both sockets, discarding undelivered data.
func (p *connPair) reset() {
	abort(p.client)
	if p.server != nil {
		abort(p.server)
	}
}

// abort makes the kernel discard conn's send queue and send a reset. conn may already be closed.
func abort(conn *net.TCPConn) {
	_ = conn.SetLinger(0)
	_ = conn.Close()
}

// relay copies one direction of a connPair.
type relay struct {
	pair  *connPair
	src   *net.TCPConn
	dst   *net.TCPConn // nil if pair.server is nil
	link  *link
	queue *delayQueue // data read from src and not yet written to dst

	isWhole atomic.Bool // the whole stream and its end have been written to dst

	mu   sync.Mutex // held while writing to dst
	drop bool       // the link is cut, so data is discarded
	lost bool       // data for dst was dropped, so the stream cannot continue
}

// The method relay creates a relay that copies from src to dst. It registers the relay with the link, so
// that the link's faults apply to it.
func (l *link) relay(both *connPair, src, dst *net.TCPConn) *relay {
	p := &relay{pair: both, src: src, dst: dst, link: l}
	p.queue = newDelayQueue(p.forward, p.forwardEnd)
	l.mu.Lock()
	defer l.mu.Unlock()
	p.drop = l.cut
	l.add(p)
	return p
}

// add registers a relay. The caller holds l.mu.
func (l *link) add(r *relay) {
	l.relays[r] = struct{}{}
	if len(l.unpowered) > 0 {
		r.pair.silence()
	}
}

// newBlackHole handles a connection that arrives during a cut or an outage. It returns a relay that discards
// everything the client sends, and registers the relay with the link. At other times, it returns nil.
//
// conn.server is nil, because the proxy does not dial the server during a cut.
func (l *link) newBlackHole(conn *connPair) *relay {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.cut && len(l.unpowered) == 0 {
		return nil
	}
	p := &relay{pair: conn, src: conn.client, link: l, drop: true, lost: true}
	p.queue = newDelayQueue(p.forward, p.forwardEnd)
	l.add(p)
	return p
}

// applyShape applies t to the link: delay, a bandwidth limit, connection resets or flapping.
func (l *link) applyShape(t cluster.Traffic) {
	l.shaped.Store(&shape{traffic: t})
	if t.Flap > 0 {
		l.flapper.replace(func(stop <-chan struct{}) { l.flap(t.Flap, stop) })
	} else {
		l.flapper.replace(nil)
	}
}

// clearShape undoes applyShape, and releases delayed data immediately.
func (l *link) clearShape() {
	l.flapper.replace(nil)
	l.shaped.Store(nil)
	l.mu.Lock()
	defer l.mu.Unlock()
	for p := range l.relays {
		p.queue.flush()
	}
}

func (l *link) remove(p *relay) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.relays, p)
}

// sever cuts the link. Once sever returns, no data is in flight to the receiver, and no data is sent until mend is
// called.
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
	for p := range l.relays {
		p.resume()
	}
}

// stop makes the relay drop all further data, because its link has been cut.
//
// Data from before the cut may still be waiting in the delay queue or in the kernel's send queue. That data
// must not arrive during the cut either, so if there is any, stop aborts the socket to the receiver.
func (r *relay) stop() {
	if r.dst == nil {
		return
	}
	// A write to a slow receiver may be blocked while holding r.mu. Set a deadline in the past to interrupt
	// it.
	_ = r.dst.SetWriteDeadline(time.Unix(1, 0))
	r.mu.Lock()
	defer r.mu.Unlock()
	r.drop = true
	if r.pair.silent.Load() {
		return
	}
	if hasUnackedData(r.dst) || r.queue.hasQueued() {
		r.lost = true
		r.pair.aborted.Store(true)
		abort(r.dst)
	}
}

// resume lets the relay forward data again after a cut. If the relay lost data during the cut, the stream
// cannot continue, so resume resets the connection instead.
func (r *relay) resume() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.pair.silent.Load() {
		return
	}
	if r.lost {
		r.pair.reset()
		return
	}
	r.drop = false
	_ = r.dst.SetWriteDeadline(time.Time{})
}

// hasUnackedData reports whether the kernel holds bytes that the receiver's kernel has not
// acknowledged.
func hasUnackedData(conn *net.TCPConn) bool {
	raw, err := conn.SyscallConn()
	if err != nil {
		return false // closed, with nothing to deliver
	}
	var bytes int
	var failed error
	err = raw.Control(func(fd uintptr) { bytes, failed = sendQueueBytes(fd) })
	if err != nil {
		return false
	}
	return failed != nil || bytes > 0
}

// run copies data from r.src to r.dst. It returns once the source has ended and all delayed data has been
// delivered.
//
// While a write to r.dst is blocked, reading stops too, so a slow receiver slows the sender.
func (r *relay) run() {
	buf := make([]byte, 32<<10)
	search := r.link.watch.Load().newSearch()
	for {
		n, err := r.src.Read(buf)
		search(buf[:n])
		shape := r.link.shaped.Load()
		switch {
		case err != nil:
		case shape != nil && shape.traffic.Reset && !r.pair.silent.Load():
			r.pair.reset()
		default:
			err = r.queue.send(buf[:n], shape)
		}
		if err != nil {
			r.queue.finish(err)
			r.queue.drain()
			return
		}
	}
}

// forward writes b to the receiver, or drops it if the link is cut.
func (r *relay) forward(b []byte) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.drop {
		r.lost = true
		return nil
	}
	defer duplex.MayStall(r.pair.reset)()
	_, err := r.dst.Write(b)
	interrupted := errors.Is(err, os.ErrDeadlineExceeded) // by relay.stop, which is waiting for r.mu
	if interrupted || err != nil && r.pair.silent.Load() {
		r.lost = true
		return nil
	}
	return err
}

// forwardEnd passes the EOF or the error from src on to the receiver. A cut link drops the end of a stream, just as it
// drops data.
func (r *relay) forwardEnd(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.drop, r.pair.silent.Load():
		r.lost = true
	case r.pair.aborted.Load():
	case err == io.EOF:
		r.isWhole.Store(true)
		_ = r.dst.CloseWrite()
	default:
		r.pair.reset()
	}
}

// hangUp closes the socket to the receiver. A whole stream can still be read, as by a node that is paused. Any other ends
// with a reset.
func (r *relay) hangUp() {
	if r.isWhole.Load() {
		_ = r.dst.Close()
	} else {
		abort(r.dst)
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
