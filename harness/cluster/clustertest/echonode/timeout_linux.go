package main

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// setUserTimeout makes a connection fail if sent data stays unacknowledged for 500 ms.
//
// Without the timeout, a connection would survive a partition, and then stay silent until TCP's next
// retransmission, which can be long after the partition has healed. With it, the node dials a new connection
// instead.
func setUserTimeout(_, _ string, raw syscall.RawConn) error {
	var failed error
	err := raw.Control(func(fd uintptr) {
		failed = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, 500)
	})
	if err != nil {
		return err
	}
	return failed
}
