package owner

import (
	"errors"
	"fmt"

	"golang.org/x/sys/unix"
)

// Unmount aborts pending requests to the file system at path and unmounts it, even if it is busy. It
// returns nil if nothing is mounted there.
func Unmount(path string) error {
	// MNT_FORCE aborts pending requests, but leaves a busy mount in place. MNT_DETACH removes it.
	_ = unix.Unmount(path, unix.MNT_FORCE)
	err := unix.Unmount(path, unix.MNT_DETACH)
	if err != nil && !errors.Is(err, unix.EINVAL) && !errors.Is(err, unix.ENOENT) {
		return fmt.Errorf("unmount %s: %w", path, err)
	}
	return nil
}
