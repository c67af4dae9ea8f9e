package spill

import (
	"errors"
	"os"
)

// deleteOnClose is FILE_FLAG_DELETE_ON_CLOSE, which os.OpenFile passes through. Windows cannot
// remove an open file.
const deleteOnClose = 0x04000000

// createTempFile creates a temporary file in dir that disappears when it is closed or the process exits.
func createTempFile(dir string) (*os.File, error) {
	f, err := os.CreateTemp(dir, "senkei-history-")
	if err != nil {
		return nil, err
	}
	if err := f.Close(); err != nil {
		return nil, errors.Join(err, os.Remove(f.Name()))
	}
	return os.OpenFile(f.Name(), os.O_RDWR|deleteOnClose, 0o600)
}
