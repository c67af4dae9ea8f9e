//go:build unix

package api

import (
	"errors"
	"math"
	"syscall"

	"golang.org/x/sys/unix"
)

// isSocketIdle reports whether a socket is open and has nothing to read. If it is not idle, a byte may have been
// consumed, so the caller must close it.
func isSocketIdle(raw syscall.RawConn) bool {
	var readErr error
	err := raw.Read(func(fd uintptr) bool {
		_, _, readErr = unix.Recvfrom(int(fd), make([]byte, 1), unix.MSG_DONTWAIT)
		return true
	})
	return err == nil && errors.Is(readErr, unix.EAGAIN)
}

// openFilesMax returns the process's limit on file descriptors.
func openFilesMax() uint64 {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return math.MaxUint64
	}
	return uint64(limit.Cur) // signed on some systems
}
