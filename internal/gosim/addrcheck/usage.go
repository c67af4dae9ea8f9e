package addrcheck

import (
	"net/netip"
	"slices"
)

// Usage records the addresses that the programs of one host have used. The zero value is empty.
//
// It keeps slices, because a map would draw random numbers, and so change the course of a simulated run.
type Usage struct {
	listeners []endpoint
	dials     []dial
	lookups   []lookup
}

// endpoint is an address that a program listened on, or connected to.
type endpoint struct {
	program string // "" for Senkei itself
	address netip.AddrPort
}

type dial struct {
	endpoint
	reached bool // at least once, a socket was there
}

type lookup struct{ program, name string }

// entriesMax bounds each list of a [Usage], which is searched for every connection and datagram.
const entriesMax = 64

// NoteListener records that a program has bound a socket to an address of its choice.
func (u *Usage) NoteListener(program string, address netip.AddrPort) {
	u.listeners = addOnce(u.listeners, endpoint{program, address})
}

// NoteDial records that a program has connected, or sent a datagram, to an address. reached says whether a socket was
// there to receive it.
func (u *Usage) NoteDial(program string, address netip.AddrPort, reached bool) {
	to := endpoint{program, address}
	i := slices.IndexFunc(u.dials, func(d dial) bool { return d.endpoint == to })
	if i < 0 {
		u.dials = addOnce(u.dials, dial{to, reached})
	} else if reached {
		u.dials[i].reached = true
	}
}

// NoteLookup records that a program has asked for the address of a name which no host has.
func (u *Usage) NoteLookup(program, name string) {
	u.lookups = addOnce(u.lookups, lookup{program, name})
}

func addOnce[T comparable](list []T, entry T) []T {
	if len(list) == entriesMax || slices.Contains(list, entry) {
		return list
	}
	return append(list, entry)
}

// findListener returns the first listener that fits.
func (u *Usage) findListener(fits func(netip.AddrPort) bool) (endpoint, bool) {
	i := slices.IndexFunc(u.listeners, func(l endpoint) bool { return fits(l.address) })
	if i < 0 {
		return endpoint{}, false
	}
	return u.listeners[i], true
}

// listenerAt returns the listener that receives connections to an address of its host.
func (u *Usage) listenerAt(to netip.AddrPort) (endpoint, bool) {
	return u.findListener(func(l netip.AddrPort) bool {
		return l == to || l.Addr().IsUnspecified() && l.Port() == to.Port()
	})
}

// listenerOnPort returns a listener on the given port, whatever its IP address is.
func (u *Usage) listenerOnPort(port uint16) (endpoint, bool) {
	return u.findListener(func(l netip.AddrPort) bool { return l.Port() == port })
}
