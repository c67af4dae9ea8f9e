//go:build linux && !portable

package faultfs

import (
	"math"
	"path/filepath"
	"slices"

	"senkei/harness/cluster/diskloss"
	"senkei/internal/base/checkout"
)

// This file models the order of a file system's journal. POSIX promises none, but ext4 and XFS have two rules in common:
//
//  1. Changes of names, truncations and allocations enter one journal in the order of their calls, and a power cut
//     leaves a prefix of it.
//  2. A sync commits the journal at least up to the last such change of its file, or up to the file's last append.
//
// An append enters the journal only when its data is written back, which may be much later than the call. So a surviving
// append implies that all earlier changes survive, but a lost one implies nothing. An overwrite never enters it. Say that
// a program makes these calls:
//
//	1  rename a to b
//	2  append to log, and sync it
//	3  rename c to d
//	4  overwrite a page of db, and sync it
//	5  remove e
//
// Call 2 commits call 1. So a cut leaves the changes of names {1}, {1, 3} or {1, 3, 5}.
//
// Real journals often commit more, for example with a file's new timestamp. The model leaves that out, so that it calls
// a state impossible only if both file systems always prevent it.

// journalPoint is a change that has reached the journal, and with it all earlier ones. The zero value is no change.
type journalPoint struct {
	seq  uint64 // see Disk.seq
	path string // the file that was synced, or whose change survived; relative to the data directory
}

// advance moves p to the given change, if that is later.
func (p *journalPoint) advance(seq uint64, path string) {
	if seq > p.seq {
		*p = journalPoint{seq, path}
	}
}

// isProbe reports whether a backing path is one of Senkei's own files. Those must not affect the program's journal.
func (d *Disk) isProbe(path string) bool { return checkout.IsWithin(path, d.path(liveDir, probeDir)) }

// commitJournal records that the sync f has made the change seq durable.
func (d *Disk) commitJournal(f *fsync, seq uint64) {
	if seq > d.committed.seq && !d.isProbe(f.backingPath) {
		d.committed = journalPoint{seq, d.relative(f.backingPath)}
	}
}

// isJournaledAtOnce reports whether c enters the journal with its call, as a truncation does.
func (c dataChange) isJournaledAtOnce() bool { return c.resizes && !c.writes }

// lastResize returns the latest change of the file's size up to seq, or 0.
func (l *dataLog) lastResize(seq uint64) uint64 {
	for _, c := range slices.Backward(l.changes) {
		if c.resizes && c.seq <= seq {
			return c.seq
		}
	}
	return 0
}

// journalEnd bounds the end of the journal that a power cut leaves. The changes up to kept are in it, and those from
// lost on are not.
type journalEnd struct{ kept, lost uint64 }

// orderNames turns a free choice of surviving names into a prefix. It adds the changes that a sync has committed, and
// stops at the first lost one. So a choice that was in order already stays as it is.
func (d *Disk) orderNames(chosen func(*nameChange) bool) (func(*nameChange) bool, journalEnd) {
	survives := map[*nameChange]bool{}
	for _, c := range d.names.withPrerequisites(chosen) {
		survives[c] = true
	}

	end := journalEnd{kept: d.committed.seq, lost: math.MaxUint64}
	for _, c := range d.names.changes {
		if c.seq <= end.kept || d.isProbe(c.path) {
			continue
		}
		if !survives[c] {
			end.lost = c.seq
			break
		}
		end.kept = c.seq
	}

	return func(c *nameChange) bool {
		if d.isProbe(c.path) {
			return survives[c]
		}
		return c.seq <= end.kept
	}, end
}

// orderSizes adjusts the tears of the program's files, so that their sizes agree with one end of the journal.
func (d *Disk) orderSizes(files []*tornFile, end journalEnd) {
	files = slices.DeleteFunc(slices.Clone(files), func(f *tornFile) bool { return d.isProbe(f.path) })

	// The names have left a gap, in which the first lost truncation ends the journal.
	for _, f := range files {
		for _, c := range f.log.changes[f.tear.size.index:] {
			if c.isJournaledAtOnce() && c.seq > end.kept {
				end.lost = min(end.lost, c.seq)
			}
		}
	}

	for _, f := range files {
		f.endJournalBefore(end.lost)
	}
}

// endJournalBefore adjusts the tear, so that the file keeps every truncation before the change seq, and no new size
// from that change on.
func (f *tornFile) endJournalBefore(seq uint64) {
	first, last := 0, len(f.log.changes)
	for i, c := range f.log.changes {
		if c.seq >= seq && c.resizes {
			last = i
			break
		}
		if c.isJournaledAtOnce() {
			first = i + 1
		}
	}

	t := &f.tear
	switch {
	case t.size.index < first:
		t.size = logPoint{index: first}
	case t.size.index >= last:
		t.size = logPoint{index: last}
	}

	// The data must stay on the size's side of each truncation.
	first, last = betweenTruncations(f.sizes, t.size.index)
	if t.data.index < first || t.data.index > last {
		t.data = logPoint{index: min(max(t.data.index, first), last)}
	}
}

// journalProof holds the evidence on how far a journal would have reached at a power cut.
type journalProof struct {
	committed journalPoint // the latest change that a sync made durable
	survivor  journalPoint // the latest unsynced change that shows on the disk after the cut
}

// proveJournal returns the evidence for a cut. pending holds the changes of names that were unsynced before it, and
// after lists the names that it has left.
func (d *Disk) proveJournal(pending []*nameChange, after listing, files []*tornFile) journalProof {
	p := journalProof{committed: d.committed}
	addSurvivor := func(seq uint64, path string) {
		// No failure is likely to need the survival of a text log.
		if !d.isProbe(path) && !diskloss.IsTextLog(path) && !pidOrLock.MatchString(filepath.Base(path)) {
			p.survivor.advance(seq, d.relative(path))
		}
	}

	// An entry proves only the first change that gave it its present file, and none if it had that file before. So a
	// temporary file that has come and gone proves nothing.
	explained := map[entryKey]bool{}
	for _, c := range pending {
		for _, e := range c.entries() {
			left := after.inodes[e.key]
			if !explained[e.key] && e.after == left && e.before != left {
				addSurvivor(c.seq, c.path)
			}
			explained[e.key] = explained[e.key] || e.before == left || e.after == left
		}
	}

	// Likewise, a size proves the first change that reached it.
	for _, f := range files {
		left := f.sizeLeft()
		for i, c := range f.log.changes {
			if isBetween(left, f.sizes[i:i+2]) {
				if left != f.sizes[i] {
					addSurvivor(c.seq, f.path)
				}
				break
			}
		}
	}
	return p
}

func isBetween(size int64, sizes []int64) bool {
	return slices.Min(sizes) <= size && size <= slices.Max(sizes)
}

// entryChange is the effect of a nameChange on one entry. An inode of 0 stands for no file.
type entryChange struct {
	key           entryKey
	before, after uint64
}

func (c *nameChange) entries() []entryChange {
	to := entryChange{c.to, c.replaced.inode, c.placed.inode}
	switch {
	case c.exchanges:
		return []entryChange{to, {c.from, c.placed.inode, c.replaced.inode}}
	case c.renames():
		return []entryChange{to, {c.from, c.placed.inode, 0}}
	}
	return []entryChange{to}
}

// undoneSpan describes the changes that a power cut has undone in one entry or file.
type undoneSpan struct {
	// first is the change from which on the state that the cut has left never came back. It is 0 if there is none.
	first uint64
	// last is the latest undone change, or unjournaled if data was lost too.
	last uint64
}

// unjournaled stands for a change that no journal protects.
const unjournaled = math.MaxUint64

// undoneSpans returns the span of each entry that the undone changes touch.
func undoneSpans(undone []*nameChange, after listing) map[entryKey]undoneSpan {
	spans := map[entryKey]undoneSpan{}
	for _, c := range undone {
		for _, e := range c.entries() {
			s := spans[e.key]
			if e.before == after.inodes[e.key] {
				s.first = c.seq
			}
			s.last = c.seq
			spans[e.key] = s
		}
	}
	return spans
}

// undoneSpan returns the span of the file's lost truncations and allocations.
func (f *tornFile) undoneSpan() (s undoneSpan) {
	left := f.sizeLeft()
	for i, c := range f.log.changes {
		if s.first == 0 && c.isJournaledAtOnce() && !isBetween(left, f.sizes[i+1:]) {
			s.first = c.seq
		}
	}
	s.last = f.log.lastChange()
	return s
}

// lastChange returns the latest change in l, or unjournaled if one of them wrote or discarded data within the file.
func (l *dataLog) lastChange() (seq uint64) {
	for _, c := range l.changes {
		if !c.isJournaledAtOnce() {
			return unjournaled
		}
		seq = c.seq
	}
	return seq
}

// mark records in a loss whether a journal prevents it. s spans the changes that were lost.
func (p journalProof) mark(loss *diskloss.Loss, s undoneSpan) {
	switch {
	case s.first == 0:
	case s.first <= p.committed.seq:
		loss.CommittedBy = p.committed.path
		loss.Partly = s.last > p.committed.seq
	case s.first < p.survivor.seq:
		loss.OvertakenBy = p.survivor.path
		loss.Partly = s.last > p.survivor.seq
	}
}
