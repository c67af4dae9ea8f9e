//go:build linux && !portable

package faultfs

import (
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// The undo log of names is bounded in its length, and in the size of the deleted files that it keeps. Beyond that, its
// oldest changes count as synced, as they do when a journal fills up.
const (
	maxNameChanges = 4096
	maxKeptBytes   = 256 << 20
)

// entryKey identifies a directory entry by the inode of its directory and by its name. The zero value is no entry.
type entryKey struct {
	dir  uint64
	name string
}

// entryAt returns the directory entry of path. If the directory is missing, a call on path fails anyway.
func entryAt(path string) entryKey {
	return entryKey{fileAt(filepath.Dir(path)).inode, filepath.Base(path)}
}

// nameChange is one unsynced call that changed directory entries. It survives a power cut whole or not at all.
//
// The entry "to" referred to replaced, and now refers to placed. So a creation has nothing replaced, and a removal has
// nothing placed. Only a rename has "from".
type nameChange struct {
	seq              uint64 // see Disk.seq
	from, to         entryKey
	placed, replaced fileState
	exchanges        bool   // the replaced file has moved to "from"
	kept             string // otherwise it lives on at this path, in keptDir
	path             string // of "to", at the time of the call
}

func (c *nameChange) renames() bool { return c.from != entryKey{} }

func (c *nameChange) movesDir() bool { return c.renames() && (c.placed.isDir || c.replaced.isDir) }

// nameLog is the undo log of all directories.
type nameLog struct {
	changes   []*nameChange   // oldest first
	keptBytes int64           // the sizes of their replaced files
	begun     *nameChange     // its call is under way
	durable   map[uint64]bool // a cache of the inodes for which a sync has nothing to do here
}

// beforeCreate begins a change of names, as do beforeRemove and beforeRename. The caller then makes the call, and
// afterwards calls afterNameChange, even if the call has failed.
func (d *Disk) beforeCreate(path string) {
	d.addName(path)
	if !fileAt(path).exists() {
		d.beginNameChange(path)
	}
}

// beforeRemove reports whether it has removed path itself, which it does for a directory.
func (d *Disk) beforeRemove(path string) (gone bool, err error) {
	c := d.beginNameChange(path)
	return c.replaced.isDir, d.keepReplaced(c)
}

func (d *Disk) beforeRename(from, to string, replaces bool) error {
	d.addName(to)
	c := d.beginNameChange(to)
	c.from = entryAt(from)
	c.exchanges = !replaces && c.replaced.exists() // or else the call fails
	moved := fileAt(from)
	invalid := moved.isDir != c.replaced.isDir || strings.HasPrefix(to, from+"/")
	if !replaces || invalid || moved.inode == c.replaced.inode {
		return nil // no file will lose its name
	}
	return d.keepReplaced(c)
}

func (d *Disk) beginNameChange(path string) *nameChange {
	d.seq++
	d.names.begun = &nameChange{seq: d.seq, to: entryAt(path), replaced: fileAt(path), path: path}
	return d.names.begun
}

// keepReplaced keeps the file that c is about to delete, so that a power cut can bring it back. It makes a hard link.
// A directory cannot be linked, so it is moved instead.
func (d *Disk) keepReplaced(c *nameChange) error {
	if !c.replaced.exists() {
		return nil
	}
	keep := os.Link
	if c.replaced.isDir {
		inside, err := os.ReadDir(c.path)
		if err != nil {
			return err
		}
		if len(inside) > 0 {
			return syscall.ENOTEMPTY
		}
		keep = os.Rename
	}
	kept := d.path(keptDir, strconv.FormatUint(c.seq, 10))
	if err := keep(c.path, kept); err != nil {
		return err
	}
	c.kept = kept
	return nil
}

// afterNameChange logs the change that has begun, if there is one and its call has had an effect.
func (d *Disk) afterNameChange() {
	l := &d.names
	c := l.begun
	if c == nil {
		return
	}
	l.begun = nil
	c.placed = fileAt(c.path)
	switch {
	case c.placed.inode == c.replaced.inode:
		d.discardKept(c)
		return
	case c.renames() && !c.placed.exists():
		_ = os.Rename(c.kept, c.path) // the rename has failed, and this is the directory that keepReplaced has moved
		return
	case !c.renames() && (c.placed.isDir || c.placed.links == 1):
		delete(d.contents, c.placed.inode) // a deleted file may have had the same number
		d.neverSynced[c.placed.inode] = !c.placed.isDir
	}
	l.changes = append(l.changes, c)
	l.keptBytes += c.replaced.size
	l.durable = nil
	for len(l.changes) > maxNameChanges || l.keptBytes > maxKeptBytes {
		d.commitName(l.changes[0])
		l.changes = l.changes[1:]
	}
}

// commitName releases what was kept for a change that leaves the log.
func (d *Disk) commitName(c *nameChange) {
	d.names.keptBytes -= c.replaced.size
	d.discardKept(c)
}

func (d *Disk) discardKept(c *nameChange) {
	if c.kept == "" {
		return
	}
	if fileAt(c.kept).links == 1 {
		delete(d.contents, c.replaced.inode)
		delete(d.neverSynced, c.replaced.inode)
	}
	_ = os.Remove(c.kept) // a leftover is harmless
}

// commitNames makes the chosen changes durable, together with the earlier changes that they depend on. It returns
// the latest of them, or 0.
//
// Say that a program makes the directory "old", renames "log" to "old/log", creates a new "log" and syncs it. The
// creation needs the rename, which freed the name. The rename needs "old", or the first log would have no name left.
func (d *Disk) commitNames(chosen func(*nameChange) bool) (latest uint64) {
	l := &d.names
	for i, c := range l.withPrerequisites(chosen) {
		latest = max(latest, c.seq)
		d.commitName(c)
		l.changes[i] = nil
	}
	l.changes = slices.DeleteFunc(l.changes, func(c *nameChange) bool { return c == nil })
	return latest
}

// withPrerequisites yields the chosen changes and those that they depend on, newest first, each with its index.
func (l *nameLog) withPrerequisites(chosen func(*nameChange) bool) iter.Seq2[int, *nameChange] {
	return func(yield func(int, *nameChange) bool) {
		var needed prerequisites
		for i, c := range slices.Backward(l.changes) {
			if !chosen(c) && !needed.include(c) {
				continue
			}
			needed.addThoseOf(c)
			if !yield(i, c) {
				return
			}
		}
	}
}

// prerequisites describes the earlier changes that a set of changes depends on.
type prerequisites struct {
	entries  map[entryKey]bool // changes of these entries
	files    map[uint64]bool   // changes of any name of these files and directories
	emptied  map[uint64]bool   // changes within these directories
	dirMoves bool              // all renames of directories, which could otherwise form a cycle
}

func (p *prerequisites) addThoseOf(c *nameChange) {
	if p.entries == nil {
		*p = prerequisites{entries: map[entryKey]bool{}, files: map[uint64]bool{}, emptied: map[uint64]bool{}}
	}
	p.entries[c.to] = true
	if c.renames() {
		p.entries[c.from] = true
	}
	for _, inode := range []uint64{c.placed.inode, c.replaced.inode, c.from.dir, c.to.dir} {
		if inode != 0 {
			p.files[inode] = true
		}
	}
	if c.replaced.isDir && !c.exchanges {
		p.emptied[c.replaced.inode] = true
	}
	p.dirMoves = p.dirMoves || c.movesDir()
}

func (p *prerequisites) include(c *nameChange) bool {
	return p.entries[c.from] || p.entries[c.to] ||
		p.files[c.placed.inode] || p.files[c.replaced.inode] ||
		p.emptied[c.from.dir] || p.emptied[c.to.dir] ||
		p.dirMoves && c.movesDir()
}
