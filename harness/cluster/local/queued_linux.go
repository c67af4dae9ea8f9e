package local

import "golang.org/x/sys/unix"

// Systems differ in how they report a socket's send queue. Keep this file in step with queued_darwin.go and
// queued_other.go.

// sendQueueBytes returns the number of unacknowledged bytes in a socket's send queue.
func sendQueueBytes(fd uintptr) (int, error) { return unix.IoctlGetInt(int(fd), unix.SIOCOUTQ) }
