//go:build !linux

package owner

import "errors"

// Unmount always fails. Senkei mounts nothing outside Linux.
func Unmount(string) error { return errors.ErrUnsupported }
