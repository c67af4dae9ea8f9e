//go:build linux && !portable

package faultfs

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// fileState describes a backing file or directory. The zero value stands for one that does not exist.
type fileState struct {
	inode uint64
	isDir bool
	links int   // 0 for a directory
	size  int64 // likewise
}

func (f fileState) exists() bool { return f.inode != 0 }

// fileAt does not follow a symbolic link. A file that cannot be reached counts as missing.
func fileAt(path string) fileState {
	var stat syscall.Stat_t
	if syscall.Lstat(path, &stat) != nil {
		return fileState{}
	}
	if stat.Mode&syscall.S_IFMT == syscall.S_IFDIR {
		return fileState{inode: stat.Ino, isDir: true}
	}
	return fileState{inode: stat.Ino, links: int(stat.Nlink), size: stat.Size}
}

func inodeIn(info fs.FileInfo) uint64 { return info.Sys().(*syscall.Stat_t).Ino }

// openAsOwner opens a file even if its permissions forbid that. A program can write to a read-only file through the
// descriptor that created it, and a simulation does not run as root.
func openAsOwner(path string, flags int) (*os.File, error) {
	fd, err := syscall.Open(path, flags|syscall.O_CLOEXEC, 0)
	var stat syscall.Stat_t
	if err == syscall.EACCES && syscall.Stat(path, &stat) == nil && syscall.Chmod(path, stat.Mode|0o600) == nil {
		fd, err = syscall.Open(path, flags|syscall.O_CLOEXEC, 0)
		_ = syscall.Chmod(path, stat.Mode) // it has just worked
	}
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return os.NewFile(uintptr(fd), path), nil
}

func ignore(err, harmless error) error {
	if errors.Is(err, harmless) {
		return nil
	}
	return err
}

// pathsByInode walks the given directory trees, and maps the inode number of each file and directory to one
// of its paths.
func pathsByInode(dirs ...string) (map[uint64]string, error) {
	all := map[uint64]string{}
	for _, dir := range dirs {
		err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			info, err := e.Info()
			if err == nil {
				all[inodeIn(info)] = path
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// inPathOrder returns the inodes of a result of pathsByInode, sorted by their paths.
func inPathOrder(where map[uint64]string) []uint64 {
	return slices.SortedFunc(maps.Keys(where), func(a, b uint64) int { return strings.Compare(where[a], where[b]) })
}
