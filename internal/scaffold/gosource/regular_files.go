package gosource

import (
	"fmt"
	"go/build"
	"io/fs"
	"os"
	"path/filepath"
)

// This file keeps the readers of source to regular files. Opening a FIFO would wait for a writer, and a device may never
// end.

// ReadRegularFile is like [os.ReadFile], but returns an error unless path leads to a regular file.
func ReadRegularFile(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", path)
	}
	return os.ReadFile(path)
}

// listPackage returns the files and imports of the package in dir, for a build with or without cgo.
func listPackage(dir string, withCgo bool) (*build.Package, error) {
	context := build.Default
	context.CgoEnabled = withCgo
	context.ReadDir = listRegularFiles
	return context.ImportDir(dir, 0)
}

func listRegularFiles(dir string) (files []fs.FileInfo, _ error) {
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		if info, err := os.Stat(filepath.Join(dir, entry.Name())); err == nil && info.Mode().IsRegular() {
			files = append(files, info)
		}
	}
	return files, err
}
