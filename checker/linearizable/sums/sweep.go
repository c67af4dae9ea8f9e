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
// If a counter only rises, its reads take effect in ascending order of their results. Say that it starts at
// 0, and reads return 2, 4 and 5. Then some additions must total 2, others another 2, and yet others 1. A
// sweep goes through the results from the lowest up, and tracks every selection of additions that produces
// the results so far.
//
// An unacknowledged addition can take effect at any later time, or never. With many of those, there are too
// many selections to track, so a sweep takes one of two shortcuts:
//
//   - A beam search keeps only the most promising selections. If it succeeds, the history is legal. If it
//     fails, the right selection may have been dropped, so the history is known to be illegal only if none
//     was.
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

// A layer holds the ways found so far for the counter to reach one value that was read. Each way is a
// selection of additions, and extends a selection in the layer of the next lower value.
type layer struct {
	cursor
	selections []selection
	open       []openAdd // by descending amount, and then by completion
}

// openAdd is an acknowledged addition that overlaps some reads, so they may or may not have seen it. One bit
// of selection.used says whether they did.
type openAdd struct {
	add
	bit uint64 // its bit in selection.used
}

// The constant `relaxed` is passed in place of a beam width, to ask for a different kind of search. That
// search may use an unacknowledged addition more than once. This is too generous, so a failure proves the
// history illegal, but a success proves nothing.
const relaxed = 0

// beamSize scales the beam search. For each value that was read, the search remembers at most
// beamSize*sweep.width ways for the counter to reach that value.
const beamSize = 16

// If a beam search cannot reach some read's result, it may have dropped the right selection of additions
// earlier. It then retries once: it goes back by retryLayers results, and continues from there with a beam
// that is retryWidening times as wide.
const (
	retryLayers   = 32
	retryWidening = 16
)

// A cursor marks a place in Sums.adds and Sums.unacked, which are sorted by invocation. The additions before
// the cursor began early enough to be included in the read result that is being worked on.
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
	classes    [][]add // the unacknowledged additions grouped by amount, largest first; each group sorted by invocation
	// `width` says how many alternatives the search keeps. A wider search is slower, but less likely to drop
	// the right choice of additions. See addSelection and trimToBeam for the exact limits, and the constant
	// `relaxed` for a special value.
	width  int
	layers []layer // one per read group; empty in a relaxed sweep
	cursor
	dropped bool // whether the beam has dropped a selection

	// The remaining fields are scratch space for nextLayer, which gets from one read result to the next.
	next       []selection
	byUsed     map[uint64][]int32 // by value of selection.used: indices into `next`
	from       selection          // the selection being extended, with its own index as parent
	candidates []openAdd
	available  []int // by class: how many of its unacknowledged additions have begun
	spent      []byte
	fills      int // how many ways chooseUnacked has found in its current run
}

// sweepResult is the result of one attempt to find a legal order for a counter that only rises.
type sweepResult struct {
	engine.Answer // Silent if it has no answer, and Undecided if it has run out of resources
	order         []int
	lastEnd       int // unless Legal: the last completion among the reads that it tried to reach
}

// sweep makes one attempt to find a legal order for a counter that only rises. It goes through the reads from
// the lowest result to the highest, and chooses additions that raise the counter from each result to the
// next.
//
// `width` is the width of a beam search, or the constant `relaxed`. readGroups must have passed checkBounds.
func (s *Sums) sweep(readGroups []readGroup, width int) (r sweepResult) {
	w := &sweep{
		Sums: s, readGroups: readGroups, classes: classesOf(s.unacked), width: width, byUsed: map[uint64][]int32{},
	}
	w.available, w.spent = make([]int, len(w.classes)), make([]byte, countSize*len(w.classes))
	first := layer{selections: []selection{{spent: string(w.spent)}}}
	last, held, widenedUntil := first, int64(0), -1
	for i := 0; i < len(readGroups); i++ {
		below, p := readGroup{sum: s.start, lastBegin: -1}, readGroups[i]
		if i > 0 {
			below = readGroups[i-1]
		}
		for _, read := range p.reads {
			r.lastEnd = max(r.lastEnd, read.end)
		}
		if i > widenedUntil {
			w.width = width
		}
		var fits bool
		if last, fits = w.nextLayer(last, below, p); !fits {
			return r
		}
		bytes := int64(cap(w.next)+len(last.open)) * int64(selectionBytes+len(w.spent))
		if s.steps < 0 || engine.Spent(s.ctx, held+bytes, s.bytes) != engine.Undecided {
			return r
		}
		switch {
		case len(last.selections) > 0 && width != relaxed:
			w.layers = append(w.layers, last)
			held += int64(len(last.selections)+len(last.open)) * int64(selectionBytes+len(w.spent))
		case len(last.selections) > 0:
		case !w.dropped:
			r.Answer = engine.Illegal
			return r
		case i <= widenedUntil:
			r.Answer = engine.Silent
			return r
		default: // The beam probably dropped the right selection recently, so go back and widen it.
			w.width, widenedUntil = retryWidening*width, i
			w.layers = w.layers[:max(0, i-retryLayers)]
			i, last = len(w.layers)-1, first
			if i >= 0 {
				last = w.layers[i]
			}
			w.cursor = last.cursor
		}
	}
	if width == relaxed {
		return sweepResult{Answer: engine.Silent}
	}
	return sweepResult{Answer: engine.Legal, order: w.order()}
}

// selectionBytes is the approximate size of a `selection` struct, excluding the contents of its string.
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

// nextLayer finds the ways to raise the counter from one read result, below.sum, to the next higher one,
// p.sum. `last` holds the selections of additions that reach below.sum. nextLayer extends them, and returns
// the selections that reach p.sum.
//
// The result `fits` is false if more than 64 acknowledged additions have to be tracked at once, because
// selection.used has only 64 bits.
func (w *sweep) nextLayer(last layer, below, p readGroup) (next layer, fits bool) {
	var kept uint64 // the bits of the adds that stay open
	for _, a := range last.open {
		if a.end > below.lastBegin {
			next.open, kept = append(next.open, a), kept|a.bit
		}
	}
	for taken := kept; w.nextAdd < len(w.adds) && w.adds[w.nextAdd].begin < p.firstEnd; w.nextAdd++ {
		if a := w.adds[w.nextAdd]; a.amount != 0 {
			bit := ^taken & (taken + 1)
			if bit == 0 {
				return next, false
			}
			next.open, taken = append(next.open, openAdd{a, bit}), taken|bit
		}
	}
	for ; w.nextUnacked < len(w.unacked) && w.unacked[w.nextUnacked].begin < p.firstEnd; w.nextUnacked++ {
		w.unackedSum += w.unacked[w.nextUnacked].amount
	}
	for a := w.nextAdd; a < len(w.adds) && w.adds[a].begin < p.lastBegin; a++ {
		if w.adds[a].end < p.lastBegin && w.adds[a].amount != 0 {
			w.dropped = false // no beam could succeed: this add lies between two reads of the same sum
			return next, true
		}
	}
	slices.SortFunc(next.open, func(a, b openAdd) int {
		return cmp.Or(cmp.Compare(b.amount, a.amount), cmp.Compare(a.end, b.end))
	})
	w.next = w.next[:0]
	clear(w.byUsed)
	for _, cutoff := range w.cutoffs(next.open, p) {
		w.countAvailable(cutoff.time)
		for i, a := range last.selections {
			w.from, w.from.used, w.from.parent = a, a.used&kept, int32(i)
			w.extend(next.open, cutoff, p.sum-below.sum)
		}
	}
	if w.width != relaxed {
		w.trimToBeam()
	}
	next.selections, next.cursor = slices.Clone(w.next), w.cursor
	return next, true
}

// A cutoff is a guess at when the counter reached a given value. It determines which additions make up that
// value: those that completed earlier must be included, and those that begin later cannot be.
type cutoff struct {
	time     int     // additions that begin after this position cannot be included
	deadline int     // additions that complete before this position must be included
	add      openAdd // the acknowledged addition that begins at `time`, if any; it must be included
}

// cutoffs returns the guesses worth trying for when the counter reached p.sum.
func (w *sweep) cutoffs(open []openAdd, p readGroup) []cutoff {
	// Up to p.lastBegin, a later guess costs nothing, because the additions that complete by then must be
	// included anyway. But the counter must have reached the sum by p.firstEnd.
	cutoffs := []cutoff{{time: min(p.lastBegin, p.firstEnd)}}
	// An even later guess helps only if it lets another addition contribute. So add one guess for each
	// addition that begins in the remaining time.
	for _, a := range open {
		if a.begin > p.lastBegin {
			cutoffs = append(cutoffs, cutoff{time: a.begin, add: a})
		}
	}
	byBegin := func(a add, time int) int { return cmp.Compare(a.begin, time) }
	i, _ := slices.BinarySearchFunc(w.unacked, p.lastBegin, byBegin)
	for ; i < len(w.unacked) && w.unacked[i].begin < p.firstEnd; i++ {
		cutoffs = append(cutoffs, cutoff{time: w.unacked[i].begin})
	}
	for i := range cutoffs {
		cutoffs[i].deadline = max(cutoffs[i].time, p.lastBegin)
	}
	return cutoffs
}

// countAvailable counts the unacknowledged additions that were invoked at or before the position `time`. It
// stores one count per amount in w.available.
func (w *sweep) countAvailable(time int) {
	for i, class := range w.classes {
		n, _ := slices.BinarySearchFunc(class, time+1, func(a add, time int) int { return cmp.Compare(a.begin, time) })
		w.available[i] = n
	}
	w.steps -= len(w.classes)
}

// extend tries every way to raise the counter by exactly `gap`. It starts from the selection w.from, and uses
// further additions that were invoked no later than the position c.time.
func (w *sweep) extend(open []openAdd, c cutoff, gap uint64) {
	used := w.from.used
	if used&c.add.bit != 0 {
		return // an earlier cutoff already offers the same choices
	}
	w.steps -= len(open)
	w.candidates = w.candidates[:0]
	for i := range open {
		a := &open[i]
		if used&a.bit != 0 || a.begin > c.time {
			continue
		}
		// Of two additions with the same amount, the one that completes first is used first, because the
		// other can be saved for longer. So using c.add also means using the equal additions that complete
		// before it.
		isRequired := a.end < c.deadline || a.amount == c.add.amount && a.end <= c.add.end
		switch {
		case isRequired && a.amount > gap:
			return
		case isRequired:
			used, gap = used|a.bit, gap-a.amount
		case a.amount <= gap:
			w.candidates = append(w.candidates, *a)
		}
	}
	w.chooseAcked(w.candidates, used, gap)
}

// chooseAcked tries the ways to raise the counter by exactly `gap`. It goes through the subsets of
// `candidates`, which are acknowledged additions, and calls chooseUnacked to make up the remainder with
// unacknowledged ones. `used` is the bit set of the acknowledged additions chosen so far.
func (w *sweep) chooseAcked(candidates []openAdd, used, gap uint64) {
	w.steps -= 1 + len(candidates)
	if w.steps < 0 {
		return
	}
	for i := range candidates {
		a := &candidates[i]
		if isFirst := i == 0 || a.amount != candidates[i-1].amount; isFirst && a.amount <= gap {
			w.chooseAcked(candidates[i+1:], used|a.bit, gap-a.amount)
		}
	}
	if w.from.total+gap > w.unackedSum || w.width == relaxed && len(w.byUsed[used]) > 0 {
		return
	}
	next := w.from
	next.used, next.total = used, next.total+gap
	w.fills = 0
	copy(w.spent, next.spent)
	w.chooseUnacked(next, 0, gap)
}

// chooseUnacked tries the ways to raise the counter by exactly `gap` with unacknowledged additions, and
// records each way as an extension of `a`. It uses only the amounts in w.classes[first:]. It tries large
// amounts first, to save the small ones for later.
//
// It returns false once it has found enough ways, or if the budget runs out.
func (w *sweep) chooseUnacked(a selection, first int, gap uint64) (more bool) {
	if gap == 0 {
		// A beam search wants up to w.width ways. A relaxed sweep only needs to know that there is one.
		if w.fills++; w.width != relaxed && w.fills > w.width {
			w.dropped = true
			return false
		}
		w.addSelection(a)
		return w.width != relaxed
	}
	a.count++
	for class := first; class < len(w.classes); class++ {
		if w.steps--; w.steps < 0 {
			return false
		}
		amount, n := w.classes[class][0].amount, countAt(w.spent, class)
		if amount > gap || n >= w.available[class] {
			continue
		}
		binary.LittleEndian.PutUint32(w.spent[countSize*class:], uint32(n+1))
		more := w.chooseUnacked(a, class, gap-amount)
		binary.LittleEndian.PutUint32(w.spent[countSize*class:], uint32(n))
		if !more {
			return false
		}
	}
	return true
}

// addSelection records `a` in w.next, as one way to reach the read result that is being worked on. A beam
// search may drop `a`, or another selection, to stay within its width.
func (w *sweep) addSelection(a selection) {
	const keepCost = 8 // steps
	rivals := w.byUsed[a.used]
	w.steps -= keepCost + len(rivals)
	at := int32(len(w.next))
	if w.width != relaxed {
		if slices.ContainsFunc(rivals, func(i int32) bool { return w.next[i].spent == string(w.spent) }) {
			return
		}
		// The rivals use the same acknowledged additions as `a`, and differ only in the unacknowledged ones.
		// Keep at most w.width of them, preferring those that use the fewest.
		if len(rivals) == w.width {
			w.dropped = true
			at = slices.MaxFunc(rivals, func(i, j int32) int { return cmp.Compare(w.next[i].count, w.next[j].count) })
			if w.next[at].count <= a.count {
				return
			}
		}
		if a.spent != string(w.spent) {
			a.spent = string(w.spent)
		}
	}
	if int(at) < len(w.next) {
		w.next[at] = a
		return
	}
	w.next, w.byUsed[a.used] = append(w.next, a), append(rivals, at)
}

// trimToBeam keeps the search small, by discarding all but the beamSize*w.width most promising selections of
// additions in w.next.
//
// The most promising selections are those whose unacknowledged additions have the smallest total. Such
// additions are worth saving, because they can take effect at any later time. An acknowledged addition has to
// take effect before it completes.
func (w *sweep) trimToBeam() {
	size := beamSize * w.width
	if len(w.next) <= size {
		return
	}
	w.steps -= len(w.next) * bits.Len(uint(len(w.next)))
	slices.SortFunc(w.next, func(a, b selection) int {
		return cmp.Or(cmp.Compare(a.total, b.total), cmp.Compare(a.count, b.count), cmp.Compare(a.used, b.used))
	})
	w.next, w.dropped = w.next[:size], true
}

// order returns a legal order of the operations, after a successful search.
func (w *sweep) order() []int {
	// Take any selection that reaches the highest result, and follow its parents back to the lowest.
	path := make([]selection, len(w.layers))
	for i, at := len(w.layers)-1, int32(0); i >= 0; i-- {
		path[i] = w.layers[i].selections[at]
		at = path[i].parent
	}
	// Let each operation take effect as early as possible. That is at its invocation, unless it has to wait.
	// The additions that raise the counter from 2 to 4, for example, wait for the reads of 2, and the reads
	// of 4 wait for those additions.
	type placed struct{ op, time int }
	var all []placed
	isPlaced := map[int32]bool{}
	floor, latest := -1, -1
	place := func(op int32, begin int) {
		if !isPlaced[op] {
			isPlaced[op], all, latest = true, append(all, placed{int(op), max(floor, begin)}), max(latest, begin)
		}
	}
	spent := make([]int, len(w.classes))
	for i, a := range path {
		for _, open := range w.layers[i].open {
			if a.used&open.bit != 0 {
				place(open.op, open.begin)
			}
		}
		for class, adds := range w.classes {
			for ; spent[class] < countAt(a.spent, class); spent[class]++ {
				place(adds[spent[class]].op, adds[spent[class]].begin)
			}
		}
		floor = latest
		for _, r := range w.readGroups[i].reads {
			place(r.op, r.begin)
		}
		floor = latest
	}
	for _, a := range w.adds {
		if a.amount == 0 {
			all = append(all, placed{int(a.op), a.begin})
		} else {
			place(a.op, a.begin)
		}
	}
	slices.SortStableFunc(all, func(a, b placed) int { return cmp.Compare(a.time, b.time) })
	order := make([]int, len(all))
	for i, p := range all {
		order[i] = p.op
	}
	return order
}
