//go:build linux && !portable

package faultfs

import (
	"path/filepath"
	"slices"
)

// fsync is a sync of one file or directory that is under way. It covers only the changes made before it began.
type fsync struct {
	seq      uint64 // the latest change that it covers
	inode    uint64
	span     span
	dataOnly bool     // it is an fdatasync
	path     []uint64 // the inode and the directories above it; nil if their names are durable

	backingPath string
}

// beginSync begins a sync of the bytes s of the file or directory at path.
func (d *Disk) beginSync(inode uint64, path string, s span, dataOnly bool) *fsync {
	if d.contents[inode] != nil {
		d.addUsage(path, usage{syncedOrMapped: true})
	}
	delete(d.neverSynced, inode)
	f := &fsync{seq: d.seq, inode: inode, span: s, dataOnly: dataOnly, backingPath: path}
	if len(d.names.changes) == 0 || d.names.durable[inode] {
		return f
	}
	f.path = []uint64{inode}
	for dir := filepath.Dir(path); len(dir) > len(d.backingRoot()); dir = filepath.Dir(dir) {
		if above := fileAt(dir); above.exists() {
			f.path = append(f.path, above.inode)
		}
	}
	return f
}

// finishSync makes a file's data or a directory's entries durable. Like ext4, XFS and Btrfs, it also saves the path:
// syncing a/b/c saves the entries a, b and c. Unlike a journal, it saves no unrelated change. It
// only notes how far a journal would have been committed.
//
// As on ext4, an fdatasync that has no metadata to commit does not save a rename.
func (d *Disk) finishSync(f *fsync) {
	savesRenames := !f.dataOnly
	if log := d.contents[f.inode]; log != nil {
		d.commitJournal(f, log.lastResize(f.seq))
		metadata := log.sync(f.seq, f.span)
		savesRenames = savesRenames || metadata
	}
	if f.path == nil {
		return
	}
	complete := true
	latest := d.commitNames(func(c *nameChange) bool {
		switch {
		case c.seq > f.seq:
		case c.from.dir == f.inode || c.to.dir == f.inode:
			return true
		case !f.reachedThrough(c):
			return false
		case savesRenames || !c.renames():
			return true
		}
		complete = false
		return false
	})
	d.commitJournal(f, latest)

	if d.names.durable == nil {
		d.names.durable = map[uint64]bool{}
	}
	d.names.durable[f.inode] = complete
}

// reachedThrough reports whether c gave a name to the synced file, or to a directory above it.
func (f *fsync) reachedThrough(c *nameChange) bool {
	return slices.Contains(f.path, c.placed.inode) || c.exchanges && slices.Contains(f.path, c.replaced.inode)
}
