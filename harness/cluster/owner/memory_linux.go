package owner

import (
	"os"
	"strconv"
	"strings"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// freeMemoryBytes returns the free space at path, or 0 unless its file system is in memory. Such a file system may be
// larger than the memory that the machine or the container has.
func freeMemoryBytes(path string) uint64 {
	var fs unix.Statfs_t
	if unix.Statfs(path, &fs) != nil || fs.Type != unix.TMPFS_MAGIC {
		return 0
	}
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return 0
	}
	memory, err := proc.Meminfo()
	if err != nil || memory.MemAvailableBytes == nil {
		return 0
	}
	free := min(fs.Bavail*uint64(fs.Bsize), *memory.MemAvailableBytes)
	text, _ := os.ReadFile("/sys/fs/cgroup/memory.max") // missing or "max" if there is no limit
	if limit, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64); err == nil {
		return min(free, limit)
	}
	return free
}
