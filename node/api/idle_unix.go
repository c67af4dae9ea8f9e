//go:build unix

package api

import (
	"errors"
	"syscall"

	"golang.org/x/sys/unix"
)

// isSocketIdle reports whether a socket is open and has nothing to read.
func isSocketIdle(raw syscall.RawConn) bool {
	var peeked error
	err := raw.Read(func(fd uintptr) bool {
		_, _, peeked = unix.Recvfrom(int(fd), make([]byte, 1), unix.MSG_PEEK|unix.MSG_DONTWAIT)
		return true
	})
	return err == nil && errors.Is(peeked, unix.EAGAIN)
}
