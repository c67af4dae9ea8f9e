package checkout

import (
	"io/fs"
	"os"
	"strings"
)

// This file chooses the folder in which Senkei keeps its runs, unless the user names one.

// ResultsDir returns the folder for runs in the working directory. That is "store", unless a Go package has this name, as in
// many key-value stores. Whoever removed the runs, or hid them from Git, would otherwise do the same to that package.
func ResultsDir() string {
	if HoldsGoSource("store") {
		return "senkei-runs"
	}
	return "store"
}

// HoldsGoSource reports whether dir, or a folder in it, has a Go file. It looks no deeper, because that is where runs
// have their own files.
func HoldsGoSource(dir string) bool {
	for _, pattern := range []string{"*.go", "*/*.go"} {
		found, _ := fs.Glob(os.DirFS(dir), pattern) // the patterns are valid
		for _, name := range found {
			if !strings.HasPrefix(name, "latest/") { // the link to a run
				return true
			}
		}
	}
	return false
}
