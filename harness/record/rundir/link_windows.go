package rundir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
)

// linkType is the fs.FileMode type of a link such as store/latest. On Windows, that is a directory junction,
// which Go reports as an irregular file.
const linkType = fs.ModeIrregular

// link creates a link at path that points to folder, and replaces any existing link. The folder is given
// relative to the link's own directory. The link is a directory junction, because creating a symbolic link
// needs rights that few Windows users have.
func link(path, folder string) error {
	folder, err := filepath.Abs(filepath.Join(filepath.Dir(path), folder))
	if err != nil {
		return err
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if out, err := exec.Command("cmd", "/c", "mklink", "/J", path, folder).CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}
