//go:build ignore

package syscall

import (
	"internal/sim/abi"
	"runtime"
	"slices"
)

// simSocket is a process's side of a socket, or of one end of a pipe. It knows enough to use a TCP connection without
// asking. The coordinator keeps the rest.
type simSocket struct {
	id           int32   // its first descriptor, by which the coordinator knows it
	descriptors  []int32 // those that are open
	family, kind int
	access       int // O_RDWR, unless it is a pipe
	nonblocking  bool
	options      []simOption   // those that have been set
	changed      chan struct{} // if blocking calls wait, the next message closes it
	listening    bool
	watchers     []*simWatch
	simNotifier

	// The remaining fields are for TCP.
	state               simTCPState
	local, remote       []byte
	backlogged          bool // a connection may wait to be accepted
	inbox               []byte
	read                int // bytes of inbox
	readShut, writeShut bool
	finished            bool  // the peer has ended its stream
	pendingErr          Errno // is reported once
	unasked             int   // bytes written since the coordinator last looked at the window
}

type simTCPState int

const (
	simUnconnected simTCPState = iota
	simConnecting
	simConnected
	simDisconnected
)

// simSocketDescriptor is a descriptor of a socket. Its number is never used again.
type simSocketDescriptor struct {
	*simSocket
	fd          int32
	closeOnExec bool
}

var (
	simSockets     abi.SocketTable[*simSocketDescriptor]
	simSocketsByID abi.SocketTable[*simSocket]
	simNextSocket  int32 = abi.FirstSocket
)

const simSocketFlags = SOCK_NONBLOCK | SOCK_CLOEXEC

func (s *simSocket) isTCP() bool { return s.family == AF_INET && s.kind == SOCK_STREAM }

func (s *simSocket) addDescriptor(closeOnExec bool) int {
	fd := simNextSocket
	simNextSocket++
	simSockets.Set(fd, &simSocketDescriptor{s, fd, closeOnExec})
	s.descriptors = append(s.descriptors, fd)
	return int(fd)
}

// simAddSocket creates the process's side of a socket.
func simAddSocket(family, kind int, flags uintptr) *simSocket {
	s := &simSocket{family: family, kind: kind, access: O_RDWR, nonblocking: flags&SOCK_NONBLOCK != 0}
	s.id = int32(s.addDescriptor(flags&SOCK_CLOEXEC != 0))
	simSocketsByID.Set(s.id, s)
	return s
}

// simOpenSocket creates both sides of a socket.
func simOpenSocket(family, kind int, flags uintptr) *simSocket {
	s := simAddSocket(family, kind, flags)
	pid := 0
	if family == AF_UNIX {
		pid = Getpid()
	}
	s.post(abi.Socket, [3]int64{int64(family), int64(kind), int64(pid)})
	return s
}

// simCheckProtocol answers as a Linux does that has only IPv4 and Unix sockets, to a process without privileges.
func simCheckProtocol(family, kind, protocol int) Errno {
	switch {
	case simPort == nil:
		return ENETDOWN
	case family != AF_INET && family != AF_UNIX:
		return EAFNOSUPPORT
	case family == AF_INET && kind == SOCK_RAW:
		return EPERM
	case kind != SOCK_STREAM && kind != SOCK_DGRAM && (kind != SOCK_SEQPACKET || family != AF_UNIX):
		return ESOCKTNOSUPPORT
	case protocol != 0 && protocol != simProtocolOf(family, kind):
		return EPROTONOSUPPORT
	}
	return 0
}

func simProtocolOf(family, kind int) int {
	switch {
	case family != AF_INET:
		return 0
	case kind == SOCK_STREAM:
		return IPPROTO_TCP
	}
	return IPPROTO_UDP
}

func simNewSocket(t *simTrap) (int, Errno) {
	family, kind := int(t.args[0]), int(t.args[1]&^simSocketFlags)
	if errno := simCheckProtocol(family, kind, int(t.args[2])); errno != 0 {
		return 0, errno
	}
	return int(simOpenSocket(family, kind, t.args[1]).id), 0
}

func simNewSocketPair(t *simTrap) (int, Errno) {
	family, kind := int(t.args[0]), int(t.args[1]&^simSocketFlags)
	if errno := simCheckProtocol(family, kind, int(t.args[2])); errno != 0 {
		return 0, errno
	}
	if family != AF_UNIX {
		return 0, EOPNOTSUPP
	}
	a, b := simOpenPair(family, kind, t.args[1])
	*(*[2]int32)(t.pointer(3)) = [2]int32{a.id, b.id}
	return 0, 0
}

// simNewPipe handles pipe2, whose flags have the values of simSocketFlags.
func simNewPipe(t *simTrap) (int, Errno) {
	if t.args[1]&^simSocketFlags != 0 {
		return 0, EINVAL
	}
	r, w := simOpenPair(abi.PipeFamily, SOCK_STREAM, t.args[1])
	r.access, w.access = O_RDONLY, O_WRONLY
	*(*[2]int32)(t.pointer(0)) = [2]int32{r.id, w.id}
	return 0, 0
}

func simOpenPair(family, kind int, flags uintptr) (a, b *simSocket) {
	a = simOpenSocket(family, kind, flags)
	b = simOpenSocket(family, kind, flags)
	a.post(abi.Pair, [3]int64{int64(b.id)})
	return a, b
}

func (s *simSocket) post(op abi.Op, args [3]int64) {
	simPost(abi.Message{Op: op, FD: s.id, Args: args}, nil)
}

// call asks the coordinator. The data of the reply is valid until the next message.
func (s *simSocket) call(op abi.Op, args [3]int64, data []byte) (result int, replyData []byte, errno Errno) {
	if len(s.descriptors) == 0 { // it was closed while the caller waited
		return 0, nil, EBADF
	}
	reply, replyData := simCall(abi.Message{Op: op, FD: s.id, Args: args}, data)
	return int(reply.Args[0]), replyData, Errno(reply.Args[1])
}

// receive takes a message from the coordinator.
func (s *simSocket) receive(m abi.Message, data []byte) {
	if m.Op == abi.Data {
		if s.read > len(s.inbox)/2 {
			s.inbox = s.inbox[:copy(s.inbox, s.inbox[s.read:])]
			s.read = 0
		}
		s.inbox = append(s.inbox, data...)
		s.wake('r')
		return
	}
	switch m.Args[0] {
	case abi.Ready:
		s.backlogged = true
	case abi.Connected:
		s.state = simConnected
	case abi.Finished:
		s.finished = true
	case abi.Failed:
		s.disconnect(Errno(m.Args[1]))
	}
	s.wake('r' + 'w')
}

func (s *simSocket) disconnect(errno Errno) {
	switch {
	case errno == ECONNRESET && s.state == simConnecting:
		errno = ECONNREFUSED
	case errno == ECONNRESET && s.finished:
		errno = EPIPE
	}
	s.pendingErr = errno
	s.state = simDisconnected
}

func (s *simSocket) takeError() Errno {
	errno := s.pendingErr
	s.pendingErr = 0
	return errno
}

func (s *simSocket) wake(mode int32) {
	for _, fd := range s.descriptors {
		runtime.SimSocketReady(uintptr(fd), mode)
	}
	for _, w := range s.watchers {
		w.wake()
	}
	if s.changed != nil {
		close(s.changed)
		s.changed = nil
	}
}

// nextChange returns a channel that is closed when s next wakes.
func (s *simSocket) nextChange() <-chan struct{} {
	if s.changed == nil {
		s.changed = make(chan struct{})
	}
	return s.changed
}

// await blocks a call that cannot go on, and returns 0 when it should try again. It returns EAGAIN if the call must not
// block. Package net never blocks here, but in the runtime's poller.
func (s *simSocket) await(flags int) Errno {
	if s.nonblocking || flags&MSG_DONTWAIT != 0 {
		return EAGAIN
	}
	if s.option(SOL_SOCKET, SO_RCVTIMEO) != 0 || s.option(SOL_SOCKET, SO_SNDTIMEO) != 0 {
		return simRefuse("a blocking socket with a timeout")
	}
	<-s.nextChange()
	if len(s.descriptors) == 0 {
		return EBADF
	}
	return 0
}

// run handles a system call whose first argument is d.
func (d *simSocketDescriptor) run(t *simTrap) (int, Errno) {
	if d.isNotifier() {
		if n, errno, handled := d.runOnNotifier(t); handled {
			return n, errno
		}
	}
	switch t.number {
	case SYS_READ:
		return d.readBytes(t.bytes(1))
	case SYS_WRITE:
		return d.send(t.bytes(1), nil, 0)
	case SYS_READV:
		return d.receiveMessage(&Msghdr{Iov: (*Iovec)(t.pointer(1)), Iovlen: uint64(t.args[2])}, 0)
	case SYS_WRITEV:
		return d.sendMessage(&Msghdr{Iov: (*Iovec)(t.pointer(1)), Iovlen: uint64(t.args[2])}, 0)
	case SYS_SENDFILE:
		return d.sendFile(int(t.args[1]), (*int64)(t.pointer(2)), int(t.args[3]))
	case SYS_CLOSE:
		d.close()
		return 0, 0
	case SYS_DUP:
		return d.addDescriptor(false), 0
	case SYS_DUP2, SYS_DUP3:
		return 0, simRefuse("moving a socket or a pipe to a given descriptor")
	case SYS_FCNTL:
		return d.control(t.args[1], t.args[2])
	case SYS_IOCTL:
		return 0, d.ioctl(t)
	case SYS_FSTAT:
		d.stat((*Stat_t)(t.pointer(1)))
		return 0, 0
	case SYS_FCHMOD, SYS_FCHOWN:
		return 0, 0
	case SYS_LSEEK, SYS_PREAD64, SYS_PWRITE64, SYS_PREADV, SYS_PWRITEV:
		return 0, ESPIPE
	case SYS_FSYNC, SYS_FDATASYNC, SYS_FTRUNCATE, SYS_SPLICE, sysCopyFileRange:
		return 0, EINVAL
	case SYS_GETDENTS64, SYS_FCHDIR:
		return 0, ENOTDIR
	case SYS_EPOLL_CTL:
		return 0, d.controlEpoll(t.args[1], int32(t.args[2]), (*EpollEvent)(t.pointer(3)))
	case SYS_EPOLL_WAIT, SYS_EPOLL_PWAIT:
		return d.awaitEpoll(t)
	case SYS_INOTIFY_ADD_WATCH:
		return d.watchPath(t)
	case SYS_INOTIFY_RM_WATCH:
		return 0, d.unwatchPath(int(t.args[1]))
	}
	if (d.family == abi.PipeFamily || d.isNotifier()) && simIsSocketCall(t.number) {
		return 0, ENOTSOCK
	}
	return d.runSocketCall(t)
}

// simIsSocketCall reports whether a system call needs a socket as its first argument.
func simIsSocketCall(number uintptr) bool {
	switch number {
	case SYS_BIND, SYS_CONNECT, SYS_LISTEN, SYS_ACCEPT, SYS_ACCEPT4, SYS_SHUTDOWN, SYS_GETSOCKNAME, SYS_GETPEERNAME,
		SYS_GETSOCKOPT, SYS_SETSOCKOPT, SYS_SENDTO, SYS_RECVFROM, SYS_SENDMSG, SYS_RECVMSG, sysSendmmsg, SYS_RECVMMSG:
		return true
	}
	return false
}

// rejectDescriptor fails a call whose first argument is a descriptor of the wrong kind, or is not open.
func (t *simTrap) rejectDescriptor(ifOpen Errno) (int, Errno) {
	if _, _, errno := RawSyscall(SYS_FCNTL, t.args[0], F_GETFD, 0); errno != 0 {
		return 0, errno
	}
	return 0, ifOpen
}

func (s *simSocket) runSocketCall(t *simTrap) (int, Errno) {
	switch t.number {
	case SYS_BIND:
		return 0, s.bind(t.bytes(1))
	case SYS_CONNECT:
		return 0, s.connect(t.bytes(1))
	case SYS_LISTEN:
		return 0, s.listen(int64(t.args[1]))
	case SYS_ACCEPT:
		return s.accept(t, 0)
	case SYS_ACCEPT4:
		return s.accept(t, t.args[3])
	case SYS_SHUTDOWN:
		return 0, s.shutdown(t.args[1])
	case SYS_GETSOCKNAME:
		t.putSized(1, s.localName())
		return 0, 0
	case SYS_GETPEERNAME:
		name, errno := s.peerName()
		t.putSized(1, name)
		return 0, errno
	case SYS_GETSOCKOPT:
		value, errno := s.getOption(int(t.args[1]), int(t.args[2]))
		size := *(*uint32)(t.pointer(4))
		t.putSized(3, value[:min(len(value), int(size))])
		return 0, errno
	case SYS_SETSOCKOPT:
		return 0, s.setOption(int(t.args[1]), int(t.args[2]), t.bytes(3))
	case SYS_SENDTO:
		return s.send(t.bytes(1), t.bytes(4), int(t.args[3]))
	case SYS_RECVFROM:
		r, errno := s.receiveFrom(t.bytes(1), int(t.args[3]))
		t.putSized(4, r.sender)
		return r.bytes, errno
	case SYS_SENDMSG:
		return s.sendMessage((*Msghdr)(t.pointer(1)), int(t.args[2]))
	case SYS_RECVMSG:
		return s.receiveMessage((*Msghdr)(t.pointer(1)), int(t.args[2]))
	case sysSendmmsg, SYS_RECVMMSG:
		return s.transferMessages(t)
	}
	return t.refuse()
}

func (d *simSocketDescriptor) close() {
	simSockets.Set(d.fd, nil)
	d.descriptors = slices.DeleteFunc(d.descriptors, func(fd int32) bool { return fd == d.fd })
	if len(d.descriptors) == 0 {
		simSocketsByID.Set(d.id, nil)
		d.removeWatches()
		if !d.isNotifier() {
			d.post(abi.Close, [3]int64{})
		}
		d.wake('r' + 'w')
	}
}

// control handles fcntl.
func (d *simSocketDescriptor) control(command, arg uintptr) (int, Errno) {
	switch command {
	case F_DUPFD, F_DUPFD_CLOEXEC:
		return d.addDescriptor(command == F_DUPFD_CLOEXEC), 0
	case F_GETFD:
		return simBit(d.closeOnExec) * FD_CLOEXEC, 0
	case F_GETFL:
		return d.access | simBit(d.nonblocking)*O_NONBLOCK, 0
	case F_SETFD:
		d.closeOnExec = arg&FD_CLOEXEC != 0
	case F_SETFL:
		d.nonblocking = arg&O_NONBLOCK != 0
	default:
		return 0, EINVAL
	}
	return 0, 0
}

func (s *simSocket) ioctl(t *simTrap) Errno {
	if t.args[1] != TIOCINQ {
		return ENOTTY
	}
	unread := len(s.inbox) - s.read
	if !s.isTCP() {
		unread, _, _ = s.call(abi.ReceiveFrom, [3]int64{0, MSG_PEEK}, nil)
	}
	*(*int32)(t.pointer(2)) = int32(unread)
	return 0
}

func (s *simSocket) stat(stat *Stat_t) {
	*stat = Stat_t{Mode: S_IFSOCK | 0o777, Ino: uint64(s.id), Nlink: 1, Blksize: 4096}
	if s.family == abi.PipeFamily {
		stat.Mode = S_IFIFO | 0o600
	}
}

func simBit(b bool) int {
	if b {
		return 1
	}
	return 0
}
