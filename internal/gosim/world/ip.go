//go:build linux && !portable

package world

import (
	"encoding/binary"
	"net/netip"
	"slices"
	"syscall"
	"time"

	"senkei/internal/gosim/abi"
	"senkei/internal/gosim/addrcheck"
)

// This file holds the addresses and ports of TCP and UDP.

// networkStack is the state of a host's network.
type networkStack struct {
	bound      map[protocolPort][]*socket
	portsTried int       // counts the ephemeral ports that have been tried
	named      []*socket // the Unix sockets that are bound
	autobound  int       // counts those whose name the host chose
	usage      addrcheck.Usage

	poweredOff bool
	boot       int // counts power cuts
}

type protocolPort struct {
	protocol protocol
	port     uint16
}

const (
	firstEphemeralPort = 32768
	ephemeralPorts     = 28000
)

var (
	loopback   = netip.AddrFrom4([4]byte{127, 0, 0, 1})
	anyAddress = netip.AddrPortFrom(netip.IPv4Unspecified(), 0)
)

// PowerOff makes the host forget its connections and the data that they had queued. Until [Host.PowerOn], it sends
// nothing and answers nothing. The caller must kill its processes at the same instant.
func (h *Host) PowerOff() {
	h.poweredOff = true
	h.boot++
	for _, other := range h.world.hosts {
		watchConnections(h, other)
	}
}

// PowerOn ends [Host.PowerOff]. The host resets each old connection when its next segment arrives.
func (h *Host) PowerOn() { h.poweredOff = false }

// AddressUsage returns the addresses that the host's processes have listened on and connected to.
func (h *Host) AddressUsage() *addrcheck.Usage { return &h.usage }

// handleInternet handles the calls that take an address.
func (s *socket) handleInternet(now time.Duration, op abi.Op, data []byte) reply {
	encoded, payload := abi.SplitAddress(data)
	address := decodeAddress(encoded)
	switch {
	case op == abi.SendTo && len(encoded) == 0:
		address = s.remote
	case !address.IsValid():
		return reply{errno: syscall.EAFNOSUPPORT}
	case op == abi.Bind:
		errno := s.bind(address)
		if errno == 0 && address.Port() != 0 {
			s.host.usage.NoteListener(s.process.program, address)
		}
		return reply{errno: errno}
	case address.Addr().IsUnspecified():
		address = netip.AddrPortFrom(loopback, address.Port())
	}
	if op == abi.SendTo {
		return reply{result: int64(len(payload)), errno: s.sendDatagram(now, address, payload)}
	}
	errno := s.connect(now, address)
	return reply{errno: errno, data: abi.JoinAddress(nil, encodeAddress(address), s.localName())}
}

func (s *socket) bind(address netip.AddrPort) syscall.Errno {
	h := s.host
	switch {
	case s.local.IsValid():
		return syscall.EINVAL
	case h.hostAt(address.Addr()) != h:
		return syscall.EADDRNOTAVAIL
	case address.Port() == 0:
		address = netip.AddrPortFrom(address.Addr(), h.freePort(s.protocol))
	}
	if address.Port() == 0 || s.conflictsAt(address) {
		return syscall.EADDRINUSE
	}
	if h.bound == nil {
		h.bound = map[protocolPort][]*socket{}
	}
	s.local = address
	key := protocolPort{s.protocol, address.Port()}
	h.bound[key] = append(h.bound[key], s)
	h.notePortOwner(key)
	return 0
}

func (s *socket) unbind() {
	key := protocolPort{s.protocol, s.local.Port()}
	if others := without(s.host.bound[key], s); len(others) > 0 {
		s.host.bound[key] = others
	} else {
		delete(s.host.bound, key)
	}
}

// freePort returns an unused ephemeral port, or 0.
func (h *Host) freePort(p protocol) uint16 {
	tried := h.ephemeralCounter()
	for range ephemeralPorts {
		*tried++
		key := protocolPort{p, uint16(firstEphemeralPort + *tried%ephemeralPorts)}
		if h.bound[key] == nil && !h.isBoundElsewhere(key) {
			return key.port
		}
	}
	return 0
}

// conflictsAt reports whether another socket has the address, and does not share it with s.
func (s *socket) conflictsAt(address netip.AddrPort) bool {
	return slices.ContainsFunc(s.host.bound[protocolPort{s.protocol, address.Port()}], func(other *socket) bool {
		ours, theirs := address.Addr(), other.local.Addr()
		overlaps := ours == theirs || ours.IsUnspecified() || theirs.IsUnspecified()
		sharesPort := s.options.reusePort && other.options.reusePort
		sharesAddress := s.options.reuseAddress && other.options.reuseAddress && !other.listening
		return other != s && overlaps && !sharesPort && !sharesAddress
	})
}

// receiver returns the listener or the UDP socket that gets a packet, or nil. The most specific match wins. Among equals,
// the sender's port decides.
func (h *Host) receiver(p protocol, from, to netip.AddrPort) *socket {
	var connected, exact, wildcard []*socket
	for _, s := range h.bound[protocolPort{p, to.Port()}] {
		isWildcard := s.local.Addr().IsUnspecified()
		switch {
		case p == tcp && !s.listening, s.local != to && !isWildcard:
		case s.remote == from:
			connected = append(connected, s)
		case s.remote.IsValid():
		case isWildcard:
			wildcard = append(wildcard, s)
		default:
			exact = append(exact, s)
		}
	}
	for _, equals := range [][]*socket{connected, exact, wildcard} {
		if len(equals) > 0 {
			return equals[int(from.Port())%len(equals)]
		}
	}
	return nil
}

// route returns the host at an address, and gives s a port if it has none.
func (s *socket) route(to netip.AddrPort) (*Host, syscall.Errno) {
	target := s.host.hostOf(s.protocol, to)
	if to != nameServer {
		reached := target != nil && target.receiver(s.protocol, s.sender(to.Addr()), to) != nil
		s.host.usage.NoteDial(s.process.program, to, reached)
	}
	if target == nil {
		return nil, syscall.ENETUNREACH
	}
	if !s.local.IsValid() && s.bind(anyAddress) != 0 {
		return nil, syscall.EADDRNOTAVAIL
	}
	return target, 0
}

func (s *socket) connect(now time.Duration, to netip.AddrPort) syscall.Errno {
	target, errno := s.route(to)
	if errno != 0 {
		return errno
	}
	s.remote = to
	if s.protocol == udp {
		return 0
	}
	s.local = s.sender(to.Addr())
	s.dial(now, target)
	return syscall.EINPROGRESS
}

// sender returns the address under which the socket's packets arrive at another.
func (s *socket) sender(to netip.Addr) netip.AddrPort {
	switch {
	case !s.local.Addr().IsUnspecified():
		return s.local
	case to.IsLoopback():
		return netip.AddrPortFrom(loopback, s.local.Port())
	}
	return netip.AddrPortFrom(s.host.ip, s.local.Port())
}

// decodeAddress reads a struct sockaddr_in. The result is not valid for any other family.
func decodeAddress(data []byte) netip.AddrPort {
	if len(data) < syscall.SizeofSockaddrInet4 || binary.NativeEndian.Uint16(data) != syscall.AF_INET {
		return netip.AddrPort{}
	}
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte(data[4:8])), binary.BigEndian.Uint16(data[2:]))
}

func encodeAddress(address netip.AddrPort) []byte {
	data := make([]byte, syscall.SizeofSockaddrInet4)
	binary.NativeEndian.PutUint16(data, syscall.AF_INET)
	binary.BigEndian.PutUint16(data[2:], address.Port())
	copy(data[4:], address.Addr().AsSlice())
	return data
}
