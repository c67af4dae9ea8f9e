//go:build !linux && !darwin

package local

import "errors"

// sendQueueBytes always fails: this platform cannot count a socket's unacknowledged bytes. Its caller,
// hasUnackedData, then assumes that some data is still in flight.
func sendQueueBytes(uintptr) (int, error) { return 0, errors.ErrUnsupported }
