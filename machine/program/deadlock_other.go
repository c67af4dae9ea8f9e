//go:build !linux

package program

// awaitsNextEvent returns false, because only Linux reveals the system call in which another process is blocked.
func (p *process) awaitsNextEvent() bool { return false }
