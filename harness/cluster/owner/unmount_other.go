//go:build !linux

package owner

import "errors"

// This file stands in for unmount_linux.go on other systems. Keep the declarations that the two files share in step.

// Unmount always fails. Senkei mounts nothing outside Linux.
func Unmount(string) error { return errors.ErrUnsupported }
