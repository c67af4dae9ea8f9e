//go:build unix

package main

import "golang.org/x/sys/unix"

// freeBytes returns the bytes available on dir's file system, or 0 if that is unknown.
func freeBytes(dir string) uint64 {
	var s unix.Statfs_t
	if unix.Statfs(dir, &s) != nil {
		return 0
	}
	return s.Bavail * uint64(s.Bsize)
}
