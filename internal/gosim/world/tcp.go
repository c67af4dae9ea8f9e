//go:build linux && !portable

package world

import (
	"bytes"
	"syscall"
	"time"

	"senkei/internal/gosim/abi"
)

// This file holds the ends of a TCP connection. tcp_stream.go carries the segments between them.

// tcpState is the part of a socket that only TCP uses.
type tcpState struct {
	out        *stream // to the peer; nil before the handshake
	boot       int     // the host's, when the handshake began
	connecting bool
	aborted    bool // by a reset in either direction, or by a timeout
	unread     int  // bytes that have arrived, and that the program has not read
	keepAlive  keepAliveTimer
}

// isForgotten reports whether the host no longer knows the connection, and so answers its segments with resets.
func (s *socket) isForgotten() bool { return s.aborted || s.boot != s.host.boot }

func (s *socket) openStream(target *Host) {
	s.boot = s.host.boot
	s.out = &stream{from: s, target: target, link: s.host.world.link(s.host, target)}
}

func (s *socket) dial(now time.Duration, target *Host) {
	s.connecting = true
	s.openStream(target)
	s.out.send(now, segment{kind: syn})
}

// newPeer returns the socket that answers the SYN of s.
func (s *socket) newPeer() *socket {
	peer := newSocket(s.out.target, tcp)
	peer.local, peer.remote = s.remote, s.local
	peer.openStream(s.host)
	peer.out.peer = s
	return peer
}

// handleSegment takes a segment that has reached s. It returns false if s does not acknowledge the segment, which its
// sender must then repeat.
func (s *socket) handleSegment(now time.Duration, seg segment) (acknowledged bool) {
	if s.isForgotten() || s.closed && seg.kind == payload {
		s.abort(now)
		return false
	}
	s.keepAlive.hear(now)
	switch seg.kind {
	case syn, ack:
		return s.handleHandshake(now, seg.kind)
	case synAck:
		s.connecting = false
		s.out.send(now, segment{kind: ack})
		s.notify(abi.Connected, 0)
		s.watchPeer(now)
	case payload:
		s.unread += len(seg.data)
		s.openRequest = 0
		s.post(letter{Message: abi.Message{Op: abi.Data}, data: seg.data})
	case fin:
		s.notify(abi.Finished, 0)
	}
	return true
}

// handleHandshake is the part of handleSegment that needs a listener.
func (s *socket) handleHandshake(now time.Duration, kind segmentKind) (acknowledged bool) {
	listener := s.host.receiver(tcp, s.remote, s.local)
	switch {
	case listener == nil:
		s.abort(now)
		return false
	case listener.isBacklogFull():
		return false
	case kind == syn:
		s.out.send(now, segment{kind: synAck})
	default:
		s.options = listener.options
		listener.backlog = append(listener.backlog, s)
		listener.notify(abi.Ready, 0)
	}
	return true
}

// write sends data. Only if mayRefuse is set does the process wait for the result.
func (s *socket) write(now time.Duration, data []byte, mayRefuse bool) syscall.Errno {
	switch {
	case s.isForgotten():
		return syscall.EAGAIN // the reason is in the process's mail
	case mayRefuse && s.out.written-s.out.consumed >= s.out.window():
		s.blockWriter(now)
		return syscall.EAGAIN
	}
	s.out.send(now, segment{kind: payload, data: bytes.Clone(data)})
	return 0
}

func (s *socket) blockWriter(now time.Duration) {
	st := s.out
	st.writerWaits = true
	s.watchPeer(now)
	if s.options.userTimeout == 0 {
		return
	}
	consumed := st.consumed
	s.host.world.at(now+s.options.userTimeout, func() {
		if st.consumed == consumed {
			s.fail(syscall.ETIMEDOUT)
		}
	})
}

// consume notes that the program has read some bytes, which opens the peer's window.
func (s *socket) consume(now time.Duration, bytes int) {
	s.unread -= bytes
	in := s.out.peer.out
	in.consumed += bytes
	if in.writerWaits && in.written-in.consumed <= in.window()*2/3 {
		in.writerWaits = false
		in.from.wakeAt(now)
	}
}

func (s *socket) sendFIN(now time.Duration) {
	if !s.writeShut && !s.isForgotten() {
		s.writeShut = true
		s.out.send(now, segment{kind: fin})
	}
}

func (s *socket) closeTCP(now time.Duration) {
	switch {
	case s.isForgotten():
	case s.connecting:
		s.aborted = true
	case s.unread > 0 || s.options.resetOnClose:
		s.abort(now)
	default:
		s.sendFIN(now)
	}
}

// abort forgets the connection, and sends a reset.
func (s *socket) abort(now time.Duration) {
	s.aborted = true
	s.out.send(now, segment{kind: rst})
}

// fail forgets the connection, and tells the program why. The peer is not told.
func (s *socket) fail(errno syscall.Errno) {
	if s.isForgotten() {
		return
	}
	s.aborted = true
	s.notify(abi.Failed, errno)
	if peer := s.out.peer; peer != nil {
		peer.watchPeer(s.host.world.now)
	}
}
