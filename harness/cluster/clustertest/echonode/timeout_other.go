//go:build !linux

package main

import "syscall"

// This file stands in for timeout_linux.go on other systems. Keep the declarations that the two files share in step.

// setUserTimeout does nothing, because TCP_USER_TIMEOUT exists only on Linux.
func setUserTimeout(_, _ string, _ syscall.RawConn) error { return nil }
