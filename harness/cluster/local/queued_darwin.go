package local

import "golang.org/x/sys/unix"

// sendQueueBytes returns the number of unacknowledged bytes in a socket's send queue.
func sendQueueBytes(fd uintptr) (int, error) {
	return unix.GetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_NWRITE)
}
