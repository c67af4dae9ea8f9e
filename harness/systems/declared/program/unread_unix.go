//go:build unix

package program

import (
	"os"

	"golang.org/x/sys/unix"
)

// hasUnreadData reports whether the pipe whose read end is r holds unread data.
func hasUnreadData(r *os.File) bool {
	conn, err := r.SyscallConn()
	if err != nil {
		return false
	}
	waiting := 0
	err = conn.Control(func(fd uintptr) {
		waiting, _ = unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0)
	})
	return err == nil && waiting > 0
}
