package api

import (
	"math"
	"syscall"
)

// isSocketIdle always returns true, because Windows has no non-blocking peek. The client may therefore send a
// request on a connection that the server has closed, and must then report its outcome as unknown.
func isSocketIdle(syscall.RawConn) bool { return true }

// openFilesMax returns the process's limit on file descriptors. Windows has none.
func openFilesMax() uint64 { return math.MaxUint64 }
