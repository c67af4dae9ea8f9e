package docker

import "syscall"

// ownerOf returns the user ID of a file's owner, or 0 if it is unknown.
func ownerOf(path string) int { return int(stat(path).Uid) }

// isSameFileSystem reports whether two files are on the same device.
func isSameFileSystem(a, b string) bool { return stat(a).Dev == stat(b).Dev }

func stat(path string) (s syscall.Stat_t) {
	_ = syscall.Stat(path, &s) // s stays zero
	return s
}
