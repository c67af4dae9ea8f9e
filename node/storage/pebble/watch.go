package pebble

import (
	"errors"
	"path/filepath"
	"strings"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"

	"senkei/node/internal/pebbledir"
)

// watchedFS wraps a file system, and hides failed writes from Pebble, which cannot cope with them. For some it panics,
// and others it retries for ever. After a failed change of its manifest, it may even delete files that it still needs.
//
// The first error goes to failure instead, where every call of the store looks for it. From then on, watchedFS discards
// all writes and reports success. So Pebble finishes its work and can be closed, while the directory stays as if the
// process had been killed at the moment of the failure.
type watchedFS struct {
	vfs.FS
	failure *failure

	mu sync.Mutex
	// unlisted holds the tables created since the last write to a manifest. No manifest can refer to them.
	unlisted []string
}

// change carries out a change of the disk and records its error, unless the disk has already failed.
func (fs *watchedFS) change(action func() error) {
	_ = fs.failure.guard(action) // the store's caller gets the error
}

func (fs *watchedFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	fs.syncBeforeMarker(name)
	return fs.openForWrite(name, func() (vfs.File, error) {
		if filepath.Ext(name) == ".sst" {
			fs.mu.Lock()
			fs.unlisted = append(fs.unlisted, name)
			fs.mu.Unlock()
		}
		return fs.FS.Create(name, category)
	})
}

func (fs *watchedFS) OpenReadWrite(
	name string, category vfs.DiskWriteCategory, opts ...vfs.OpenOption,
) (vfs.File, error) {
	return fs.openForWrite(name, func() (vfs.File, error) { return fs.FS.OpenReadWrite(name, category, opts...) })
}

func (fs *watchedFS) ReuseForWrite(oldname, newname string, category vfs.DiskWriteCategory) (vfs.File, error) {
	return fs.openForWrite(newname, func() (vfs.File, error) { return fs.FS.ReuseForWrite(oldname, newname, category) })
}

// openForWrite returns the file that open opens. If the disk has failed, it returns a stand-in.
func (fs *watchedFS) openForWrite(name string, open func() (vfs.File, error)) (vfs.File, error) {
	var file vfs.File
	fs.change(func() error {
		opened, err := open()
		if err == nil {
			file = opened
		}
		return err
	})
	if file == nil {
		file, _ = vfs.NewMem().Create("discarded", vfs.WriteCategoryUnspecified) // cannot fail
	}
	return watchedFile{File: file, fs: fs, isManifest: strings.HasPrefix(fs.PathBase(name), pebbledir.ManifestPrefix)}, nil
}

func (fs *watchedFS) OpenDir(name string) (vfs.File, error) {
	dir, err := fs.FS.OpenDir(name)
	if err != nil {
		return nil, err
	}
	return watchedFile{File: dir, fs: fs}, nil
}

func (fs *watchedFS) Rename(oldname, newname string) error {
	fs.change(func() error { return fs.FS.Rename(oldname, newname) })
	return nil
}

// Remove passes its error on, because a file that stays behind does no harm.
func (fs *watchedFS) Remove(name string) error {
	fs.syncBeforeMarker(name)
	if fs.failure.get() != nil {
		return nil
	}
	return fs.FS.Remove(name)
}

// syncBeforeMarker syncs the directory if the file is the marker that names the current manifest. Pebble creates a
// manifest, creates its marker and removes the old marker, with no sync in between. POSIX lets a power cut keep any of
// these steps without the earlier ones, and the directory would then look as if it had lost a file.
func (fs *watchedFS) syncBeforeMarker(name string) {
	if !strings.HasPrefix(fs.PathBase(name), pebbledir.ManifestMarkerPrefix) {
		return
	}
	fs.change(func() error {
		dir, err := fs.FS.OpenDir(fs.PathDir(name))
		if err != nil {
			return err
		}
		return errors.Join(dir.Sync(), dir.Close())
	})
}

// Unwrap returns the wrapped file system, as Pebble's own wrappers do.
func (fs *watchedFS) Unwrap() vfs.FS { return fs.FS }

// removeUnlisted removes the output of the flush or compaction that a failure interrupted. Pebble does so only after
// a successful start, so each failed start on a full disk would use up the space that the operator has freed so far.
// The database must be closed.
func (fs *watchedFS) removeUnlisted() {
	for _, name := range fs.unlisted {
		_ = fs.FS.Remove(name) // best effort: the disk has failed
	}
}

// watchedFile is a file of a watchedFS. Its writes and syncs never return an error.
type watchedFile struct {
	vfs.File
	fs         *watchedFS
	isManifest bool
}

func (f watchedFile) Write(p []byte) (int, error) {
	f.fs.change(func() error {
		if f.isManifest {
			f.fs.mu.Lock()
			f.fs.unlisted = nil
			f.fs.mu.Unlock()
		}
		_, err := f.File.Write(p)
		return err
	})
	return len(p), nil
}

func (f watchedFile) WriteAt(p []byte, offset int64) (int, error) {
	f.fs.change(func() error {
		_, err := f.File.WriteAt(p, offset)
		return err
	})
	return len(p), nil
}

func (f watchedFile) Sync() error {
	f.fs.change(f.File.Sync)
	return nil
}

func (f watchedFile) SyncData() error {
	f.fs.change(f.File.SyncData)
	return nil
}

func (f watchedFile) SyncTo(length int64) (fullSync bool, _ error) {
	f.fs.change(func() (err error) {
		fullSync, err = f.File.SyncTo(length)
		return err
	})
	return fullSync, nil
}

func (f watchedFile) Close() error {
	if err := f.File.Close(); err != nil {
		f.fs.failure.report(err)
	}
	return nil
}
