//go:build !linux

package docker

// Only Linux has a local daemon, so nothing depends on these answers.

func ownerOf(string) int { return 0 }

func isSameFileSystem(_, _ string) bool { return true }
