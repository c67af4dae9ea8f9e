// Package checkout finds the folders around a user's files, and chooses the one for their runs.
package checkout

import (
	"os"
	"path/filepath"
	"slices"
)

// markers lists the entries that make a folder the root of a checkout, in order of precedence.
var markers = []string{".git", "go.mod"}

// Folders returns dir and the folders above it, up to the root of its repository, or else of its Go module.
func Folders(dir string) []string {
	all := Ancestors(dir)
	for _, marker := range markers {
		for i, folder := range all {
			if hasEntry(folder, marker) {
				return all[:i+1]
			}
		}
	}
	return all[:1]
}

// Root returns the last of the [Folders] of dir.
func Root(dir string) string {
	folders := Folders(dir)
	return folders[len(folders)-1]
}

// IsRoot reports whether dir is the root of a repository or of a Go module.
func IsRoot(dir string) bool {
	return slices.ContainsFunc(markers, func(marker string) bool { return hasEntry(dir, marker) })
}

func hasEntry(dir, name string) bool {
	_, err := os.Stat(filepath.Join(dir, name))
	return err == nil
}

// Ancestors returns dir and the folders above it, the nearest first.
func Ancestors(dir string) []string {
	all := []string{dir}
	for filepath.Dir(dir) != dir {
		dir = filepath.Dir(dir)
		all = append(all, dir)
	}
	return all
}
