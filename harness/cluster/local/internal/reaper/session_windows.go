package reaper

import "syscall"

// This file detaches a process from the terminal on Windows. Keep it in step with session_unix.go, the version for
// Unix.

// ownSession shields a process from a Ctrl-C at the terminal.
func ownSession() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}
