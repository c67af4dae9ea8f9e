//go:build !linux

package main

import "syscall"

// setUserTimeout does nothing, because TCP_USER_TIMEOUT exists only on Linux.
func setUserTimeout(_, _ string, _ syscall.RawConn) error { return nil }
