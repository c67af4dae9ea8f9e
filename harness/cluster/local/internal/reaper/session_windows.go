package reaper

import "syscall"

// ownSession shields a process from a Ctrl-C at the terminal.
func ownSession() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}
