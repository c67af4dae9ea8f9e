//go:build linux && !portable

package faultfs

import (
	"bytes"
	"cmp"
	"errors"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"senkei/harness/cluster/diskloss"
)

// This file works out what a power cut took. It compares the disk before and after, so changes that cancel each other,
// such as the creation and removal of a temporary file, are no loss.

// Losses returns what the latest [Disk.CutPower] took from the program's files. Losses of data come first.
func (d *Disk) Losses() []diskloss.Loss {
	d.mu.Lock()
	defer d.mu.Unlock()
	losses := slices.Clone(d.losses)
	rank := func(l diskloss.Loss) int {
		switch {
		case l.TookNoData():
			return 2
		case l.Kind == diskloss.Removal || l.Bytes == 0 || pidOrLock.MatchString(filepath.Base(l.Path)):
			return 1
		default:
			return 0
		}
	}
	slices.SortStableFunc(losses, func(a, b diskloss.Loss) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.Path, b.Path))
	})
	return losses
}

// namedFile is one name of a file or directory.
type namedFile struct {
	fileState
	entry entryKey
	path  string // relative to the data directory
}

// listing holds the names of the program's files at one moment.
type listing struct {
	files   []namedFile // in the order of their paths
	inodes  map[entryKey]uint64
	byInode map[uint64][]namedFile
	blank   map[uint64]bool // by inode; see Disk.findBlankFiles
}

func (d *Disk) list() (listing, error) {
	l := listing{inodes: map[entryKey]uint64{}, byInode: map[uint64][]namedFile{}}
	probes := d.path(liveDir, probeDir)
	err := filepath.WalkDir(d.path(liveDir), func(path string, _ fs.DirEntry, err error) error {
		if path == probes {
			return fs.SkipDir
		}
		f := namedFile{fileAt(path), entryAt(path), d.relative(path)}
		l.files = append(l.files, f)
		l.inodes[f.entry] = f.inode
		l.byInode[f.inode] = append(l.byInode[f.inode], f)
		return err
	})
	return l, err
}

// findBlankFiles returns the inodes of the files that have unsynced changes, and hold nothing but zeros.
func (d *Disk) findBlankFiles(l listing) map[uint64]bool {
	placed := map[uint64]bool{}
	for _, c := range d.names.changes {
		placed[c.placed.inode] = true
	}

	blank := map[uint64]bool{}
	for _, f := range l.files {
		log := d.contents[f.inode]
		isUnsynced := placed[f.inode] || log != nil && len(log.changes) > 0
		if isUnsynced && f.size > 0 && holdsOnlyZeros(filepath.Join(d.backingData, f.path)) {
			blank[f.inode] = true
		}
	}
	return blank
}

// holdsOnlyZeros reports whether path names a regular file without any other byte. It skips holes, which may be huge.
func holdsOnlyZeros(path string) bool {
	if info, err := os.Lstat(path); err != nil || !info.Mode().IsRegular() {
		return false
	}
	file, err := openAsOwner(path, os.O_RDONLY)
	if err != nil {
		return false
	}
	defer file.Close()

	buffer := make([]byte, 8*pageBytes)
	for at := int64(0); ; at += int64(len(buffer)) {
		if at, err = file.Seek(at, unix.SEEK_DATA); err != nil {
			return errors.Is(err, unix.ENXIO) // no data follows
		}
		n, err := file.ReadAt(buffer, at)
		if bytes.Count(buffer[:n], []byte{0}) < n {
			return false
		}
		if err != nil {
			return errors.Is(err, io.EOF)
		}
	}
}

// relative returns a backing path as seen from the data directory.
func (d *Disk) relative(path string) string {
	name, _ := filepath.Rel(d.backingData, path) // both begin with d.dir
	return name
}

func (l listing) has(f namedFile) bool { return l.inodes[f.entry] == f.inode }

// nameNotIn returns a path that a file has in l but not in other, or "".
func (l listing) nameNotIn(other listing, inode uint64) string {
	for _, f := range l.byInode[inode] {
		if !other.has(f) {
			return f.path
		}
	}
	return ""
}

// noteLostNames records how the names differ from those before they were rolled back.
func (d *Disk) noteLostNames(before, after listing, proof journalProof) {
	spans := undoneSpans(d.names.changes, after)
	for _, f := range before.files {
		if after.has(f) {
			continue
		}
		loss := diskloss.Loss{
			Kind: diskloss.Rename, Path: f.path, OldPath: after.nameNotIn(before, f.inode), Bytes: f.size,
			Dir: f.isDir, Reverted: after.inodes[f.entry] != 0, NeverSynced: d.neverSynced[f.inode],
			Blank: before.blank[f.inode],
		}
		undone := spans[f.entry]
		if loss.OldPath == "" {
			loss.Kind = diskloss.Creation
			loss.OldPath = d.formerName(f)
			if log := d.contents[f.inode]; log != nil { // its unsynced data has gone with it
				undone.last = max(undone.last, log.lastChange())
			}
		}
		proof.mark(&loss, undone)
		d.losses = append(d.losses, loss)
	}
	for _, f := range after.files {
		if before.inodes[f.entry] == 0 && before.nameNotIn(after, f.inode) == "" {
			loss := diskloss.Loss{Kind: diskloss.Removal, Path: f.path, Bytes: f.size, Dir: f.isDir}
			proof.mark(&loss, spans[f.entry])
			d.losses = append(d.losses, loss)
		}
	}
}

// formerName returns the first name of f in the undo log, or "" if f still has it.
func (d *Disk) formerName(f namedFile) string {
	i := slices.IndexFunc(d.names.changes, func(c *nameChange) bool { return c.placed.inode == f.inode })
	if i < 0 || d.names.changes[i].to == f.entry {
		return ""
	}
	return d.relative(d.names.changes[i].path)
}

// lostSpans returns the changed bytes that t takes from a file whose size goes from size to sizeLeft. The spans are
// sorted and disjoint.
func (l *dataLog) lostSpans(t tear, size, sizeLeft int64) []span {
	var all []span
	for i, c := range l.changes {
		kept := c.clip(span{0, min(size, sizeLeft)})
		if c.writes {
			all = append(all, t.lost(i, kept.span)...)
			all = append(all, c.intersect(span{sizeLeft, size}))
			continue
		}
		for _, e := range kept.old {
			all = append(all, t.lost(i, span{e.at, e.at + int64(len(e.data))})...)
		}
	}
	all = slices.DeleteFunc(all, span.empty)
	slices.SortFunc(all, func(a, b span) int { return cmp.Compare(a.from, b.from) })
	var merged []span
	for _, s := range all {
		if last := len(merged) - 1; last >= 0 && s.from <= merged[last].to {
			merged[last].to = max(merged[last].to, s.to)
		} else {
			merged = append(merged, s)
		}
	}
	return merged
}

// checksum hashes the readable bytes in the given spans of a file.
func checksum(file *os.File, spans []span) uint32 {
	sum := crc32.NewIEEE()
	buffer := make([]byte, 8*pageBytes)
	for _, s := range spans {
		_, _ = io.CopyBuffer(sum, io.NewSectionReader(file, s.from, s.to-s.from), buffer)
	}
	return sum.Sum32()
}

func newDataLoss(lost []span, size, sizeLeft int64) *diskloss.Loss {
	loss := &diskloss.Loss{Kind: diskloss.Data, Offset: min(size, sizeLeft), Size: size, SizeLeft: sizeLeft}
	for _, s := range slices.Backward(lost) {
		loss.Bytes += s.to - s.from
		loss.Offset = s.from
	}
	return loss
}
