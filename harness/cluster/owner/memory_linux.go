package owner

import "golang.org/x/sys/unix"

// freeMemoryBytes returns the free space at path, or 0 unless its file system is in memory.
func freeMemoryBytes(path string) uint64 {
	var fs unix.Statfs_t
	if unix.Statfs(path, &fs) != nil || fs.Type != unix.TMPFS_MAGIC {
		return 0
	}
	return fs.Bavail * uint64(fs.Bsize)
}
