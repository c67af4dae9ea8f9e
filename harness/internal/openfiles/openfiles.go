// Package openfiles shares out the files that this process may have open, and notices when they run out.
//
// A store decides how long its connections last. So each kind of connection that can pile up gets a share of the limit.
// If the files run out all the same, requests fail through no fault of the store, and the runs must know.
package openfiles

import (
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
)

const (
	// limitMax applies if the system allows more, because each connection also takes memory.
	limitMax = 1 << 16
	// reserve is the number of files that [Admit] leaves for inspecting and removing the nodes.
	reserve = 32
)

var limit = sync.OnceValue(func() int { return int(min(systemLimit(), limitMax)) })

// RequestsMax returns how many requests the clients of a run may have open. Behind a proxy, each takes three files.
func RequestsMax() int { return limit() / 8 }

// StalledMax returns how many stalled connections all proxies may keep. Each takes two files.
func StalledMax() int { return min(limit()/8, 512) }

// UDPSessionsMax returns how many sockets a proxy for UDP may keep for its clients.
func UDPSessionsMax() int { return min(limit()/4, 1024) }

// shortages counts the errors that [Note] has recognized.
var shortages atomic.Int64

// Note records a shortage if err, which may be nil, says that no file was left.
func Note(err error) {
	if errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) {
		shortages.Add(1)
	}
}

// Admit takes the results of a proxy's call of Accept or Dial, and returns them unless the connection has taken a file of
// the reserve. It closes such a connection, and returns an error. It records any shortage.
func Admit(conn net.Conn, err error) (net.Conn, error) {
	// A new file gets the lowest free descriptor, so all below it are in use.
	if err == nil && descriptor(conn) >= limit()-reserve {
		_ = conn.Close()
		conn, err = nil, syscall.EMFILE
	}
	Note(err)
	return conn, err
}

// Watch returns a function that fails if there has been a shortage since the call of Watch. All runs of a process share
// its files, so a shortage concerns each of them.
func Watch() (check func() error) {
	before := shortages.Load()
	return func() error {
		if shortages.Load() == before {
			return nil
		}
		return fmt.Errorf("it needed more than %d open files; raise `ulimit -n`, or use fewer clients or nodes", limit())
	}
}

// dropped counts the calls of [NoteDropped].
var dropped atomic.Int64

// NoteDropped records that a proxy has closed an idle connection, to stay within its share of the files.
func NoteDropped() { dropped.Add(1) }

// WatchDropped returns a function that counts the connections that proxies have dropped since the call of WatchDropped.
// As with [Watch], it covers all runs of the process.
func WatchDropped() (count func() int) {
	before := dropped.Load()
	return func() int { return int(dropped.Load() - before) }
}
