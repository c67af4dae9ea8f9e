package transport

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// The comment on userTimeout, in outgoing.go, says why connections need TCP_USER_TIMEOUT.

// setUserTimeout sets TCP_USER_TIMEOUT (tcp(7)) on a socket that is about to connect.
func setUserTimeout(_, _ string, c syscall.RawConn) error {
	var failed error
	err := c.Control(func(fd uintptr) {
		failed = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(userTimeout.Milliseconds()))
	})
	if err != nil {
		return err
	}
	return failed
}
