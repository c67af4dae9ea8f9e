package checkout

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Absolute returns the absolute form of path, or path itself if the working directory is gone.
func Absolute(path string) string {
	abs, _ := filepath.Abs(path)
	return cmp.Or(abs, path)
}

// IsFile reports whether path leads to anything but a folder. A pipe counts as a file.
func IsFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && !info.IsDir()
}

// Contains reports whether path is the folder, or lies below it. It follows no links.
func Contains(folder, path string) bool {
	rest, err := filepath.Rel(folder, path)
	return err == nil && filepath.IsLocal(rest)
}

// IsWithin reports whether a slash-separated path is one of the folders, or lies below one. Unlike [Contains], it
// takes the path as it is written, and does not resolve "..".
func IsWithin(path string, folders ...string) bool {
	return slices.ContainsFunc(folders, func(folder string) bool {
		rest, ok := strings.CutPrefix(path, strings.TrimSuffix(folder, "/"))
		return folder != "" && ok && (rest == "" || rest[0] == '/')
	})
}
