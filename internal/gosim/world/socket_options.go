//go:build linux && !portable

package world

import (
	"time"

	"golang.org/x/sys/unix"
)

// socketOptions holds the options that change how a socket behaves. The process validates them, and answers getsockopt.
type socketOptions struct {
	reuseAddress, reusePort   bool
	resetOnClose              bool // SO_LINGER with a time of 0
	sendBuffer, receiveBuffer int  // of a TCP socket

	keepAlive              bool
	keepIdle, keepInterval time.Duration
	keepCount              int
	userTimeout            time.Duration // 0 if it is not set
}

// defaultOptions are Linux's. Its buffers grow on demand, and together hold about 4 MB for a peer that does not read.
var defaultOptions = socketOptions{
	sendBuffer: 3 << 20, receiveBuffer: 1 << 20,
	keepIdle: 2 * time.Hour, keepInterval: 75 * time.Second, keepCount: 9,
}

func (o *socketOptions) set(level, name int64, value int) {
	type option struct{ level, name int64 }
	switch (option{level, name}) {
	case option{unix.SOL_SOCKET, unix.SO_REUSEADDR}:
		o.reuseAddress = value != 0
	case option{unix.SOL_SOCKET, unix.SO_REUSEPORT}:
		o.reusePort = value != 0
	case option{unix.SOL_SOCKET, unix.SO_LINGER}:
		o.resetOnClose = value == 0
	case option{unix.SOL_SOCKET, unix.SO_SNDBUF}:
		o.sendBuffer = value
	case option{unix.SOL_SOCKET, unix.SO_RCVBUF}:
		o.receiveBuffer = value
	case option{unix.SOL_SOCKET, unix.SO_KEEPALIVE}:
		o.keepAlive = value != 0
	case option{unix.SOL_TCP, unix.TCP_KEEPIDLE}:
		o.keepIdle = time.Duration(value) * time.Second
	case option{unix.SOL_TCP, unix.TCP_KEEPINTVL}:
		o.keepInterval = time.Duration(value) * time.Second
	case option{unix.SOL_TCP, unix.TCP_KEEPCNT}:
		o.keepCount = value
	case option{unix.SOL_TCP, unix.TCP_USER_TIMEOUT}:
		o.userTimeout = time.Duration(value) * time.Millisecond
	}
}
