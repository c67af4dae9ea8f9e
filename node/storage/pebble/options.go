package pebble

import (
	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

const (
	// memTableBytes is the size of a memtable. Pebble allocates at most two.
	memTableBytes = 16 << 20
	// cacheBytes bounds Pebble's block cache. It can be small, because the replica keeps everything in
	// memory and reads the disk only at startup.
	cacheBytes = 8 << 20
	// openFilesMax bounds the files that Pebble keeps open. It is Pebble's minimum, and part of limits.ReservedFiles.
	openFilesMax = 74
	// pebbleFormat is the format of Pebble's files in every release. Pebble converts a directory to a newer format
	// when it opens it, and earlier releases can then no longer read it.
	pebbleFormat = pebble.FormatValueSeparation
)

// pebbleOptions returns the options for opening the database. With them, Pebble reports its log messages and
// background errors to failure.
func pebbleOptions(fs vfs.FS, failure *failure) *pebble.Options {
	return &pebble.Options{
		FS:                 fs,
		FormatMajorVersion: pebbleFormat,
		MaxOpenFiles:       openFilesMax,
		MemTableSize:       memTableBytes,
		CacheSize:          cacheBytes,
		Logger:             failure,
		EventListener:      &pebble.EventListener{BackgroundError: failure.report},
	}
}
