//go:build linux && !portable

package world

import (
	"bytes"
	"net/netip"
	"syscall"
	"time"

	"senkei/internal/gosim/abi"
)

// udpPayloadMax is what remains of the largest IPv4 packet after the headers.
const udpPayloadMax = 65507

// A socket drops its datagrams while udpInFlightMax bytes are under way, each counted with udpOverhead. Sending takes
// no virtual time, so a loop could otherwise fill the coordinator's memory.
const udpInFlightMax, udpOverhead = 16 << 20, 256

func (s *socket) sendDatagram(now time.Duration, to netip.AddrPort, payload []byte) syscall.Errno {
	switch {
	case !to.IsValid():
		return syscall.EDESTADDRREQ
	case len(payload) > udpPayloadMax:
		return syscall.EMSGSIZE
	case s.pendingErr != 0:
		return s.takeError()
	case s.writeShut:
		return syscall.EPIPE
	}
	target, errno := s.route(to)
	if errno != 0 {
		return errno
	}
	if to == nameServer {
		s.host.usage.NoteLookup(s.process.program, queriedName(payload))
	}
	if s.bytesInFlight > udpInFlightMax {
		return 0
	}
	size := len(payload) + udpOverhead
	s.bytesInFlight += size
	w := s.host.world
	l := w.link(s.host, target)
	from := s.sender(to.Addr())
	boot := s.host.boot
	datagram := packet{encodeAddress(from), bytes.Clone(payload)}
	s.process.traceSend(s, to, payload)
	w.at(l.arrival(now, len(payload)), func() {
		s.bytesInFlight -= size
		if s.host.boot != boot || target.poweredOff || l.drops(w.now) {
			return
		}
		switch receiver := target.receiver(udp, from, to); {
		case to == nameServer:
			s.takeDatagram(packet{sender: encodeAddress(to), data: denyName(datagram.data)})
		case receiver != nil:
			receiver.takeDatagram(datagram)
		default:
			if s.remote == to {
				s.reportPortUnreachable(target)
			}
		}
	})
	return 0
}

func (s *socket) takeDatagram(datagram packet) {
	if len(s.queue.packets) < packetsMax {
		s.queue.push(datagram)
		s.openRequest = 0
		s.notify(abi.Ready, 0)
	}
}

// reportPortUnreachable sends the ICMP message by which a connected socket learns that its datagram was refused.
func (s *socket) reportPortUnreachable(from *Host) {
	w := s.host.world
	l := w.link(from, s.host)
	w.at(l.arrival(w.now, 0), func() {
		if !l.drops(w.now) {
			s.pendingErr = syscall.ECONNREFUSED
			s.notify(abi.Ready, 0)
		}
	})
}
