//go:build unix

package reaper

import "syscall"

// ownSession returns attributes that start a process in a new session, which shields it from terminal signals
// such as Ctrl-C.
//
// A new process group would not be enough. When the harness exits, the group would become orphaned. If an
// orphaned group has stopped processes, the kernel sends it SIGHUP and SIGCONT, and that would kill a paused
// node.
func ownSession() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }
