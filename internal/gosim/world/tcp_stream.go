//go:build linux && !portable

package world

import (
	"cmp"
	"slices"
	"syscall"
	"time"

	"senkei/internal/gosim/abi"
)

// stream is one direction of a TCP connection. Its segments arrive in order. One that is not acknowledged is sent again,
// with a growing timeout, and holds up those behind it. Acknowledgements take no time, and are never lost.
type stream struct {
	from, peer *socket // peer is nil until the SYN is acknowledged
	target     *Host
	link       *link
	segments   []segment // on their way; an event is scheduled for the first, and only that event removes any

	timeout      time.Duration // 0 unless the first segment is being repeated
	stalledSince time.Duration // when it was first lost

	written, consumed int // bytes so far, by the programs at the two ends
	writerWaits       bool
}

type segment struct {
	kind    segmentKind
	data    []byte
	boot    int // of the sender's host
	sent    time.Duration
	arrival time.Duration
}

type segmentKind int

const (
	syn segmentKind = iota
	synAck
	ack // ends the handshake
	payload
	fin
	rst
)

const (
	// The first timeout is Linux's. The last is far shorter, so that a connection recovers soon after a long cut.
	firstTimeout = 200 * time.Millisecond
	lastTimeout  = 800 * time.Millisecond
	// Linux gives up after these times, with the defaults of tcp_syn_retries and tcp_retries2.
	handshakeLimit  = 127 * time.Second
	retransmitLimit = 925 * time.Second
)

// window returns how many bytes the stream holds before it blocks the writer.
func (st *stream) window() int {
	return max(st.from.options.sendBuffer+st.peer.options.receiveBuffer, abi.WindowMin)
}

func (st *stream) send(now time.Duration, seg segment) {
	st.written += len(seg.data)
	seg.sent = now
	seg.boot = st.from.host.boot
	last := len(st.segments) - 1
	if last >= 0 && st.segments[last].sent == now && st.link.traffic.Bandwidth == 0 {
		seg.arrival = st.segments[last].arrival // they share a packet
	} else {
		seg.arrival = st.link.arrival(now, len(seg.data))
	}
	st.segments = append(st.segments, seg)
	if last < 0 {
		st.deliverAt(seg.arrival)
	}
}

// deliverAt schedules the next delivery, in an event that [World.release] can find.
func (st *stream) deliverAt(t time.Duration) { st.target.world.at(t, st.deliver).stream = st }

// deliver hands over the segments that are due.
func (st *stream) deliver() {
	w := st.target.world
	if st.from.isForgotten() {
		st.discardForgotten(w.now)
	}
	if len(st.segments) == 0 {
		return
	}
	if st.target.poweredOff || st.link.drops(w.now) {
		st.retransmit(w.now)
		return
	}
	if st.link.traffic.Reset {
		isUnheard := w.link(st.target, st.from.host).cut
		if isUnheard {
			st.retransmit(w.now)
			return
		}
		st.segments = nil
		st.resetBothEnds()
		return
	}
	for len(st.segments) > 0 && st.segments[0].arrival <= w.now {
		if acknowledged := st.arrive(w.now, st.segments[0]); !acknowledged {
			st.retransmit(w.now)
			return
		}
		st.timeout = 0
		st.from.keepAlive.hear(w.now)
		st.removeFirst()
	}
	if len(st.segments) > 0 {
		st.deliverAt(st.segments[0].arrival)
	}
}

func (st *stream) removeFirst() {
	st.segments[0] = segment{}
	if len(st.segments) == 1 {
		st.segments = st.segments[:0] // the next segment reuses the array
	} else {
		st.segments = st.segments[1:]
	}
}

func (st *stream) arrive(now time.Duration, seg segment) (acknowledged bool) {
	switch seg.kind {
	case syn:
		peer := st.from.newPeer()
		acknowledged = peer.handleSegment(now, seg)
		if acknowledged {
			st.peer = peer
		}
		return acknowledged
	case rst:
		// The refusal of one SYN is void if a later one has been answered.
		if st.peer != nil && cmp.Or(st.peer.out.peer, st.from) == st.from {
			st.peer.fail(syscall.ECONNRESET)
		}
		return true
	}
	return st.peer.handleSegment(now, seg)
}

// discardForgotten removes the segments that a power cut has destroyed, or that their sender would have had to repeat.
func (st *stream) discardForgotten(now time.Duration) {
	wasAnswering := st.segments[0].kind == synAck
	st.segments = slices.DeleteFunc(st.segments, func(seg segment) bool {
		return seg.boot != st.from.host.boot || st.timeout > 0 && seg.kind != rst
	})
	if wasAnswering && len(st.segments) == 0 && !st.peer.isForgotten() {
		st.peer.dial(now, st.from.host) // its SYN has had no answer
	}
}

// retransmit schedules another attempt for the first segment, or gives up.
func (st *stream) retransmit(now time.Duration) {
	if st.from.isForgotten() {
		st.segments = nil
		if st.peer != nil {
			st.peer.watchPeer(now) // it has missed the reset
		}
		return
	}
	if st.timeout == 0 {
		st.stalledSince = now
	}
	kind, limit := st.segments[0].kind, retransmitLimit
	if kind == syn || kind == synAck {
		limit = handshakeLimit
	}
	deadline := st.stalledSince + cmp.Or(st.from.options.userTimeout, limit)
	if now < deadline {
		st.timeout = min(max(2*st.timeout, firstTimeout), lastTimeout)
		st.deliverAt(min(now+st.timeout, deadline))
		return
	}
	st.segments = nil
	st.from.fail(syscall.ETIMEDOUT)
	if kind == synAck {
		st.peer.fail(syscall.ETIMEDOUT)
	}
}

// resetBothEnds ends the connection as a firewall does.
func (st *stream) resetBothEnds() {
	st.from.fail(syscall.ECONNRESET)
	if st.peer != nil {
		st.peer.fail(syscall.ECONNRESET)
	}
}
