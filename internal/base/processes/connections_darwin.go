package processes

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"sync"

	"github.com/ebitengine/purego"
)

// This file finds TCP connections on macOS, through libproc. The version for Linux is in sockets.go.

var loadLibproc = sync.OnceValues(func() (l libproc, err error) {
	library, err := purego.Dlopen("/usr/lib/libSystem.B.dylib", purego.RTLD_LAZY|purego.RTLD_GLOBAL)
	if err != nil {
		return l, fmt.Errorf("load libproc: %w", err)
	}
	purego.RegisterLibFunc(&l.pidInfo, library, "proc_pidinfo")
	purego.RegisterLibFunc(&l.fdInfo, library, "proc_pidfdinfo")
	return l, nil
})

// Dialled returns the socket that opened the TCP connection between two addresses. It searches the processes
// one by one, and stops at the first that has the socket open. It tries the newest processes first, because
// the dialler is usually a node, and nodes were started recently.
func Dialled(from, to netip.AddrPort) (Socket, error) {
	l, err := loadLibproc()
	if err != nil {
		return Socket{}, err
	}
	all, err := snapshot()
	slices.SortFunc(all, func(a, b entry) int { return cmp.Compare(b.Began, a.Began) })
	matches := func(e Ends) bool { return e.From.Port() == from.Port() && e.To.Port() == to.Port() }
	for _, p := range all {
		if slices.ContainsFunc(l.connections(p.ID), matches) {
			return Socket{holders: []int{p.ID}}, nil
		}
	}
	return Socket{}, err
}

// Connections returns the TCP connections of the given processes. Each connection maps to the PID of a process that has
// it open.
func Connections(ids []int) (map[Ends]int, error) {
	l, err := loadLibproc()
	if err != nil {
		return nil, err
	}
	holders := map[Ends]int{}
	for _, id := range ids {
		for _, ends := range l.connections(id) {
			holders[ends] = id
		}
	}
	return holders, nil
}
