package services

import (
	"archive/tar"
	"io/fs"
	"runtime"
)

// Permissions returns the Unix mode bits and the owner that a host file appears to have when it is mounted into a
// container. Under Docker Desktop, every user in the container can access the file. On Linux, the file keeps
// its owner and mode.
func Permissions(info fs.FileInfo) (mode int64, uid, gid int) {
	if runtime.GOOS != "linux" {
		if info.IsDir() || info.Mode()&0o100 != 0 || runtime.GOOS == "windows" {
			return 0o777, 0, 0
		}
		return 0o666, 0, 0
	}
	header, err := tar.FileInfoHeader(info, "")
	if err != nil {
		return int64(info.Mode().Perm()), 0, 0
	}
	return header.Mode, header.Uid, header.Gid
}
