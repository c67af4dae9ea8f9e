//go:build !linux && !darwin

package local

import "errors"

// Systems differ in how they report a socket's send queue. Keep this file in step with queued_linux.go and
// queued_darwin.go.

// sendQueueBytes always fails: this platform cannot count a socket's unacknowledged bytes. Its caller,
// hasUnackedData, then assumes that some data is still in flight.
func sendQueueBytes(uintptr) (int, error) { return 0, errors.ErrUnsupported }
