//go:build unix

package rundir

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// linkType is the fs.FileMode type of a link such as store/latest. On Unix, that is a symbolic link.
const linkType = fs.ModeSymlink

// link creates a symbolic link at path, such as store/latest, that points to folder. The folder is given
// relative to the link's own directory. An existing link is replaced by an atomic rename, so there is no
// moment at which the link is missing.
func link(path, folder string) error {
	temp := path + "." + filepath.Base(folder)
	if err := os.Symlink(folder, temp); err != nil {
		return err
	}
	if err := os.Rename(temp, path); err != nil {
		return errors.Join(err, os.Remove(temp))
	}
	return nil
}
