//go:build unix

package openfiles

import (
	"net"
	"syscall"
)

// systemLimit returns the soft limit on open files, which Go has raised to the hard one.
func systemLimit() uint64 {
	var files syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files); err != nil {
		return limitMax
	}
	return uint64(files.Cur) // signed on some systems
}

// descriptor returns the file descriptor of conn, or 0 if it has none.
func descriptor(conn net.Conn) (number int) {
	socket, ok := conn.(syscall.Conn)
	if !ok {
		return 0
	}
	if raw, err := socket.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { number = int(fd) }) // a closed socket has none
	}
	return number
}
