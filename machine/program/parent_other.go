//go:build unix && !linux

package program

import "syscall"

// endWithParent does nothing: it is implemented only on Linux.
func endWithParent(*syscall.SysProcAttr) {}

// killTagged does nothing: only Linux shows the environment of other processes.
func killTagged(string) {}
