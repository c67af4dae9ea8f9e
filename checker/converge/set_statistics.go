package converge

import (
	"slices"
	"time"

	"senkei/history"
)

// SetStats holds the figures that Maelstrom reports for a set. By Maelstrom's rules, an element is "stable" if
// the very last read of the history returns it, whatever the other replicas hold. So these figures may show no
// loss even if the [Set] property finds one.
//
// An element counts as known to be in the set from when its add is acknowledged or a read returns it. Each list
// of elements is in the order of the adds.
type SetStats struct {
	Attempts int // elements that a client tried to add
	Stable   int // elements in the last read
	// Lost lists the elements that were known to be in the set, but are missing from the last read.
	Lost []history.Value
	// NeverRead lists the elements that are missing from the last read, but were not yet known to be in the set
	// when it began. Their absence proves nothing.
	NeverRead []history.Value
	// Stale lists the elements that are in the last read, but that an earlier read missed although they were
	// already known to be in the set. Delays are measured in whole milliseconds, so a shorter one does not
	// count.
	Stale []history.Value
	// StableLatencies says how long the elements in the history's last read took to become visible for good.
	// For each element, the clock starts when it is first acknowledged or read, and stops at the start of the
	// latest read that missed it. The slice is nil if no element is stable.
	StableLatencies []Quantile
	// LostLatencies, as Maelstrom calls them, are the lifetimes of the lost elements. An element that was
	// acknowledged at 1 s and last seen by a read that began at 3 s has a lifetime of 2 s. If a read returned
	// the element before it was acknowledged, the lifetime counts from that read. The slice is nil if no
	// element was lost.
	LostLatencies []Quantile
}

// Quantile says that the fraction Q of the latencies are at most Millis milliseconds.
type Quantile struct {
	Q      float64 // 0, 0.5, 0.95, 0.99 or 1
	Millis int64
}

// SetStatistics computes the statistics that Maelstrom would report for h, which must be the history of a
// single set.
func SetStatistics(h history.History) SetStats {
	t := newElementTable(h.Ops)
	present, absent := findLastSightings(t, object{ops: h.Ops}.succeeded(history.Read))
	stats := SetStats{Attempts: len(t.elements)}
	var stable, lost []int64
	for i, e := range t.elements {
		switch {
		case present[i] != nil && (absent[i] == nil || absent[i].Invoke < present[i].Invoke):
			millis := latencyMillis(e.firstProof, absent[i])
			stable = append(stable, millis)
			if millis > 0 {
				stats.Stale = append(stats.Stale, e.value)
			}
		case e.firstProof != nil && absent[i] != nil && e.firstProof.Complete < absent[i].Invoke:
			lost = append(lost, latencyMillis(e.firstProof, present[i]))
			stats.Lost = append(stats.Lost, e.value)
		default:
			stats.NeverRead = append(stats.NeverRead, e.value)
		}
	}
	stats.Stable, stats.StableLatencies, stats.LostLatencies = len(stable), quantiles(stable), quantiles(lost)
	return stats
}

// findLastSightings returns two slices, indexed like t.elements. present[i] is the last read that returned
// element i, and absent[i] is the last read that did not. Either may be nil. Reads that ended before the
// element's add began do not count.
//
// The same pass also updates element.firstProof, the earliest operation that shows each element to be in the
// set.
func findLastSightings(t *elementTable, reads []*history.Op) (present, absent []*history.Op) {
	n := len(t.elements)
	present, absent = make([]*history.Op, n), make([]*history.Op, n)
	seenIn := make([]int, n)   // the most recently visited read that returned the element, numbered from 1
	provenAt := make([]int, n) // element.firstProof.Complete
	addedAt := make([]int, n)  // element.add.Invoke
	pending := make([]int, n)  // the elements whose entry in absent is still nil
	for i, e := range t.elements {
		provenAt[i], addedAt[i], pending[i] = history.Never, e.add.Invoke, i
		if e.firstProof != nil {
			provenAt[i] = e.firstProof.Complete
		}
	}
	for r, read := range slices.Backward(reads) {
		for _, i := range t.indexes(read.Out.Value) {
			if i == notAdded || read.Complete < addedAt[i] {
				continue
			}
			if seenIn[i] == 0 {
				present[i] = read
			}
			seenIn[i] = r + 1
			if read.Complete < provenAt[i] {
				provenAt[i] = read.Complete
				t.elements[i].witness(read)
			}
		}
		kept := pending[:0]
		for _, i := range pending {
			if seenIn[i] != r+1 && addedAt[i] < read.Complete {
				absent[i] = read
			} else {
				kept = append(kept, i)
			}
		}
		pending = kept
	}
	return present, absent
}

// latencyMillis returns the whole milliseconds from the end of firstProof to the start of "read". firstProof is
// the add or read that first showed an element to be in the set. The result is 0 if that time is negative, or
// if "read" is nil.
func latencyMillis(firstProof, read *history.Op) int64 {
	if read == nil {
		return 0
	}
	// Add 1 ns to match Maelstrom, which measures to just after the start of the read.
	return max(0, read.Start+time.Nanosecond-firstProof.End).Milliseconds()
}

// quantiles sorts the latencies in place, and returns their quantiles. Among n latencies, quantile q is the latency at
// index ⌊n·q⌋. Quantile 1 is the last latency.
func quantiles(millis []int64) []Quantile {
	if len(millis) == 0 {
		return nil
	}
	slices.Sort(millis)
	var all []Quantile
	for _, q := range []float64{0, 0.5, 0.95, 0.99, 1} {
		all = append(all, Quantile{q, millis[min(len(millis)-1, int(float64(len(millis))*q))]})
	}
	return all
}
