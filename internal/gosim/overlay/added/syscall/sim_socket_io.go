//go:build ignore

package syscall

import (
	"internal/sim/abi"
	"slices"
	"unsafe"
)

// This file sends and receives on sockets and pipes.

// simDatagramMax is the size of the largest datagram of a Unix socket, with Linux's default buffer.
const simDatagramMax = 208<<10 - 32

// send sends all of p, or as much as it can if it must not block.
func (s *simSocket) send(p, address []byte, flags int) (int, Errno) {
	switch {
	case s.access == O_RDONLY:
		return 0, EBADF
	case flags&(MSG_OOB|MSG_FASTOPEN) != 0:
		return 0, EOPNOTSUPP
	case s.kind != SOCK_STREAM && len(p) > simDatagramMax:
		return 0, EMSGSIZE
	case s.kind != SOCK_DGRAM:
		address = nil
	}
	sent := 0
	for {
		n, errno := s.trySend(p[sent:], address, sent == 0)
		switch errno {
		case 0:
			sent += n
			if sent == len(p) {
				return sent, 0
			}
		case EAGAIN:
			errno = s.await(flags)
		}
		if errno != 0 && sent > 0 {
			return sent, 0
		}
		if errno != 0 {
			return 0, errno
		}
	}
}

// trySend sends a datagram, or a chunk of a stream. Only the first chunk of a call can report a pending error.
func (s *simSocket) trySend(p, address []byte, isFirst bool) (int, Errno) {
	if s.kind == SOCK_STREAM {
		p = p[:min(len(p), abi.ChunkMax)]
	}
	switch {
	case !s.isTCP():
		n, _, errno := s.callWithAddress(abi.SendTo, address, p)
		return n, errno
	case s.pendingErr != 0 && isFirst:
		return 0, s.takeError()
	case s.state == simConnecting:
		return 0, EAGAIN
	case s.state != simConnected || s.writeShut:
		return 0, EPIPE
	case len(p) == 0:
		return 0, 0
	}
	s.unasked += len(p)
	if s.unasked < abi.ChunkMax {
		simPost(abi.Message{Op: abi.Write, FD: s.id}, p)
		return len(p), 0
	}
	if _, _, errno := s.call(abi.Write, [3]int64{}, p); errno != 0 {
		return 0, errno
	}
	s.unasked = 0
	return len(p), 0
}

// simReceipt describes what a call has received.
type simReceipt struct {
	bytes     int
	sender    []byte // is valid until the next message
	truncated bool
}

func (s *simSocket) readBytes(p []byte) (int, Errno) {
	if len(p) == 0 {
		return 0, 0
	}
	r, errno := s.receiveFrom(p, 0)
	return r.bytes, errno
}

func (s *simSocket) receiveFrom(p []byte, flags int) (simReceipt, Errno) {
	switch {
	case s.access == O_WRONLY:
		return simReceipt{}, EBADF
	case flags&MSG_OOB != 0:
		return simReceipt{}, EINVAL
	case flags&MSG_ERRQUEUE != 0:
		return simReceipt{}, EAGAIN
	}
	waitsForAll := s.kind == SOCK_STREAM && flags&(MSG_WAITALL|MSG_PEEK) == MSG_WAITALL
	received := 0
	for {
		r, errno := s.tryReceive(p[received:], flags)
		switch errno {
		case 0:
			received += r.bytes
			if !waitsForAll || r.bytes == 0 || received == len(p) {
				r.bytes = received
				return r, 0
			}
		case EAGAIN:
			errno = s.await(flags)
		}
		if errno != 0 && received > 0 {
			return simReceipt{bytes: received}, 0
		}
		if errno != 0 {
			return simReceipt{}, errno
		}
	}
}

func (s *simSocket) tryReceive(p []byte, flags int) (simReceipt, Errno) {
	if s.isTCP() {
		n, errno := s.readInbox(p, flags&MSG_PEEK != 0)
		return simReceipt{bytes: n}, errno
	}
	size, data, errno := s.call(abi.ReceiveFrom, [3]int64{int64(len(p)), int64(flags)}, nil)
	if errno != 0 {
		return simReceipt{}, errno
	}
	sender, payload := abi.SplitAddress(data)
	r := simReceipt{bytes: copy(p, payload), sender: sender, truncated: s.kind != SOCK_STREAM && size > len(p)}
	if r.truncated && flags&MSG_TRUNC != 0 {
		r.bytes = size
	}
	return r, 0
}

func (s *simSocket) readInbox(p []byte, peek bool) (int, Errno) {
	unread := s.inbox[s.read:]
	switch {
	case len(unread) > 0:
	case s.finished:
		return 0, 0
	case s.state == simDisconnected || s.readShut:
		return 0, s.takeError()
	case s.state == simUnconnected:
		return 0, ENOTCONN
	default:
		return 0, EAGAIN
	}
	n := copy(p, unread)
	if peek {
		return n, 0
	}
	s.read += n
	horizon := simPort.Horizon
	s.post(abi.Consumed, [3]int64{int64(n)})
	if len(unread) < abi.WindowMin/2 { // so little blocks no writer, and nothing will come back
		simPort.Horizon = horizon
	}
	return n, 0
}

// simSmallMessage is the size up to which a message is assembled on the stack.
const simSmallMessage = 512

func (s *simSocket) sendMessage(m *Msghdr, flags int) (int, Errno) {
	if m.Controllen > 0 && s.family == AF_UNIX {
		return 0, simRefuse("sending descriptors or credentials over a socket")
	}
	data := make([]byte, 0, simSmallMessage)
	for _, v := range unsafe.Slice(m.Iov, m.Iovlen) {
		data = append(data, unsafe.Slice(v.Base, v.Len)...)
		if s.nonblocking && len(data) > simDatagramMax {
			break // the rest might be copied in vain
		}
	}
	var address []byte
	if m.Name != nil {
		address = unsafe.Slice(m.Name, m.Namelen)
	}
	n, errno := s.send(data, address, flags)
	if n > simDatagramMax {
		s.wake('w') // the write may be short although there is room, and an event loop then waits for an edge
	}
	return n, errno
}

func (s *simSocket) receiveMessage(m *Msghdr, flags int) (int, Errno) {
	buffers := unsafe.Slice(m.Iov, m.Iovlen)
	room := 0
	for _, v := range buffers {
		room += int(v.Len)
	}
	data := slices.Grow(make([]byte, 0, simSmallMessage), room)[:room]
	r, errno := s.receiveFrom(data, flags)
	if errno != 0 {
		return 0, errno
	}
	data = data[:min(r.bytes, room)]
	for _, v := range buffers {
		data = data[copy(unsafe.Slice(v.Base, v.Len), data):]
	}
	if m.Name != nil {
		copy(unsafe.Slice(m.Name, m.Namelen), r.sender)
		m.Namelen = uint32(len(r.sender))
	}
	m.Controllen = 0
	m.Flags = int32(flags&MSG_CMSG_CLOEXEC | simBit(r.truncated)*MSG_TRUNC)
	return r.bytes, 0
}

// transferMessages handles sendmmsg and recvmmsg.
func (s *simSocket) transferMessages(t *simTrap) (int, Errno) {
	type mmsghdr struct {
		header Msghdr
		bytes  uint32
	}
	messages, flags := unsafe.Slice((*mmsghdr)(t.pointer(1)), t.args[2]), int(t.args[3])
	transfer := s.sendMessage
	if t.number == SYS_RECVMMSG {
		transfer = s.receiveMessage
	}
	for i := range messages {
		n, errno := transfer(&messages[i].header, flags)
		if errno != 0 && i > 0 {
			return i, 0
		}
		if errno != 0 {
			return 0, errno
		}
		messages[i].bytes = uint32(n)
		if flags&MSG_WAITFORONE != 0 {
			flags |= MSG_DONTWAIT
		}
	}
	return len(messages), 0
}

// sendFile sends one chunk of a file, from the offset if there is one, and else from the file's position.
func (s *simSocket) sendFile(file int, offset *int64, count int) (int, Errno) {
	const fromStart, fromCurrent = 0, 1
	position, err := Seek(file, 0, fromCurrent)
	if err != nil {
		return 0, EINVAL
	}
	if offset != nil {
		position = *offset
	}
	chunk := make([]byte, min(count, abi.ChunkMax))
	n, err := Pread(file, chunk, position)
	if err != nil {
		return 0, err.(Errno)
	}
	if n == 0 {
		return 0, 0
	}
	n, errno := s.send(chunk[:n], nil, 0)
	if n == abi.ChunkMax {
		s.wake('w') // as in sendMessage
	}
	if offset != nil {
		*offset += int64(n)
	} else {
		_, _ = Seek(file, position+int64(n), fromStart) // it has worked above
	}
	return n, errno
}
