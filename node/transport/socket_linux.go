package transport

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// This file is built only on Linux, because TCP_USER_TIMEOUT is a Linux socket option. The constant userTimeout in
// outgoing.go says why connections need it. Other systems get a stub from socket_other.go, which must keep the same
// signature.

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
