//go:build ignore

package syscall

import (
	"internal/sim/abi"
	"slices"
	"unsafe"
)

// This file gives sockets their addresses, and begins and ends their connections.

// simUnixPath returns the name in a struct sockaddr_un, and whether it is that of a file.
func simUnixPath(address []byte) (path []byte, isFile bool, errno Errno) {
	if len(address) < 2 || len(address) > SizeofSockaddrUnix || address[0] != AF_UNIX {
		return nil, false, EINVAL
	}
	path = address[2:]
	if len(path) == 0 || path[0] == 0 {
		return path, false, 0
	}
	return path[:clen(path)], true, 0
}

// simAddressed is the buffer of callWithAddress.
var simAddressed []byte

// callWithAddress makes one of the calls Bind, Connect and SendTo.
func (s *simSocket) callWithAddress(op abi.Op, address, payload []byte) (int, []byte, Errno) {
	if s.family != AF_UNIX || len(address) == 0 {
		simAddressed = abi.JoinAddress(simAddressed, address[:min(len(address), SizeofSockaddrInet4)], payload)
		return s.call(op, [3]int64{}, simAddressed)
	}
	path, isFile, errno := simUnixPath(address)
	if errno != 0 {
		return 0, nil, errno
	}
	var file Stat_t
	if isFile {
		if err := Stat(string(path), &file); err != nil {
			return 0, nil, err.(Errno)
		}
		if file.Mode&S_IFMT != S_IFSOCK {
			return 0, nil, ECONNREFUSED
		}
	}
	simAddressed = abi.JoinAddress(simAddressed, path, payload)
	return s.call(op, [3]int64{int64(file.Dev), int64(file.Ino)}, simAddressed)
}

// bind creates the file of a Unix socket as a program would, so the rules for paths and for the disk apply to it. The
// kernel has no socket behind that file.
func (s *simSocket) bind(address []byte) Errno {
	path, isFile, _ := simUnixPath(address)
	isFile = isFile && s.family == AF_UNIX
	if isFile {
		err := Mknod(string(path), S_IFSOCK|0o777, 0)
		if err == EEXIST {
			return EADDRINUSE
		}
		if err != nil {
			return err.(Errno)
		}
	}
	_, _, errno := s.callWithAddress(abi.Bind, address, nil)
	if errno != 0 && isFile {
		_ = Unlink(string(path)) // the first error is the one to report
	}
	return errno
}

func (s *simSocket) connect(address []byte) Errno {
	if s.isTCP() {
		return s.connectTCP(address)
	}
	for {
		if _, _, errno := s.callWithAddress(abi.Connect, address, nil); errno != EAGAIN {
			return errno
		}
		if errno := s.await(0); errno != 0 {
			return errno
		}
	}
}

func (s *simSocket) connectTCP(address []byte) Errno {
	switch {
	case s.pendingErr != 0:
		return s.takeError()
	case s.state == simConnecting:
		return EALREADY
	case s.state == simDisconnected:
		return ECONNABORTED
	case s.state == simConnected || s.listening:
		return EISCONN
	}
	_, names, errno := s.callWithAddress(abi.Connect, address, nil)
	if errno != EINPROGRESS {
		return errno
	}
	s.state = simConnecting
	s.remote, s.local = abi.SplitAddress(slices.Clone(names))
	for s.state == simConnecting {
		if s.await(0) != 0 {
			return EINPROGRESS
		}
	}
	return s.takeError()
}

func (s *simSocket) listen(backlog int64) Errno {
	_, _, errno := s.call(abi.Listen, [3]int64{backlog}, nil)
	if errno == 0 {
		s.listening = true
	}
	return errno
}

func (s *simSocket) accept(t *simTrap, flags uintptr) (int, Errno) {
	names, errno := s.tryAccept()
	for errno == EAGAIN {
		if errno := s.await(0); errno != 0 {
			return 0, errno
		}
		names, errno = s.tryAccept()
	}
	if errno != 0 {
		return 0, errno
	}
	accepted := simAddSocket(s.family, s.kind, flags)
	accepted.state = simConnected
	accepted.options = slices.Clone(s.options)
	accepted.remote, accepted.local = abi.SplitAddress(slices.Clone(names))
	t.putSized(1, accepted.remote)
	return int(accepted.id), 0
}

func (s *simSocket) tryAccept() (names []byte, errno Errno) {
	switch {
	case s.kind == SOCK_DGRAM:
		return nil, EOPNOTSUPP
	case s.isTCP() && s.listening && !s.backlogged:
		return nil, EAGAIN
	}
	remaining, names, errno := s.call(abi.Accept, [3]int64{int64(simNextSocket)}, nil)
	s.backlogged = remaining > 0
	return names, errno
}

func (s *simSocket) shutdown(how uintptr) Errno {
	args := [3]int64{int64(how)}
	switch {
	case how > SHUT_RDWR:
		return EINVAL
	case !s.isTCP() || s.listening:
		s.listening = s.listening && how == SHUT_WR
		_, _, errno := s.call(abi.Shutdown, args, nil)
		return errno
	case s.state != simConnected:
		return ENOTCONN
	}
	s.readShut = s.readShut || how != SHUT_WR
	s.writeShut = s.writeShut || how != SHUT_RD
	s.post(abi.Shutdown, args)
	s.wake('r' + 'w')
	return 0
}

func (s *simSocket) localName() []byte {
	if s.local != nil {
		return s.local
	}
	_, name, _ := s.call(abi.LocalName, [3]int64{}, nil)
	return name
}

func (s *simSocket) peerName() ([]byte, Errno) {
	switch {
	case s.state == simConnected:
		return s.remote, 0
	case s.isTCP():
		return nil, ENOTCONN
	}
	_, name, errno := s.call(abi.PeerName, [3]int64{}, nil)
	return name, errno
}

// putSized stores a value in the buffer that argument i points to, as far as it fits. Argument i+1 points to the size of
// the buffer, and gets that of the value.
func (t *simTrap) putSized(i int, value []byte) {
	if t.args[i] != 0 {
		size := (*uint32)(t.pointer(i + 1))
		copy(unsafe.Slice((*byte)(t.pointer(i)), *size), value)
		*size = uint32(len(value))
	}
}
