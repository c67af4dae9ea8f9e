//go:build unix && !linux

package program

import "syscall"

// This file stands in for parent_linux.go on other Unix systems. Keep the signatures in step.

// endWithParent does nothing: it is implemented only on Linux.
func endWithParent(*syscall.SysProcAttr) {}

// killTagged does nothing: only Linux shows the environment of other processes.
func killTagged(string) {}
