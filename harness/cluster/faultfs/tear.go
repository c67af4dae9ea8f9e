//go:build linux && !portable

package faultfs

import (
	"math/rand/v2"
	"os"
	"slices"

	"senkei/harness/cluster/diskloss"
)

// This file decides what a power cut leaves of one file.
//
// A file's size and its data reach the disk separately, so each stops at a point of its own in the undo log. Say that
// a synced file holds "aa", and that "bb" and then "cc" are appended:
//
//	size stops   data stops   the file holds
//	before bb    anywhere     aa
//	before cc    before cc    aabb
//	at the end   before cc    aabb00
//	at the end   at the end   aabbcc
//
// A point may also lie within a write, between two blocks. Blocks that are overwritten in place need no new size, and
// the kernel writes them back in any order. So each of them may stop at a point of its own.

// logPoint is a position in a dataLog.
type logPoint struct {
	index int   // the changes before this one are on the disk
	torn  int64 // and so are this change's bytes below this offset
}

// tear is what a power cut leaves of one file. The zero value leaves no unsynced change.
type tear struct {
	size, data logPoint
	blockBytes int64 // a sector or a page
	// The blocks below inPlace do not follow data. For each of them, blocks has the index at which it stops.
	inPlace int64
	blocks  map[int64]int
}

// tornFile is a file with unsynced changes, during a power cut.
type tornFile struct {
	inode uint64
	path  string
	log   *dataLog
	sizes []int64 // see dataLog.sizes
	tear  tear
}

// sizeLeft returns the size with which the tear leaves the file.
func (f *tornFile) sizeLeft() int64 {
	p := f.tear.size
	if p.torn > f.sizes[p.index] {
		return min(p.torn, f.sizes[p.index+1]) // the write may have failed
	}
	return f.sizes[p.index]
}

// sizes returns the file's size before each change, and at last its present size.
func (l *dataLog) sizes(present int64) []int64 {
	var sizes []int64
	for _, c := range l.changes {
		sizes = append(sizes, c.oldSize)
	}
	return append(sizes, present)
}

func (l *dataLog) drawTear(sizes []int64, rng *rand.Rand) tear {
	t := tear{blockBytes: pageBytes}
	if rng.IntN(2) == 0 {
		t.blockBytes = sectorBytes
	}
	t.size = l.drawPoint(0, len(l.changes), t.blockBytes, rng)
	t.data = t.size
	if rng.IntN(2) == 0 {
		t.data = l.drawDataPoint(t, sizes, rng)
	}
	if rng.IntN(4) != 0 {
		t.inPlace = roundDown(slices.Min(sizes), t.blockBytes)
		t.blocks = l.drawBlocks(t.inPlace, t.blockBytes, rng)
	}
	return t
}

// drawDataPoint picks a point for the data, given that for the size. A truncation frees blocks together with the new
// size, so both points lie on the same side of it. But it also clears the rest of its last page, and that is data.
func (l *dataLog) drawDataPoint(t tear, sizes []int64, rng *rand.Rand) logPoint {
	first, last := betweenTruncations(sizes, t.size.index)
	p := l.drawPoint(first, last, t.blockBytes, rng)
	if shrinks(sizes, p.index) && rng.IntN(2) == 0 {
		p.torn = pagesOf(0, sizes[p.index+1]).to
	}
	return p
}

// shrinks reports whether the change at an index made the file shorter.
func shrinks(sizes []int64, index int) bool {
	return index+1 < len(sizes) && sizes[index+1] < sizes[index]
}

// betweenTruncations returns the range of indexes around the given one, inclusive, within which the file never shrank.
func betweenTruncations(sizes []int64, index int) (first, last int) {
	first, last = index, index
	for first > 0 && !shrinks(sizes, first-1) {
		first--
	}
	for last+1 < len(sizes) && !shrinks(sizes, last) {
		last++
	}
	return first, last
}

// drawPoint picks a point whose index is between first and last, inclusive.
func (l *dataLog) drawPoint(first, last int, blockBytes int64, rng *rand.Rand) logPoint {
	p := logPoint{index: first + rng.IntN(last-first+1)}
	if p.index < len(l.changes) && l.changes[p.index].writes {
		c := l.changes[p.index]
		blocks := (c.to-1)/blockBytes - c.from/blockBytes + 1
		if kept := rng.Int64N(blocks); kept > 0 {
			p.torn = roundDown(c.from, blockBytes) + kept*blockBytes
		}
	}
	return p
}

// drawBlocks picks one version of each written block below limit, each with the same chance (reservoir sampling).
func (l *dataLog) drawBlocks(limit, blockBytes int64, rng *rand.Rand) map[int64]int {
	stops := map[int64]int{}
	writes := map[int64]int{}
	for i, c := range l.changes {
		if !c.writes {
			continue
		}
		for at := roundDown(c.from, blockBytes); at < min(c.to, limit); at += blockBytes {
			writes[at]++
			if rng.IntN(writes[at]+1) == 0 {
				stops[at] = i + 1
			}
		}
	}
	return stops
}

// keeps reports whether the part of a change in the block at an offset is on the disk.
func (t tear) keeps(index int, at int64) bool {
	if at < t.inPlace {
		return index < t.blocks[roundDown(at, t.blockBytes)]
	}
	return index < t.data.index || index == t.data.index && at < t.data.torn
}

// lost returns the parts of s, which a change has touched, that are not on the disk.
func (t tear) lost(index int, s span) []span {
	var parts []span
	for at := s.from; at < s.to; {
		end := min(s.to, roundDown(at, sectorBytes)+sectorBytes)
		last := len(parts) - 1
		switch {
		case t.keeps(index, at):
		case last >= 0 && parts[last].to == at:
			parts[last].to = end
		default:
			parts = append(parts, span{at, end})
		}
		at = end
	}
	return parts
}

// rollBack undoes the changes that the tear does not keep. It returns the loss without a path, or nil if the file is as
// it was.
func (f *tornFile) rollBack() (*diskloss.Loss, error) {
	file, err := openAsOwner(f.path, os.O_RDWR)
	if err != nil {
		return nil, err
	}
	defer file.Close()

	size, sizeLeft := f.sizes[len(f.sizes)-1], f.sizeLeft()
	lost := f.log.lostSpans(f.tear, size, sizeLeft)
	sum := checksum(file, lost)
	if err := file.Truncate(sizeLeft); err != nil {
		return nil, err
	}
	for i, c := range slices.Backward(f.log.changes) {
		if err := f.tear.undo(file, i, c.clip(span{0, sizeLeft})); err != nil {
			return nil, err
		}
	}

	if sizeLeft == size && checksum(file, lost) == sum {
		return nil, nil
	}
	return newDataLoss(lost, size, sizeLeft), nil
}

// undo reverts the lost parts of c, which is the change at an index. Later changes must have been undone.
func (t tear) undo(file *os.File, index int, c dataChange) error {
	if c.writes { // otherwise the span is a hole already, and may be huge
		for _, s := range t.lost(index, c.span) {
			if _, err := file.WriteAt(make([]byte, s.to-s.from), s.from); err != nil {
				return err
			}
		}
	}
	for _, e := range c.old {
		for _, s := range t.lost(index, span{e.at, e.at + int64(len(e.data))}) {
			if _, err := file.WriteAt(e.data[s.from-e.at:s.to-e.at], s.from); err != nil {
				return err
			}
		}
	}
	return nil
}
