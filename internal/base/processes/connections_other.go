//go:build !darwin && (!linux || portable)

package processes

import (
	"net/netip"
	"slices"

	"github.com/shirou/gopsutil/v4/net"
)

// This file finds TCP connections through gopsutil. Linux and macOS have their own versions, in sockets.go and
// connections_darwin.go.

// Dialled returns the socket that opened the TCP connection between two addresses.
func Dialled(from, to netip.AddrPort) (Socket, error) {
	var s Socket
	all, err := net.Connections("tcp")
	for _, c := range all {
		if c.Laddr.Port == uint32(from.Port()) && c.Raddr.Port == uint32(to.Port()) && c.Pid != 0 {
			s.holders = append(s.holders, int(c.Pid))
		}
	}
	return s, err
}

// Connections returns the TCP connections of the given processes. Each connection maps to the PID of a process that has
// it open.
func Connections(ids []int) (map[Ends]int, error) {
	ends := map[Ends]int{}
	all, err := net.Connections("tcp")
	for _, c := range all {
		from, to := addrPort(c.Laddr), addrPort(c.Raddr)
		if to.Port() != 0 && slices.Contains(ids, int(c.Pid)) {
			ends[Ends{from, to}] = int(c.Pid)
		}
	}
	return ends, err
}

func addrPort(a net.Addr) netip.AddrPort {
	ip, _ := netip.ParseAddr(a.IP)
	return netip.AddrPortFrom(ip.Unmap(), uint16(a.Port))
}
