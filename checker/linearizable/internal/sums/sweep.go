package sums

import (
	"cmp"
	"encoding/binary"
	"math/bits"
	"slices"

	"senkei/checker/linearizable/engine"
)

// This file holds the sweep, the search behind DecideRising.
//
// If a counter never decreases, its reads take effect in ascending order of their results. Say that it starts
// at 0, and reads return 2 and 5. Then we need some additions that total 2, and further additions that total
// 3. A sweep goes through the results from the lowest up, and tracks every set of additions that explains the
// results so far.
//
// An unacknowledged addition can take effect at any later time, or never. With many of those, there are too
// many sets to track, so a sweep takes one of two shortcuts:
//
//   - A beam search keeps only the most promising sets. If it succeeds, the history is legal. A failure
//     proves nothing, unless the search never had to discard a set.
//   - A relaxed sweep forgets which unacknowledged additions it has used, and only keeps their total within
//     bounds. It might use the same add(2) to get from 0 to 2 and from 2 to 4. So success proves nothing, but
//     if even a relaxed sweep fails, the history is illegal.

// A selection is one set of additions that could have produced a read's result.
type selection struct {
	used   uint64 // bit set of the open adds that were used; see openAdd.bit
	spent  string // for each class of unacknowledged additions, how many it has used, as a uint32
	total  uint64 // the sum of those unacknowledged additions
	count  int32  // how many unacknowledged additions were used in all
	parent int32  // index in the previous layer
}

// countSize is the size in bytes of one count in selection.spent.
const countSize = 4

func countAt[T string | []byte](spent T, class int) int {
	b := spent[countSize*class:][:countSize]
	return int(b[0]) | int(b[1])<<8 | int(b[2])<<16 | int(b[3])<<24
}

// A layer holds the candidate explanations for one value that was read from the counter. If a read returned
// 5, its layer might hold two sets of additions: {add(5)} and {add(2), add(3)}. Each set builds on a set in
// the previous layer, which explains the next lower value that was read.
type layer struct {
	cursor
	selections []selection
	open       []openAdd // by descending amount, and then by completion
}

// openAdd is an acknowledged addition that began early enough to be part of a value that was read, but need not
// be part of any lower one. The search tracks whether it has been used, and stores sets of such additions as
// bit masks.
type openAdd struct {
	add
	bit uint64 // its bit in selection.used
}

// relaxedMode is a special value of sweep.width. It selects a search with relaxed rules, in which an
// increment of unknown outcome may be counted more than once. If even those rules allow no order, the history
// is illegal. If they allow one, that proves nothing.
const relaxedMode = 0

// selectionsPerWidth sets the size of the beam. For each read result, a beam search keeps at most
// selectionsPerWidth × sweep.width of the sets of additions that add up to that result.
const selectionsPerWidth = 16

// A beam search keeps only some of the sets of additions that add up to each read's result. If it gets stuck at
// one result, the reason may be that it discarded the right set a few results earlier. So it backs up and
// retries once, keeping more sets. These constants control that retry.
const (
	// retryBacktrack is how far a stuck beam search backs up: by this many distinct read results.
	retryBacktrack = 32
	// retryWidening is the factor by which a failed beam search widens its beam for the retry.
	retryWidening = 16
)

// A cursor separates the additions that the search has taken into account from those that it has yet to look
// at. The search goes through the reads from the lowest result to the highest. Before it handles a result, it
// moves the cursor past every addition that was invoked early enough to contribute to that result.
//
// nextAdd is an index into Sums.adds, and nextUnacked is an index into Sums.unacked. Both lists are sorted by
// invocation.
type cursor struct {
	nextAdd, nextUnacked int
	unackedSum           uint64 // the total of the unacknowledged additions before nextUnacked
}

// A sweep is one attempt to find a legal order for a counter that only rises. It goes through the reads from
// the lowest result to the highest, and chooses additions that raise the counter from each result to the
// next.
type sweep struct {
	*Sums
	readGroups []readGroup
	// unackedByAmount groups the unacknowledged additions into classes of equal amount, largest first. Each
	// class is sorted by invocation.
	unackedByAmount [][]add
	// width says how many alternatives the search keeps. A wider search is slower, but less likely to drop
	// the right choice of additions. See addSelection and trimToBeam for the exact limits, and the constant
	// relaxedMode for a special value.
	width  int
	layers []layer // one per read group; empty in a relaxed sweep
	cursor
	dropped bool // whether the beam has dropped a selection

	// The remaining fields are scratch space for the method nextLayer and its helpers.
	next         []selection
	byUsed       map[uint64][]int32 // by value of selection.used: indices into "next"
	from         selection          // the selection being extended, with its own index as parent
	candidates   []openAdd
	available    []int // by class: how many of its unacknowledged additions have begun
	spent        []byte
	combinations int // how many chooseUnacked has found in its current run
}

// sweepResult is the result of one attempt to find a legal order for a counter that only rises.
type sweepResult struct {
	engine.Answer // GaveUp if it has no answer, and Undecided if it has run out of resources
	order         []int
	lastEnd       int // unless Legal: the last completion among the reads that it tried to reach
}

// sweep makes one attempt to find a legal order for a counter that never decreases. It goes through the reads
// from the lowest result to the highest, and chooses additions that raise the counter from each result to the
// next.
//
// width limits how many alternative choices it keeps along the way. With the special width relaxedMode, it
// can only prove a violation, and never returns an order.
//
// The caller must first rule out obviously impossible reads with checkBounds.
func (s *Sums) sweep(readGroups []readGroup, width int) (r sweepResult) {
	w := &sweep{
		Sums: s, readGroups: readGroups, unackedByAmount: classesOf(s.unacked),
		width: width, byUsed: map[uint64][]int32{},
	}
	w.available, w.spent = make([]int, len(w.unackedByAmount)), make([]byte, countSize*len(w.unackedByAmount))
	first := layer{selections: []selection{{spent: string(w.spent)}}}
	last, held, widenedUntil := first, int64(0), -1
	for i := 0; i < len(readGroups); i++ {
		previous, target := readGroup{sum: s.start, lastBegin: -1}, readGroups[i]
		if i > 0 {
			previous = readGroups[i-1]
		}
		for _, read := range target.reads {
			r.lastEnd = max(r.lastEnd, read.end)
		}
		if i > widenedUntil {
			w.width = width
		}
		var fits bool
		if last, fits = w.nextLayer(last, previous, target); !fits {
			return r
		}
		bytes := int64(cap(w.next)+len(last.open)) * int64(selectionBytes+len(w.spent))
		if s.steps < 0 || engine.Spent(s.ctx, held+bytes, s.bytes) != engine.Undecided {
			return r
		}
		switch {
		case len(last.selections) > 0 && width != relaxedMode:
			w.layers = append(w.layers, last)
			held += int64(len(last.selections)+len(last.open)) * int64(selectionBytes+len(w.spent))
		case len(last.selections) > 0:
		case !w.dropped:
			r.Answer = engine.Illegal
			return r
		case i <= widenedUntil:
			r.Answer = engine.GaveUp
			return r
		default: // The beam probably dropped the right selection recently, so go back and widen it.
			w.width, widenedUntil = retryWidening*width, i
			w.layers = w.layers[:max(0, i-retryBacktrack)]
			i, last = len(w.layers)-1, first
			if i >= 0 {
				last = w.layers[i]
			}
			w.cursor = last.cursor
		}
	}
	if width == relaxedMode {
		return sweepResult{Answer: engine.GaveUp}
	}
	return sweepResult{Answer: engine.Legal, order: w.order()}
}

// selectionBytes is the approximate size of a selection struct, excluding the contents of its string.
const selectionBytes = 48

// classesOf groups adds by their amount, in descending order. It leaves out those that add 0.
func classesOf(adds []add) (classes [][]add) {
	adds = slices.Clone(adds)
	slices.SortStableFunc(adds, func(a, b add) int { return cmp.Compare(b.amount, a.amount) })
	for i, a := range adds {
		switch {
		case a.amount == 0:
		case i > 0 && a.amount == adds[i-1].amount:
			classes[len(classes)-1] = append(classes[len(classes)-1], a)
		default:
			classes = append(classes, []add{a})
		}
	}
	return classes
}

// nextLayer advances the search from one value that was read, previous.sum, to the next higher one,
// target.sum. "last" holds the sets of additions that explain the lower value. nextLayer extends those sets
// with further additions, and returns the sets that explain the higher value.
//
// The result fits is false if more than 64 acknowledged additions have to be tracked at once, because
// selection.used has only 64 bits.
func (s *sweep) nextLayer(last layer, previous, target readGroup) (next layer, fits bool) {
	var kept uint64 // the bits of the adds that stay open
	for _, a := range last.open {
		if a.end > previous.lastBegin {
			next.open, kept = append(next.open, a), kept|a.bit
		}
	}
	for taken := kept; s.nextAdd < len(s.adds) && s.adds[s.nextAdd].begin < target.firstEnd; s.nextAdd++ {
		if a := s.adds[s.nextAdd]; a.amount != 0 {
			bit := ^taken & (taken + 1)
			if bit == 0 {
				return next, false
			}
			next.open, taken = append(next.open, openAdd{a, bit}), taken|bit
		}
	}
	for ; s.nextUnacked < len(s.unacked) && s.unacked[s.nextUnacked].begin < target.firstEnd; s.nextUnacked++ {
		s.unackedSum += s.unacked[s.nextUnacked].amount
	}
	for a := s.nextAdd; a < len(s.adds) && s.adds[a].begin < target.lastBegin; a++ {
		if s.adds[a].end < target.lastBegin && s.adds[a].amount != 0 {
			s.dropped = false // no beam could succeed: this add lies between two reads of the same sum
			return next, true
		}
	}
	slices.SortFunc(next.open, func(a, b openAdd) int {
		return cmp.Or(cmp.Compare(b.amount, a.amount), cmp.Compare(a.end, b.end))
	})
	s.next = s.next[:0]
	clear(s.byUsed)
	for _, cutoff := range s.cutoffs(next.open, target) {
		s.countAvailable(cutoff.time)
		for i, a := range last.selections {
			s.from, s.from.used, s.from.parent = a, a.used&kept, int32(i)
			s.extend(next.open, cutoff, target.sum-previous.sum)
		}
	}
	if s.width != relaxedMode {
		s.trimToBeam()
	}
	next.selections, next.cursor = slices.Clone(s.next), s.cursor
	return next, true
}

// A cutoff is a guess at when the counter reached a given value. It determines which additions make up that
// value: those that completed earlier must be included, and those that begin later cannot be.
type cutoff struct {
	time     int     // additions that begin after this position cannot be included
	deadline int     // additions that complete before this position must be included
	add      openAdd // the acknowledged addition that begins at time, if any; it must be included
}

// cutoffs lists our guesses at when the counter reached the value target.sum. Each guess is a cutoff for the
// additions: those that had completed by then must be part of the value, and those that had not begun cannot
// be.
//
// There is no need to try every position in the history. A guess is left out if a listed one allows all the
// same sets of additions.
func (s *sweep) cutoffs(open []openAdd, target readGroup) []cutoff {
	// First, suppose that the counter reached target.sum early, before target.lastBegin. A read that began at
	// lastBegin still returned no more than target.sum. So the additions that completed before lastBegin are
	// part of the value, no matter when exactly the counter reached it. The latest time is then the best guess,
	// because by then the most additions have begun, and we need no other.
	//
	// That time cannot be after target.firstEnd, when a read had already returned target.sum or more.
	cutoffs := []cutoff{{time: min(target.lastBegin, target.firstEnd)}}
	// Second, suppose that the counter reached target.sum later, between target.lastBegin and target.firstEnd.
	// A later guess is worth trying only if one more addition has begun by then. So make one guess for each
	// addition that is invoked in this range.
	for _, a := range open {
		if a.begin > target.lastBegin {
			cutoffs = append(cutoffs, cutoff{time: a.begin, add: a})
		}
	}
	byBegin := func(a add, time int) int { return cmp.Compare(a.begin, time) }
	i, _ := slices.BinarySearchFunc(s.unacked, target.lastBegin, byBegin)
	for ; i < len(s.unacked) && s.unacked[i].begin < target.firstEnd; i++ {
		cutoffs = append(cutoffs, cutoff{time: s.unacked[i].begin})
	}
	for i := range cutoffs {
		cutoffs[i].deadline = max(cutoffs[i].time, target.lastBegin)
	}
	return cutoffs
}

// countAvailable counts the unacknowledged additions that were invoked at or before the position time. It
// stores one count per amount in s.available.
func (s *sweep) countAvailable(time int) {
	for i, class := range s.unackedByAmount {
		n, _ := slices.BinarySearchFunc(class, time+1, func(a add, time int) int { return cmp.Compare(a.begin, time) })
		s.available[i] = n
	}
	s.steps -= len(s.unackedByAmount)
}

// extend looks for ways to get from one read result to the next, which is higher by gap. s.from holds the
// additions that add up to the lower result. extend finds further additions that total exactly gap, and
// records each combined set in s.next.
//
// c is our guess at when the counter reached the higher result. Additions that had completed by then must be
// included, and those that had not begun cannot be.
func (s *sweep) extend(open []openAdd, c cutoff, gap uint64) {
	used := s.from.used
	if used&c.add.bit != 0 {
		return // an earlier cutoff already offers the same choices
	}
	s.steps -= len(open)
	s.candidates = s.candidates[:0]
	for i := range open {
		a := &open[i]
		if used&a.bit != 0 || a.begin > c.time {
			continue
		}
		// We are assuming that the counter reached its new value at the time given by c. That forces two kinds
		// of addition to be part of the value:
		//
		//   - Those that completed before c.deadline.
		//   - c.add, whose invocation is the reason for trying this time at all. If it is an add(5), then any
		//     add(5) that completes earlier is included too. Among equal additions it is always best to use up
		//     the first to complete, because the others stay available for longer.
		isRequired := a.end < c.deadline || a.amount == c.add.amount && a.end <= c.add.end
		switch {
		case isRequired && a.amount > gap:
			return
		case isRequired:
			used, gap = used|a.bit, gap-a.amount
		case a.amount <= gap:
			s.candidates = append(s.candidates, *a)
		}
	}
	s.chooseAcked(s.candidates, used, gap)
}

// chooseAcked looks for sets of additions that total exactly gap. It goes through the subsets of
// candidates, which are acknowledged additions. For each subset, it calls chooseUnacked to make up the
// remainder with additions of unknown outcome. used is the bit set of the acknowledged additions chosen so
// far.
func (s *sweep) chooseAcked(candidates []openAdd, used, gap uint64) {
	s.steps -= 1 + len(candidates)
	if s.steps < 0 {
		return
	}
	for i := range candidates {
		a := &candidates[i]
		if isFirst := i == 0 || a.amount != candidates[i-1].amount; isFirst && a.amount <= gap {
			s.chooseAcked(candidates[i+1:], used|a.bit, gap-a.amount)
		}
	}
	if s.from.total+gap > s.unackedSum || s.width == relaxedMode && len(s.byUsed[used]) > 0 {
		return
	}
	next := s.from
	next.used, next.total = used, next.total+gap
	s.combinations = 0
	copy(s.spent, next.spent)
	s.chooseUnacked(next, 0, gap)
}

// chooseUnacked uses additions of unknown outcome to make up the rest of a read's result. Say that the read
// returned 10, and the additions chosen so far, "a", total 7. Then gap is 3, and chooseUnacked might extend
// "a" with a timed-out add(3), or with a timed-out add(2) and add(1). It records each such set in s.next.
//
// It tries large amounts first, to save the small ones for later. So that no combination comes up twice, it
// uses only the amounts in s.unackedByAmount[first:].
//
// It returns false if the caller should stop looking, because enough combinations have been found or the steps
// have run out.
func (s *sweep) chooseUnacked(a selection, first int, gap uint64) (more bool) {
	if gap == 0 {
		// The chosen additions now add up to the read's result, so record them. A beam search gives up after
		// s.width such combinations.
		if s.combinations++; s.width != relaxedMode && s.combinations > s.width {
			s.dropped = true
			return false
		}
		s.addSelection(a)
		// A relaxed sweep forgets which additions were chosen, so it needs only one combination.
		return s.width != relaxedMode
	}
	a.count++
	for class := first; class < len(s.unackedByAmount); class++ {
		if s.steps--; s.steps < 0 {
			return false
		}
		amount, n := s.unackedByAmount[class][0].amount, countAt(s.spent, class)
		if amount > gap || n >= s.available[class] {
			continue
		}
		binary.LittleEndian.PutUint32(s.spent[countSize*class:], uint32(n+1))
		more := s.chooseUnacked(a, class, gap-amount)
		binary.LittleEndian.PutUint32(s.spent[countSize*class:], uint32(n))
		if !more {
			return false
		}
	}
	return true
}

// addSelection records a set of additions that adds up to the current read result, by putting it in s.next. A
// beam search limits the number of sets, so "a" may replace a worse set, or be discarded itself.
func (s *sweep) addSelection(a selection) {
	const keepCost = 8 // steps
	sameAcked := s.byUsed[a.used]
	s.steps -= keepCost + len(sameAcked)
	at := int32(len(s.next))
	if s.width != relaxedMode {
		if slices.ContainsFunc(sameAcked, func(i int32) bool { return s.next[i].spent == string(s.spent) }) {
			return
		}
		// Many sets can have the same acknowledged additions, and differ only in those of unknown outcome. Keep
		// at most s.width of them. If there is no room for "a", discard the set that uses the most additions of
		// unknown outcome, because it leaves the fewest for later reads.
		if len(sameAcked) == s.width {
			s.dropped = true
			byCount := func(i, j int32) int { return cmp.Compare(s.next[i].count, s.next[j].count) }
			at = slices.MaxFunc(sameAcked, byCount)
			if s.next[at].count <= a.count {
				return
			}
		}
		if a.spent != string(s.spent) {
			a.spent = string(s.spent)
		}
	}
	if int(at) < len(s.next) {
		s.next[at] = a
		return
	}
	s.next, s.byUsed[a.used] = append(s.next, a), append(sameAcked, at)
}

// trimToBeam keeps the search small. s.next holds alternative sets of additions that all add up to the same
// read result, and trimToBeam discards all but the most promising ones.
//
// Say that a read of 5 could be due to either an acknowledged add(5) or a timed-out add(5). It is better to use
// the acknowledged one, which has to take effect soon anyway. The timed-out one then stays in reserve, and can
// serve any later read. So we keep the sets whose additions of unknown outcome have the smallest total.
func (s *sweep) trimToBeam() {
	size := selectionsPerWidth * s.width
	if len(s.next) <= size {
		return
	}
	s.steps -= len(s.next) * bits.Len(uint(len(s.next)))
	slices.SortFunc(s.next, func(a, b selection) int {
		return cmp.Or(cmp.Compare(a.total, b.total), cmp.Compare(a.count, b.count), cmp.Compare(a.used, b.used))
	})
	s.next, s.dropped = s.next[:size], true
}
