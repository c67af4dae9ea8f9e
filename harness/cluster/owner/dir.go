package owner

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// A directory of a run is named tempPrefix, run, a random number, and holds these files.
const (
	tempPrefix = "senkei-"
	ownerFile  = ".owner"  // whose it is, and the name of the run
	mountsFile = ".mounts" // written before each mount: what a mount cannot say of itself
	keptFile   = ".kept"   // there if the run was left as it is on purpose
)

// Dir is the temporary directory of a run.
type Dir struct{ Path, Run, Owner string }

// TempDir creates a temporary directory for a run. The caller removes it, or `senkei heal` does once this
// process is dead. An error leaves nothing behind.
func TempDir(run string) (Dir, error) {
	name := tempPrefix + strings.ReplaceAll(run, string(filepath.Separator), "-") + "-*"
	path, err := os.MkdirTemp("", name)
	if err != nil {
		return Dir{}, err
	}
	dir := Dir{path, run, Self()}
	err = os.Chmod(path, 0o711) // a server that gives up root has to reach its data below it
	if err == nil {
		err = os.WriteFile(filepath.Join(path, ownerFile), []byte(dir.Owner+" "+run), 0o644)
	}
	if err != nil {
		return Dir{}, errors.Join(err, os.RemoveAll(path))
	}
	return dir, nil
}

// WillMount notes a mount that is about to be made, so that Remove undoes it.
func (d Dir) WillMount(path string) error {
	file, err := os.OpenFile(filepath.Join(d.Path, mountsFile), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(file, path)
	return errors.Join(err, file.Close())
}

// Keep says that what the run has left is wanted, until somebody asks for it to be healed.
func (d Dir) Keep() error { return os.WriteFile(filepath.Join(d.Path, keptFile), nil, 0o644) }

// Kept reports whether Keep was called.
func (d Dir) Kept() bool {
	_, err := os.Stat(filepath.Join(d.Path, keptFile))
	return err == nil
}

// Remove undoes the mounts, even if they are in use, and then deletes the directory. It may be called again.
func (d Dir) Remove() error {
	mounts, err := os.ReadFile(filepath.Join(d.Path, mountsFile))
	if err != nil && !os.IsNotExist(err) {
		return err
	}
	for path := range strings.Lines(string(mounts)) {
		if err := Unmount(strings.TrimSpace(path)); err != nil {
			return err // or what is mounted there would be removed
		}
	}
	return os.RemoveAll(d.Path)
}

// Dirs lists the directories of all runs of this machine.
func Dirs() ([]Dir, error) {
	paths, err := filepath.Glob(filepath.Join(os.TempDir(), tempPrefix+"*"))
	var all []Dir
	for _, path := range paths {
		text, err := os.ReadFile(filepath.Join(path, ownerFile))
		if err != nil {
			continue // it is somebody else's
		}
		if id, run, ok := strings.Cut(string(text), " "); ok {
			all = append(all, Dir{path, run, id})
		}
	}
	return all, err
}
