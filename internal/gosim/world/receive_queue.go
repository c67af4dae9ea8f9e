//go:build linux && !portable

package world

import (
	"slices"
	"syscall"
	"time"

	"senkei/internal/gosim/abi"
)

// receiveQueue holds what has arrived for a UDP socket, a Unix socket or a pipe. A byte stream has at most one packet.
type receiveQueue struct {
	packets []packet
	bytes   int
	shut    bool      // nothing more will arrive
	senders []*socket // wait for room here, or in the socket's backlog
}

type packet struct {
	sender, data []byte
}

// packetsMax is the most datagrams that wait in one socket.
const packetsMax = 1024

func (q *receiveQueue) push(p packet) {
	q.packets = append(q.packets, p)
	q.bytes += len(p.data)
}

// extend adds bytes to a stream that is not empty.
func (q *receiveQueue) extend(data []byte) {
	q.packets[0].data = append(q.packets[0].data, data...)
	q.bytes += len(data)
}

// discard removes the first n bytes of the first packet, and the packet if that is all of it.
func (q *receiveQueue) discard(n int) {
	q.bytes -= n
	q.packets[0].data = q.packets[0].data[n:]
	if len(q.packets[0].data) == 0 {
		q.packets[0] = packet{}
		q.packets = q.packets[1:]
	}
}

func (s *socket) isByteStream() bool { return s.protocol == unixStream || s.protocol == pipe }

func (s *socket) isConnectionless() bool { return s.protocol == udp || s.protocol == unixDatagram }

// receive answers [abi.ReceiveFrom].
func (s *socket) receive(now time.Duration, limit int, peek bool) reply {
	switch {
	case len(s.queue.packets) > 0:
	case s.pendingErr != 0:
		return reply{errno: s.takeError()}
	case s.queue.shut:
		return reply{data: abi.JoinAddress(nil, nil, nil)}
	case s.partner == nil && !s.isConnectionless():
		return reply{errno: syscall.EINVAL}
	default:
		return reply{errno: syscall.EAGAIN}
	}
	first := s.queue.packets[0]
	n := min(limit, len(first.data))
	r := reply{result: int64(len(first.data)), data: abi.JoinAddress(nil, first.sender, first.data[:n])}
	if peek {
		return r
	}
	if !s.isByteStream() {
		n = len(first.data)
	}
	s.queue.discard(n)
	s.wakeSenders(now)
	return r
}

// block makes a sender wait until s has room.
func (s *socket) block(sender *socket) syscall.Errno {
	if !slices.Contains(s.queue.senders, sender) {
		s.queue.senders = append(s.queue.senders, sender)
	}
	return syscall.EAGAIN
}

func (s *socket) wakeSenders(now time.Duration) {
	for _, sender := range s.queue.senders {
		sender.wakeAt(now)
	}
	s.queue.senders = nil
}

// shutQueues ends the reads or the writes of s, or both.
func (s *socket) shutQueues(now time.Duration, reads, writes bool) {
	if reads {
		s.queue.shut = true
		s.wakeSenders(now)
	}
	if writes {
		s.writeShut = true
	}
	if writes && s.partner != nil && !s.isConnectionless() {
		s.partner.queue.shut = true
		s.partner.wakeAt(now)
	}
	s.wakeAt(now)
}
