package changes

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sort"
	"strings"

	"senkei/history"
)

// checkRanges verifies that each range read returned the state at its revision.
func (s *scan) checkRanges() {
	keys := slices.Sorted(maps.Keys(s.timelines))
	for i := range s.results {
		op := &s.results[i]
		if op.In.F != history.Range || op.Out.Value == Compacted {
			continue
		}

		// The answer for a future revision is often wrong as well, which is no further bug.
		q, _ := ParseQuery(op.In.Value)
		later, found := s.lowestAfter(func(change *history.Op) bool { return change.Invoke > op.Complete })
		if found && later.Revision <= q.Revision {
			s.report(rangeFuture, op, later.witness, "%s was served, but %s, and began only after that answer", name(op), later)
			continue
		}

		first, _ := slices.BinarySearch(keys, q.Prefix)
		count := sort.Search(len(keys)-first, func(i int) bool { return !strings.HasPrefix(keys[first+i], q.Prefix) })
		s.checkRange(op, q, keys[first:first+count])
	}
}

// checkRange compares the result of op with the timelines of the keys in its range.
func (s *scan) checkRange(op *history.Op, q Query, keys []string) {
	// The read happened at a revision from low to high. They differ only if neither the query nor the answer names it.
	low := cmp.Or(q.Revision, op.Out.Revision)
	high := low
	if low == 0 {
		low, high = newestRevision(op), math.MaxUint64
	}

	shown := map[string]history.Change{}
	for c := range op.Out.Value.Changes() {
		e := entry{Change: c, witness: op}
		earlier, isRepeated := shown[c.Key]
		switch {
		case !s.keys[c.Key]:
		case !strings.HasPrefix(c.Key, q.Prefix):
			s.report(RangeWrong, op, op, "%s, but that key is outside its range", e)
		case isRepeated && earlier != c:
			s.report(RangeWrong, op, op, "%s, but also the same key at revision %d", e, earlier.Revision)
		case c.Revision > high:
			s.report(RangeWrong, op, op, "%s, which is after the revision %d that it read", e, high)
		}
		shown[c.Key] = c
	}

	for _, key := range keys {
		timeline := s.timelines[key]
		n := sort.Search(len(timeline), func(i int) bool { return timeline[i].Revision > low })
		if n == 0 {
			continue
		}

		latest := timeline[n-1]
		c, isShown := shown[key]
		switch {
		case isShown && c.Revision < latest.Revision:
			s.report(RangeWrong, op, latest.witness, "%s as the latest up to revision %d, but %s",
				entry{Change: c, witness: op}, low, latest)
		case !isShown && latest.Value != history.Absent && !s.mayBeDeleted(timeline[n-1:], high, op):
			s.report(RangeWrong, op, latest.witness, "%s did not find %s, but %s, and no delete can have removed it in time",
				name(op), history.ShowKey(key), latest)
		}
	}
}

// mayBeDeleted reports whether the write with which a timeline begins may have been deleted by the given revision, and
// before read ended.
func (s *scan) mayBeDeleted(timeline []entry, revision uint64, read *history.Op) bool {
	for _, e := range timeline {
		if e.Revision > revision {
			break
		}
		if e.Value == history.Absent {
			return true
		}
	}
	return s.mayHideDelete(timeline[0].Key, read.Complete)
}

// lowestAfter returns the lowest revision of an acknowledged change that began after some moment, which proves that the
// store was below that revision then. isLater tells whether a change began after the moment. Nothing is found unless
// revisions rise.
func (s *scan) lowestAfter(isLater func(change *history.Op) bool) (_ entry, found bool) {
	if s.floors == nil && s.Rising {
		s.floors = s.findFloors()
	}
	i := sort.Search(len(s.floors), func(i int) bool { return isLater(s.floors[i].witness) })
	if i == len(s.floors) {
		return entry{}, false
	}
	return s.floors[i], true
}

// findFloors returns the acknowledged changes whose revision is below that of all which began later, in order.
func (s *scan) findFloors() []entry {
	var all []entry
	for i := range s.results {
		if op := &s.results[i]; op.Changed() {
			all = append(all, entry{Change: history.Change{Revision: op.Out.Revision}, witness: op})
		}
	}
	slices.SortFunc(all, func(a, b entry) int { return cmp.Compare(a.witness.Invoke, b.witness.Invoke) })

	floors := []entry{}
	for _, e := range all {
		for len(floors) > 0 && floors[len(floors)-1].Revision >= e.Revision {
			floors = floors[:len(floors)-1]
		}
		floors = append(floors, e)
	}
	return floors
}
