package owner

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// The name of a run's directory consists of tempPrefix, the run's name and a random number. The other
// constants are the names of files in that directory.
//
// Do not change these names: "senkei heal" needs them to find what older versions of Senkei left behind.
const (
	tempPrefix = "senkei-"
	ownerFile  = ".owner"  // the owner and the run's name
	mountsFile = ".mounts" // mount points, each recorded before it is mounted
	keptFile   = ".kept"   // exists if the run was deliberately left in place
)

// Dir is the temporary directory of a run. It records who owns the run and what the run has mounted, so that
// "senkei heal" can clean up if the owner dies. Dir.Run is the run's name, and Dir.Owner is the owner's
// identity as returned by Self.
type Dir struct{ Path, Run, Owner string }

// TempDir creates a temporary directory for a run. The caller must remove it. If this process dies first, "senkei heal"
// removes it. On error, TempDir leaves nothing behind.
func TempDir(run string) (Dir, error) { return createDir(os.TempDir(), run) }

// MemoryDir is like [TempDir], but prefers a file system in memory, unless the user has set TMPDIR.
func MemoryDir(run string) (Dir, error) {
	if mayUseMemory() && freeMemoryBytes(sharedMemory) >= memoryBytesMin {
		if dir, err := createDir(sharedMemory, run); err == nil {
			return dir, nil
		}
	}
	return TempDir(run)
}

const (
	sharedMemory = "/dev/shm"
	// memoryBytesMin rules out small machines, and containers, which get 64 MiB by default.
	memoryBytesMin = 4 << 30
)

func mayUseMemory() bool { return os.Getenv("TMPDIR") == "" }

// namePrefix returns the name of a run's directory, without its random number.
func namePrefix(run string) string {
	return tempPrefix + strings.ReplaceAll(run, string(filepath.Separator), "-") + "-"
}

// hasOriginalName reports whether path has a name that createDir gives to a directory of the run. A user's copy of
// such a directory has its owner file too, but another name.
func hasOriginalName(path, run string) bool {
	number, found := strings.CutPrefix(filepath.Base(path), namePrefix(run))
	_, err := strconv.ParseUint(number, 10, 64)
	return found && err == nil
}

func createDir(parent, run string) (Dir, error) {
	path, err := os.MkdirTemp(parent, namePrefix(run)+"*")
	if err != nil {
		return Dir{}, err
	}
	dir := Dir{path, run, Self()}
	err = os.Chmod(path, 0o711) // a server that drops root must still reach its data
	if err == nil {
		err = os.WriteFile(filepath.Join(path, ownerFile), []byte(dir.Owner+" "+run), 0o644)
	}
	if err != nil {
		return Dir{}, errors.Join(err, os.RemoveAll(path))
	}
	return dir, nil
}

// WillMount records that the run is about to mount a file system at the given path, so that [Dir.Remove] will
// unmount it. Call it before mounting.
func (d Dir) WillMount(path string) error {
	file, err := os.OpenFile(filepath.Join(d.Path, mountsFile), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(file, path)
	return errors.Join(err, file.Close())
}

// Keep marks the run as deliberately left in place. Automatic cleanup then skips the run, and it stays until
// the user runs "senkei heal".
func (d Dir) Keep() error { return os.WriteFile(filepath.Join(d.Path, keptFile), nil, 0o644) }

// Kept reports whether Keep was called.
func (d Dir) Kept() bool {
	_, err := os.Stat(filepath.Join(d.Path, keptFile))
	return err == nil
}

// Remove unmounts the recorded mount points, even if they are busy, and deletes the directory. It is idempotent.
func (d Dir) Remove() error {
	if err := d.Unmount(); err != nil {
		return err // otherwise RemoveAll would delete files inside the mount
	}
	return os.RemoveAll(d.Path)
}

// Unmount unmounts the recorded mount points, even if they are busy. It is idempotent.
func (d Dir) Unmount() error {
	mounts, err := os.ReadFile(filepath.Join(d.Path, mountsFile))
	if err != nil && !os.IsNotExist(err) {
		return err
	}
	for path := range strings.Lines(string(mounts)) {
		if err := Unmount(strings.TrimSpace(path)); err != nil {
			return err
		}
	}
	return nil
}

// Dirs lists the directories of [TempDir] and [MemoryDir].
func Dirs() ([]Dir, error) {
	paths, err := filepath.Glob(filepath.Join(os.TempDir(), tempPrefix+"*"))
	if mayUseMemory() {
		inMemory, _ := filepath.Glob(filepath.Join(sharedMemory, tempPrefix+"*")) // the pattern is valid
		paths = append(paths, inMemory...)
	}
	var all []Dir
	for _, path := range paths {
		text, err := os.ReadFile(filepath.Join(path, ownerFile))
		if err != nil || !mayList(path) {
			continue // not a run directory, or another user's
		}
		if id, run, ok := strings.Cut(string(text), " "); ok && isVisible(id) && hasOriginalName(path, run) {
			all = append(all, Dir{path, run, id})
		}
	}
	return all, err
}

// mayList reports whether this user may list a directory. For that of a run, only its owner and root may.
func mayList(path string) bool {
	dir, err := os.Open(path)
	return err == nil && dir.Close() == nil
}
