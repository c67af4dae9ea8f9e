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
)

// link decides whether what one node sends to another arrives. It covers both the
// connections that the sender has dialled and what it answers on those that the
// receiver has dialled.
type link struct {
	mu     sync.Mutex // taken before the mutex of a relay
	cut    bool
	relays map[*relay]struct{}
	shaped atomic.Pointer[shape] // nil while nothing is late
	flaps  chore
}

func newLink() *link { return &link{relays: map[*relay]struct{}{}} }

// pair is one connection through a proxy: its two ends.
type pair struct {
	client *net.TCPConn
	server *net.TCPConn // nil if the link was cut when the client dialled
	// aborted means that the proxy itself has closed one end, of which the other
	// must not learn.
	aborted atomic.Bool
}

// reset drops both ends without delivering what is still on the way.
func (p *pair) reset() {
	abort(p.client)
	if p.server != nil {
		abort(p.server)
	}
}

// abort makes the kernel discard its send queue and send a reset. Whether the
// connection was still open makes no difference.
func abort(conn *net.TCPConn) {
	_ = conn.SetLinger(0)
	_ = conn.Close()
}

// relay carries one direction of a pair.
type relay struct {
	pair *pair
	src  *net.TCPConn
	dst  *net.TCPConn // nil where pair.server is
	link *link
	line *line // what it has read and not passed yet

	mu   sync.Mutex // held while writing to dst
	drop bool
	lost bool // dst has missed something: the stream cannot go on
}

// relay enters a relay of a pair into the link.
func (l *link) relay(both *pair, src, dst *net.TCPConn) *relay {
	p := &relay{pair: both, src: src, dst: dst, link: l}
	p.line = newLine(p.pass, p.end)
	l.mu.Lock()
	defer l.mu.Unlock()
	p.drop = l.cut
	l.relays[p] = struct{}{}
	return p
}

// hole enters a relay that leads nowhere, unless the link is whole, where it returns nil.
func (l *link) hole(alone *pair) *relay {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.cut {
		return nil
	}
	p := &relay{pair: alone, src: alone.client, link: l, drop: true, lost: true}
	p.line = newLine(p.pass, p.end)
	l.relays[p] = struct{}{}
	return p
}

// worsen makes everything late from now on, or ends connections, or cuts the link again and again.
func (l *link) worsen(t cluster.Traffic) {
	l.shaped.Store(&shape{traffic: t})
	if t.Flap > 0 {
		l.flaps.replace(func(over <-chan struct{}) { l.flap(t.Flap, over) })
	}
}

// ease lets everything pass at once, also what is on its way.
func (l *link) ease() {
	l.flaps.replace(nil)
	l.shaped.Store(nil)
	l.mu.Lock()
	defer l.mu.Unlock()
	for p := range l.relays {
		p.line.flush()
	}
}

func (l *link) remove(p *relay) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.relays, p)
}

// sever cuts the link. When it returns, no byte is on the way to the receiver and none
// will be.
func (l *link) sever() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.cut = true
	for p := range l.relays {
		p.stop()
	}
}

// mend ends the cut. Connections that have missed something are reset, so that
// their ends dial again; the others go on.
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

func (p *relay) stop() {
	if p.dst == nil {
		return
	}
	// A write that waits for a slow receiver ends, and with it the wait for p.mu.
	_ = p.dst.SetWriteDeadline(time.Unix(1, 0))
	p.mu.Lock()
	defer p.mu.Unlock()
	p.drop = true
	if undelivered(p.dst) || p.line.holds() {
		p.lost = true
		p.pair.aborted.Store(true)
		abort(p.dst)
	}
}

func (p *relay) resume() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.lost {
		p.pair.reset()
		return
	}
	p.drop = false
	_ = p.dst.SetWriteDeadline(time.Time{})
}

// undelivered reports whether the kernel holds bytes that the receiver's kernel has not
// acknowledged.
func undelivered(conn *net.TCPConn) bool {
	raw, err := conn.SyscallConn()
	if err != nil {
		return false // closed, with nothing to deliver
	}
	var bytes int
	var failed error
	err = raw.Control(func(fd uintptr) { bytes, failed = queued(fd) })
	return err == nil && (failed != nil || bytes > 0)
}

// run copies until src ends and all of it has passed. It reads no more than dst takes, so that a slow receiver
// slows the sender.
func (p *relay) run() {
	buf := make([]byte, 32<<10)
	for {
		n, err := p.src.Read(buf)
		shape := p.link.shaped.Load()
		switch {
		case err != nil:
		case shape != nil && shape.traffic.Reset:
			p.pair.reset()
		default:
			err = p.line.send(buf[:n], shape)
		}
		if err != nil {
			p.line.finish(err)
			p.line.drain()
			return
		}
	}
}

func (p *relay) pass(b []byte) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.drop {
		p.lost = true
		return nil
	}
	_, err := p.dst.Write(b)
	if errors.Is(err, os.ErrDeadlineExceeded) { // stop is waiting for p.mu
		p.lost = true
		return nil
	}
	return err
}

// end tells the receiver how src ended, unless the link is cut: an end is sent like
// any byte.
func (p *relay) end(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.drop:
		p.lost = true
	case p.pair.aborted.Load():
	case err == io.EOF:
		_ = p.dst.CloseWrite()
	default:
		p.pair.reset()
	}
}

// flap cuts the link and mends it in turns. When over is closed, it leaves the link whole.
func (l *link) flap(every time.Duration, over <-chan struct{}) {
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
		case <-over:
			return
		}
	}
}
