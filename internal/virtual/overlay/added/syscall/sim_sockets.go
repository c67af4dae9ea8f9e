//go:build ignore

package syscall

import (
	"internal/sim/abi"
	"runtime"
	"unsafe"
)

// simSocket is the little that a process knows of a socket: enough to read and write a stream without asking. The
// coordinator keeps the rest.
type simSocket struct {
	fd                int32
	stream            bool
	inbox             []byte
	read              int // bytes of inbox
	readErr, writeErr Errno
	unasked           int // bytes written since the coordinator last looked at the window
}

var (
	simSockets          = map[int32]*simSocket{}
	simNextSocket int32 = runtime.SimFirstSocket
)

func simAddSocket(stream bool) int {
	simSockets[simNextSocket] = &simSocket{fd: simNextSocket, stream: stream, readErr: EAGAIN}
	simNextSocket++
	return int(simNextSocket - 1)
}

func simNewSocket(t *simTrap) (int, Errno) {
	family, kind, protocol := t.args[0], t.args[1]&^(SOCK_NONBLOCK|SOCK_CLOEXEC), t.args[2]
	switch {
	case simPort == nil:
		return 0, ENETDOWN
	case family == AF_INET6 || family == AF_NETLINK: // programs probe for these, and some hosts lack them
		return 0, EAFNOSUPPORT
	case family == AF_UNIX && kind == SOCK_DGRAM: // libraries probe for systemd's journal, and do without it
		return 0, EAFNOSUPPORT
	case family != AF_INET || kind != SOCK_STREAM && kind != SOCK_DGRAM:
		return 0, simRefuse("a socket other than TCP or UDP")
	case t.args[1]&SOCK_NONBLOCK == 0:
		return 0, simRefuse("a blocking socket")
	case protocol != 0 && protocol != IPPROTO_TCP && protocol != IPPROTO_UDP:
		return 0, EPROTONOSUPPORT
	}
	fd := simAddSocket(kind == SOCK_STREAM)
	simPost(abi.Message{Op: abi.Socket, FD: int32(fd), Args: [3]int64{int64(kind)}}, nil)
	return fd, 0
}

func (s *simSocket) receive(m abi.Message, data []byte) {
	if m.Op == abi.Data {
		s.inbox = append(s.inbox, data...)
		runtime.SimSocketReady(uintptr(s.fd), 'r')
		return
	}
	s.readErr, s.writeErr = Errno(m.Args[0]), Errno(m.Args[1])
	runtime.SimSocketReady(uintptr(s.fd), 'r'+'w')
}

func (s *simSocket) call(op abi.Op, arg int64, data []byte) (result int, errno Errno, replyData []byte) {
	reply, replyData := simCall(abi.Message{Op: op, FD: s.fd, Args: [3]int64{arg}}, data)
	return int(reply.Args[0]), Errno(reply.Args[1]), replyData
}

func (s *simSocket) run(t *simTrap) (n int, errno Errno) {
	var data []byte
	switch t.number {
	case SYS_READ:
		if s.stream {
			return s.readStream(t.bytes(1))
		}
		n, errno, _ = s.receiveFrom(t.bytes(1))
	case SYS_WRITE:
		if s.stream {
			return s.writeStream(t.bytes(1))
		}
		return s.sendTo(nil, t.bytes(1))
	case SYS_WRITEV:
		for _, v := range unsafe.Slice((*Iovec)(t.pointer(1)), t.args[2]) {
			data = append(data, unsafe.Slice(v.Base, v.Len)...)
			if len(data) > abi.ChunkMax {
				break
			}
		}
		if s.stream {
			return s.writeStream(data)
		}
		return s.sendTo(nil, data)
	case SYS_SENDTO:
		return s.sendTo(t.bytes(4), t.bytes(1))
	case SYS_RECVFROM:
		switch flags := t.args[3] &^ MSG_DONTWAIT; {
		case flags == MSG_PEEK && s.stream && len(s.inbox) > 0: // connection pools look for unexpected data
			return copy(t.bytes(1), s.inbox[s.read:]), 0
		case flags != 0 && (flags != MSG_PEEK || !s.stream):
			return t.refuse()
		}
		n, errno, data = s.receiveFrom(t.bytes(1))
		t.putAddress(4, data)
	case SYS_CLOSE:
		delete(simSockets, s.fd)
		simPost(abi.Message{Op: abi.Close, FD: s.fd}, nil)
	case SYS_BIND:
		n, errno, _ = s.call(abi.Bind, 0, t.bytes(1))
	case SYS_CONNECT:
		n, errno, _ = s.call(abi.Connect, 0, t.bytes(1))
	case SYS_LISTEN:
		n, errno, _ = s.call(abi.Listen, 0, nil)
	case SYS_SHUTDOWN:
		n, errno, _ = s.call(abi.Shutdown, int64(t.args[1]), nil)
	case SYS_ACCEPT4:
		if _, errno, data = s.call(abi.Accept, int64(simNextSocket), nil); errno == 0 {
			t.putAddress(1, data)
			n = simAddSocket(true)
		}
	case SYS_GETSOCKNAME:
		_, errno, data = s.call(abi.LocalName, 0, nil)
		t.putAddress(1, data)
	case SYS_GETPEERNAME:
		_, errno, data = s.call(abi.PeerName, 0, nil)
		t.putAddress(1, data)
	case SYS_GETSOCKOPT:
		if t.args[1] != SOL_SOCKET || t.args[2] != SO_ERROR {
			return 0, ENOPROTOOPT
		}
		pending, _, _ := s.call(abi.SocketError, 0, nil)
		*(*int32)(t.pointer(3)) = int32(pending)
	case SYS_SETSOCKOPT: // buffer sizes, keep-alives and the like change nothing here
	case SYS_SENDFILE:
		return 0, ENOSYS
	default:
		return t.refuse()
	}
	return n, errno
}

// putAddress stores an address in the buffer that argument i points to, and its length through argument i+1.
func (t *simTrap) putAddress(i int, address []byte) {
	if t.args[i] != 0 && len(address) > 0 {
		size := (*uint32)(t.pointer(i + 1))
		*size = uint32(copy(unsafe.Slice((*byte)(t.pointer(i)), *size), address))
	}
}

func (s *simSocket) readStream(p []byte) (int, Errno) {
	if len(s.inbox) == 0 {
		return 0, s.readErr
	}
	n := copy(p, s.inbox[s.read:])
	s.read += n
	if s.read == len(s.inbox) {
		s.inbox, s.read = s.inbox[:0], 0
	}
	return n, 0
}

func (s *simSocket) writeStream(p []byte) (int, Errno) {
	if s.writeErr != 0 {
		return 0, s.writeErr
	}
	p = p[:min(len(p), abi.ChunkMax)]
	s.unasked += len(p)
	if s.unasked < abi.ChunkMax {
		simPost(abi.Message{Op: abi.Write, FD: s.fd}, p)
	} else if _, errno, _ := s.call(abi.Write, 0, p); errno != 0 {
		return 0, errno
	} else {
		s.unasked = 0
	}
	return len(p), 0
}

func (s *simSocket) sendTo(address, p []byte) (int, Errno) {
	if s.stream {
		return s.writeStream(p)
	}
	if len(p) > 65507 {
		return 0, EMSGSIZE
	}
	data := make([]byte, abi.AddressBytes, abi.AddressBytes+len(p))
	copy(data, address)
	_, errno, _ := s.call(abi.SendTo, 0, append(data, p...))
	return len(p), errno
}

func (s *simSocket) receiveFrom(p []byte) (n int, errno Errno, address []byte) {
	if s.stream {
		n, errno = s.readStream(p)
		return n, errno, nil
	}
	_, errno, data := s.call(abi.ReceiveFrom, 0, nil)
	if errno != 0 {
		return 0, errno, nil
	}
	return copy(p, data[abi.AddressBytes:]), 0, data[:abi.AddressBytes]
}
