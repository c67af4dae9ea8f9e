//go:build linux && !portable

package world

import "net/netip"

// Many small stores are written for one machine: each node has a port of its own, and finds its peers at localhost.
// With Config.SharedLocalhost, such nodes still get a host each, so that links can be cut and power can fail. But the
// ports of 127.0.0.1 are shared, as on one machine.
//
// For example, n2 has bound the port 8002. A connection from n1 to 127.0.0.1:8002 then takes the link from n1 to n2. It
// comes from an ephemeral port that no other host uses, so a datagram to that port finds its way back to n1.

// SharesLocalhost returns Config.SharedLocalhost.
func (w *World) SharesLocalhost() bool { return w.config.SharedLocalhost }

// hostOf returns the host that an address means on h, or nil if there is none.
func (h *Host) hostOf(p protocol, address netip.AddrPort) *Host {
	// If several nodes bind one port, such as that of a profiler, each reaches its own socket.
	port := protocolPort{p, address.Port()}
	if owner := h.world.portOwners[port]; owner != nil && address.Addr().IsLoopback() && h.bound[port] == nil {
		return owner
	}
	return h.hostAt(address.Addr())
}

// notePortOwner records that h has bound a port. The port stays h's while its process is down, so a connection to it
// is refused only if the link is up.
func (h *Host) notePortOwner(port protocolPort) {
	if h.world.config.SharedLocalhost {
		h.world.portOwners[port] = h
	}
}

// isBoundElsewhere reports whether another host that shares h's localhost has a socket on the port.
func (h *Host) isBoundElsewhere(port protocolPort) bool {
	owner := h.world.portOwners[port]
	return owner != nil && owner != h && owner.bound[port] != nil
}

// ephemeralCounter returns the count of the ephemeral ports that h, and any hosts that share its localhost, have tried.
func (h *Host) ephemeralCounter() *int {
	if h.world.config.SharedLocalhost {
		return &h.world.Client().portsTried
	}
	return &h.portsTried
}
