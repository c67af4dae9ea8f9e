//go:build linux && !portable

package world

import (
	"fmt"
	"net/netip"
	"slices"
	"syscall"
	"time"

	"senkei/internal/gosim/abi"
)

// This file holds what all sockets have in common. network.md describes the design.

// socket is the coordinator's side of a socket, or of one end of a pipe.
type socket struct {
	host      *Host
	process   *Process // nil until it is accepted
	id        int32    // its first descriptor in the process
	protocol  protocol
	options   socketOptions
	closed    bool
	writeShut bool
	early     []letter // arrived before it was accepted

	listening  bool
	backlog    []*socket
	backlogMax int

	local, remote netip.AddrPort // for TCP and UDP
	queue         receiveQueue   // for all but TCP, whose data goes straight to the process
	pendingErr    syscall.Errno  // likewise; it is reported once
	bytesInFlight int            // of the UDP datagrams that it has sent
	openRequest   time.Duration  // when a client program sent a request here; 0 once data has arrived after it

	tcpState
	unixState
}

type protocol int

const (
	tcp protocol = iota
	udp
	unixStream
	unixDatagram
	unixPacket
	pipe
)

func protocolOf(family, kind int64) protocol {
	switch {
	case family == abi.PipeFamily:
		return pipe
	case family == syscall.AF_INET && kind == syscall.SOCK_STREAM:
		return tcp
	case family == syscall.AF_INET:
		return udp
	case kind == syscall.SOCK_STREAM:
		return unixStream
	case kind == syscall.SOCK_DGRAM:
		return unixDatagram
	}
	return unixPacket
}

// backlogLimit is Linux's default for net.core.somaxconn.
const backlogLimit = 4096

func newSocket(h *Host, p protocol) *socket {
	return &socket{host: h, protocol: p, options: defaultOptions}
}

func (s *socket) isInternet() bool { return s.protocol == tcp || s.protocol == udp }

func (p *Process) handleSocket(m abi.Message, data []byte, isCall bool) reply {
	s := p.sockets.Get(m.FD)
	if p.client != nil {
		p.client.noteTraffic(s, m.Op, data)
	}

	switch m.Op {
	case abi.Socket:
		s = newSocket(p.host, protocolOf(m.Args[0], m.Args[1]))
		s.creator = m.Args[2]
		p.adopt(s, m.FD)
	case abi.Pair:
		s.pairWith(p.sockets.Get(int32(m.Args[0])))
	case abi.Close:
		s.close(p.now)
	case abi.SetOption:
		s.options.set(m.Args[0], m.Args[1], int(m.Args[2]))
		s.watchPeer(p.now)
	case abi.Write:
		p.traceSend(s, s.remote, data)
		return reply{errno: s.write(p.now, data, isCall)}
	case abi.Listen:
		return reply{errno: s.listen(int(uint32(m.Args[0])))}
	case abi.Accept:
		return s.accept(p.now, int32(m.Args[0]))
	case abi.Shutdown:
		return reply{errno: s.shutdown(p.now, int(m.Args[0]))}
	case abi.LocalName:
		return reply{data: s.localName()}
	case abi.PeerName:
		return s.peerName()
	case abi.SocketError:
		return reply{result: int64(s.takeError())}
	case abi.Readiness:
		return reply{result: s.poll()}
	case abi.ReceiveFrom:
		return s.receive(p.now, int(m.Args[0]), m.Args[1]&syscall.MSG_PEEK != 0)
	case abi.Bind, abi.Connect, abi.SendTo:
		if s.isInternet() {
			return s.handleInternet(p.now, m.Op, data)
		}
		return s.handleUnix(p.now, m, data)
	default:
		panic(fmt.Sprint("unknown message ", m.Op))
	}
	return reply{}
}

func (p *Process) adopt(s *socket, id int32) {
	s.process = p
	s.id = id
	p.sockets.Set(id, s)
	for _, l := range s.early {
		s.post(l)
	}
	s.early = nil
}

func (s *socket) post(l letter) {
	if s.process == nil {
		s.early = append(s.early, l)
		return
	}
	l.FD = s.id
	s.process.post(l)
}

// notify tells the process of an event, which wakes the goroutines that wait for the socket.
func (s *socket) notify(event int64, errno syscall.Errno) {
	if !s.closed {
		s.post(letter{Message: abi.Message{Op: abi.State, Args: [3]int64{event, int64(errno)}}})
	}
}

// wakeAt wakes the goroutines that wait for the socket. The time is that of the cause, which may be ahead of the world's.
func (s *socket) wakeAt(t time.Duration) {
	s.host.world.at(t, func() { s.notify(abi.Ready, 0) })
}

func (s *socket) takeError() syscall.Errno {
	errno := s.pendingErr
	s.pendingErr = 0
	return errno
}

func (s *socket) listen(backlog int) syscall.Errno {
	switch {
	case s.isConnectionless():
		return syscall.EOPNOTSUPP
	case s.out != nil || s.partner != nil:
		return syscall.EINVAL
	case s.protocol != tcp:
		if s.name.path == "" {
			return syscall.EINVAL
		}
	case !s.local.IsValid():
		if errno := s.bind(anyAddress); errno != 0 {
			return errno
		}
	case s.conflictsAt(s.local):
		return syscall.EADDRINUSE
	}
	s.listening = true
	s.backlogMax = min(backlog, backlogLimit)
	return 0
}

// isBacklogFull allows one connection more than listen asked for, as Linux does.
func (s *socket) isBacklogFull() bool { return len(s.backlog) > s.backlogMax }

func (s *socket) accept(now time.Duration, id int32) reply {
	if !s.listening {
		return reply{errno: syscall.EINVAL}
	}
	if len(s.backlog) == 0 {
		return reply{errno: syscall.EAGAIN}
	}
	accepted := s.backlog[0]
	s.backlog = s.backlog[1:]
	s.process.adopt(accepted, id)
	s.wakeSenders(now)
	accepted.watchPeer(now)
	return reply{result: int64(len(s.backlog)), data: abi.JoinAddress(nil, accepted.peerName().data, accepted.localName())}
}

func (s *socket) localName() []byte {
	switch {
	case !s.isInternet():
		return s.name.encode()
	case s.remote.IsValid():
		return encodeAddress(s.sender(s.remote.Addr()))
	}
	return encodeAddress(s.local)
}

func (s *socket) peerName() reply {
	switch {
	case s.partner != nil:
		return reply{result: s.partner.creator, data: s.partner.name.encode()}
	case s.remote.IsValid():
		return reply{data: encodeAddress(s.remote)}
	}
	return reply{errno: syscall.ENOTCONN}
}

func (s *socket) shutdown(now time.Duration, how int) syscall.Errno {
	reads, writes := how != syscall.SHUT_WR, how != syscall.SHUT_RD
	switch {
	case s.listening:
		if reads {
			s.stopListening(now)
			s.wakeAt(now)
		}
	case s.isInternet() && !s.remote.IsValid():
		return syscall.ENOTCONN
	case s.protocol != tcp:
		s.shutQueues(now, reads, writes)
	case writes:
		s.sendFIN(now)
	}
	return 0
}

func (s *socket) stopListening(now time.Duration) {
	for _, unaccepted := range s.backlog {
		unaccepted.options.resetOnClose = true
		unaccepted.close(now)
	}
	s.listening = false
	s.backlog = nil
}

func (s *socket) close(now time.Duration) {
	s.closed = true
	if s.process != nil {
		s.process.sockets.Set(s.id, nil)
	}
	s.stopListening(now)
	if !s.isInternet() {
		s.closeUnix(now)
		return
	}
	s.unbind()
	if s.out != nil {
		s.closeTCP(now)
	}
}

// without removes s from a list of sockets.
func without(sockets []*socket, s *socket) []*socket {
	return slices.DeleteFunc(sockets, func(other *socket) bool { return other == s })
}
