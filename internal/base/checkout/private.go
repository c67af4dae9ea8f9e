package checkout

import (
	"os"
	"path/filepath"
	"runtime"
)

// IsPrivate reports whether other users may not read the file to which path leads, because of its own mode or that of a
// folder above it. Senkei keeps no copy of such a file. A missing file is not private, nor is any on Windows, where
// modes do not say who may read.
//
// Unless project is empty, the modes of that folder and its parents do not count. Many home folders are closed, and that
// does not make a secret of every script in them.
func IsPrivate(path, project string) bool {
	const othersRead, othersEnter = 0o004, 0o001

	if runtime.GOOS == "windows" {
		return false
	}
	if lacksPermission(path, othersRead) {
		return true
	}

	file := RealPath(path)
	if project != "" {
		project = RealPath(project)
	}
	for folder := filepath.Dir(file); folder != filepath.Dir(folder); folder = filepath.Dir(folder) {
		if !IsWithin(project, folder) && lacksPermission(folder, othersEnter) {
			return true
		}
	}
	return false
}

func lacksPermission(path string, permission os.FileMode) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode()&permission == 0
}

// RealPath returns the absolute form of path without symbolic links, or "" if there is no such file.
func RealPath(path string) string {
	// filepath.Abs would cancel a ".." against a link in the name of the working directory.
	if !filepath.IsAbs(path) {
		path = Absolute(".") + string(filepath.Separator) + path
	}
	resolved, _ := filepath.EvalSymlinks(path)
	return resolved
}
