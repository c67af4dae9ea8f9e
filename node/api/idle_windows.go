package api

import "syscall"

// This file defines isSocketIdle on Windows. Keep it in step with idle_unix.go, the version for Unix.

// isSocketIdle always returns true, because Windows has no non-blocking peek. The client may therefore send a
// request on a connection that the server has closed, and must then report its outcome as unknown.
func isSocketIdle(syscall.RawConn) bool { return true }
