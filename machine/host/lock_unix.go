//go:build unix && !solaris && !aix

package host

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// lockDir takes an exclusive lock on a node's directory, held until the file is closed or the process exits.
func lockDir(dir string) (*os.File, error) {
	folder, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	// Only EWOULDBLOCK is an error. Other failures are ignored, since some network file systems do not
	// support locks.
	if err := syscall.Flock(int(folder.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); errors.Is(err, syscall.EWOULDBLOCK) {
		return nil, errors.Join(fmt.Errorf("another running node keeps its data in %s: give each node its own folder",
			dir), folder.Close())
	}
	return folder, nil
}
