package main

import "golang.org/x/sys/windows"

// freeBytes returns the bytes available on dir's file system, or 0 if that is unknown.
func freeBytes(dir string) uint64 {
	path, err := windows.UTF16PtrFromString(dir)
	var bytes uint64
	if err != nil || windows.GetDiskFreeSpaceEx(path, &bytes, nil, nil) != nil {
		return 0
	}
	return bytes
}
