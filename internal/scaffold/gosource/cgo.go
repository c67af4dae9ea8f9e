package gosource

import (
	"regexp"
	"slices"
)

// This file tells whether a program needs cgo, without which Senkei builds it.

// cgoLibrary matches the import paths of well-known libraries for stores that do not work without cgo. The source of
// dependencies is not read, so any other one shows only in the build.
var cgoLibrary = regexp.MustCompile(
	`(?i)/(go?rocksdb|levigo|mattn/go-sqlite3|lmdb-go|gomdb|mdbx-go|go-duckdb|duckdb-go|pebbe/zmq4|confluent-kafka-go)(/|$)`)

// cgoPackage returns the import path of a package that needs cgo, among the one in dir and its imports, or "". It leaves
// out the folders in seen, and adds those that it visits.
func (m *Module) cgoPackage(dir string, seen map[string]bool) string {
	if dir == "" || seen[dir] || m.parse(dir) == nil {
		return ""
	}
	seen[dir] = true

	// Both results are usable despite an error, such as that no file is left without cgo.
	p := m.parse(dir)
	with, _ := listPackage(dir, true)
	without, _ := listPackage(dir, false)
	isFallback := func(name string) bool { return !slices.Contains(with.GoFiles, name) }
	if len(with.CgoFiles) > 0 && !slices.ContainsFunc(without.GoFiles, isFallback) {
		return p.path
	}

	for _, path := range without.Imports {
		folder := p.mod.folderOf(path)
		if folder == "" && cgoLibrary.MatchString(path) {
			return path
		}
		if found := m.cgoPackage(folder, seen); found != "" {
			return found
		}
	}
	return ""
}
