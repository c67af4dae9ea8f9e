//go:build !linux

package program

// This file stands in for deadlock_linux.go on other systems. Keep the declarations that the two files share in step.

// awaitsNextEvent returns false, because only Linux reveals the system call in which another process is blocked.
func (p *process) awaitsNextEvent() bool { return false }
