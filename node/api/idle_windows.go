package api

import "syscall"

// isSocketIdle always returns true, because Windows has no non-blocking peek. The client may therefore send a
// request on a connection that the server has closed, and must then report its outcome as unknown.
func isSocketIdle(syscall.RawConn) bool { return true }
