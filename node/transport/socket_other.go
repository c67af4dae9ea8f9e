//go:build !linux

package transport

import "syscall"

// This file stands in for socket_linux.go on other systems. Keep the signatures in step.

// setUserTimeout does nothing on systems without TCP_USER_TIMEOUT. Their own retransmission timeout applies.
func setUserTimeout(_, _ string, _ syscall.RawConn) error { return nil }
