//go:build !windows

package spill

import (
	"errors"
	"os"
)

// createTempFile creates a temporary file in dir that disappears when it is closed or the process exits.
func createTempFile(dir string) (*os.File, error) {
	f, err := os.CreateTemp(dir, "senkei-history-")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(f.Name()); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}
