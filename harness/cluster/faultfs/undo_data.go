//go:build linux && !portable

package faultfs

import (
	"bytes"
	"errors"
	"io"
	"math"
	"os"
	"slices"

	"golang.org/x/sys/unix"
)

const (
	sectorBytes = 512     // a drive writes a sector whole or not at all
	pageBytes   = 4 << 10 // the kernel writes back whole pages
	// maxUndoBytes limits the memory of one file's undo log. Beyond it, the oldest changes count as synced. That is
	// realistic, because a kernel under memory pressure also writes dirty pages back without being asked.
	maxUndoBytes = 64 << 20
	// changeBytes is roughly the memory of a dataChange without its old data.
	changeBytes = 128
)

var zeroPage [pageBytes]byte

// span is the bytes [from, to) of a file.
type span struct{ from, to int64 }

var wholeFile = span{0, math.MaxInt64}

func (s span) empty() bool { return s.from >= s.to }

func (s span) intersect(other span) span { return span{max(s.from, other.from), min(s.to, other.to)} }

func roundDown(n, unit int64) int64 { return n - n%unit }

// pagesOf returns the pages that hold the bytes [at, at+length).
func pagesOf(at, length int64) span {
	return span{roundDown(at, pageBytes), roundDown(at+length+pageBytes-1, pageBytes)}
}

// extent is some data of a file, and its offset.
type extent struct {
	at   int64
	data []byte
}

// dataChange is one unsynced call that changed a file's contents or size.
type dataChange struct {
	span             // the bytes that it wrote or discarded
	seq     uint64   // see Disk.seq
	writes  bool     // it filled the span with data, not with a hole
	resizes bool     // it changed the size
	oldSize int64    // of the file
	old     []extent // the span's previous contents, except for pages of zeros
}

func newWrite(size, at, length int64) dataChange {
	return dataChange{span: span{at, at + length}, writes: true, resizes: at+length > size, oldSize: size}
}

func newTruncation(size, newSize int64) dataChange {
	return dataChange{span: span{min(size, newSize), size}, resizes: newSize != size, oldSize: size}
}

// newAllocation describes a call of fallocate.
func newAllocation(size, at, length int64, mode uint32) dataChange {
	c := dataChange{resizes: at+length > size && mode&unix.FALLOC_FL_KEEP_SIZE == 0, oldSize: size}
	if mode&(unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_ZERO_RANGE) != 0 {
		c.span = span{at, at + length}
	}
	return c
}

// saveOld copies previous contents of the span into c.
func (c *dataChange) saveOld(at int64, data []byte) {
	for len(data) > 0 {
		n := min(int64(len(data)), pageBytes-at%pageBytes)
		if !bytes.Equal(data[:n], zeroPage[:n]) {
			c.old = append(c.old, extent{at, slices.Clone(data[:n])})
		}
		at += n
		data = data[n:]
	}
}

// readOld saves the span's present contents. It skips holes, and gives up once c is too large for a log.
func (c *dataChange) readOld(file *os.File) error {
	const chunkBytes = 16 * pageBytes
	rest := c.intersect(span{0, c.oldSize})
	if rest.empty() {
		return nil
	}
	buffer := make([]byte, min(chunkBytes, rest.to-rest.from))
	for !rest.empty() && len(c.old) <= maxUndoBytes/pageBytes+2 {
		if rest.to-rest.from > chunkBytes {
			data, err := file.Seek(rest.from, unix.SEEK_DATA)
			if err != nil || data >= rest.to {
				return ignore(err, unix.ENXIO) // only a hole is left
			}
			rest.from = max(rest.from, roundDown(data, pageBytes))
		}
		end := min(rest.to, roundDown(rest.from, pageBytes)+chunkBytes)
		n, err := file.ReadAt(buffer[:end-rest.from], rest.from)
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		c.saveOld(rest.from, buffer[:n])
		rest.from = end
	}
	return nil
}

// clip returns the part of c that lies within s.
func (c dataChange) clip(s span) dataChange {
	c.span = c.intersect(s)
	whole := c.old
	c.old = nil
	for _, e := range whole {
		part := c.intersect(span{e.at, e.at + int64(len(e.data))})
		if !part.empty() {
			c.old = append(c.old, extent{part.from, e.data[part.from-e.at : part.to-e.at]})
		}
	}
	return c
}

func (c dataChange) memory() int {
	total := changeBytes
	for _, e := range c.old {
		total += len(e.data)
	}
	return total
}

// dataLog is the undo log of one file: its unsynced changes, oldest first.
type dataLog struct {
	changes []dataChange
	memory  int // the sum over changes; at most maxUndoBytes
}

func (l *dataLog) add(c dataChange) {
	l.changes = append(l.changes, c)
	l.memory += c.memory()
	for l.memory > maxUndoBytes {
		l.memory -= l.changes[0].memory()
		l.changes[0] = dataChange{}
		l.changes = l.changes[1:]
	}
}

// sync makes the changes up to seq durable, as far as they lie within s. If one of them changed the size, it covers
// the whole file, because data and size depend on each other.
//
// It reports whether a file system would have to commit metadata for them: a new size, or new blocks.
func (l *dataLog) sync(seq uint64, s span) (metadata bool) {
	covered := 0
	for _, c := range l.changes {
		if c.seq > seq {
			break
		}
		covered++
		if c.resizes {
			s = wholeFile
		}
		overwrites := c.writes && !c.resizes && len(c.old) > 0
		metadata = metadata || !overwrites
	}
	var outside []dataChange
	for _, c := range l.changes[:covered] {
		l.memory -= c.memory()
		for _, side := range []span{{0, s.from}, {s.to, wholeFile.to}} {
			if part := c.clip(side); !part.empty() {
				outside = append(outside, part)
				l.memory += part.memory()
			}
		}
	}
	l.changes = slices.Replace(l.changes, 0, covered, outside...)
	return metadata
}

// logChange adds c to the undo log of a file.
func (d *Disk) logChange(inode uint64, c dataChange) {
	if c.empty() && !c.resizes {
		return
	}
	if d.contents[inode] == nil {
		d.contents[inode] = &dataLog{}
	}
	d.seq++
	c.seq = d.seq
	d.contents[inode].add(c)
}

// beforeChange logs a change that is about to be made to file. describe gets the file's present size.
func (d *Disk) beforeChange(file *os.File, describe func(size int64) dataChange) error {
	info, err := file.Stat()
	if err != nil {
		return err
	}
	c := describe(info.Size())
	if err := c.readOld(file); err != nil {
		return err
	}
	d.logChange(inodeIn(info), c)
	return nil
}
