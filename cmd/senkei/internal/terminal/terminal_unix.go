//go:build unix

package terminal

import (
	"os"
	"slices"

	"golang.org/x/sys/unix"
)

// enableEscapes makes a terminal accept ANSI escape sequences, such as the one that erases a line, and reports
// whether it succeeded. Unix terminals always accept them, so there is nothing to do.
func enableEscapes(*os.File) bool { return true }

// IsOutputClosed reports whether the reader of standard output or standard error has gone.
func IsOutputClosed() bool {
	streams := []unix.PollFd{
		{Fd: int32(unix.Stdout), Events: unix.POLLOUT},
		{Fd: int32(unix.Stderr), Events: unix.POLLOUT},
	}
	_, _ = unix.Poll(streams, 0) // an error leaves the events empty
	return slices.ContainsFunc(streams, func(s unix.PollFd) bool { return s.Revents&(unix.POLLERR|unix.POLLHUP) != 0 })
}
