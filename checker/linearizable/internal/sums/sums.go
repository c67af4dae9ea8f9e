package sums

import (
	"cmp"
	"container/heap"
	"context"
	"encoding/binary"
	"slices"

	"senkei/checker/linearizable/engine"
	"senkei/checker/model"
	"senkei/history"
)

// This file holds the main search, which steps from one read to the next. Throughout this package:
//
//   - An "add" is an operation that adds an amount to the sum.
//   - An unacknowledged ("unacked") add has an unknown outcome, so it may or may not take effect.
//   - The fields "begin" and "end" are the positions of an operation's invocation and completion.
//
// Only a complete search proves a violation. If a limit makes a search skip any possibility, the search must
// report that it was truncated.

// Sums searches for a legal order of a history whose only operations are additions and reads.
type Sums struct {
	adds    []add // of known outcome, sorted by begin
	unacked []add // of unknown outcome, sorted by begin
	reads   []read
	// firstReadEnd[i] is the position of the earliest completion among reads[i:]. Likewise, firstAddEnd[i] is the
	// position of the earliest completion among adds[i:].
	firstReadEnd, firstAddEnd []int
	start                     uint64
	startKnown                bool // whether start is known to be the initial sum
	monotonic                 bool // whether the sum only rises
	steps                     int  // remaining budget
	ctx                       context.Context
	bytes                     int64 // memory limit
	unackedTable              []unackedSum
}

// An add is an operation that adds an amount to the sum.
type add struct {
	op         int32 // index in the operations given to New
	begin, end int
	amount     uint64
}

// A read is an operation that returns the current sum.
type read struct {
	op         int32
	begin, end int
	sum        uint64
}

// New prepares a check of ops. The operations must be sorted by Invoke, and must include neither failed operations nor
// reads of unknown outcome. The check gives up when ctx ends, or if it would need more than the given number of bytes.
func New(ctx context.Context, ops []history.Op, sums model.Sums, bytes int64) *Sums {
	s := &Sums{ctx: ctx, bytes: bytes, start: sums.Start, startKnown: sums.Known, monotonic: sums.Plain}
	for i := range ops {
		op := &ops[i]
		t := sums.Terms[i]
		if !t.Reads && int64(t.Sum) < 0 {
			s.monotonic = false
		}
		switch {
		case t.Reads:
			s.reads = append(s.reads, read{int32(i), op.Invoke, op.Complete, t.Sum})
		case op.Outcome == history.OK:
			s.adds = append(s.adds, add{int32(i), op.Invoke, op.Complete, t.Sum})
		default:
			s.unacked = append(s.unacked, add{int32(i), op.Invoke, history.Never, t.Sum})
		}
	}
	s.index()
	return s
}

func (s *Sums) index() {
	s.firstReadEnd = suffixMinima(len(s.reads), func(i int) int { return s.reads[i].end })
	s.firstAddEnd = suffixMinima(len(s.adds), func(i int) int { return s.adds[i].end })
}

// suffixMinima returns a slice whose element i is the minimum of end(i), ..., end(n-1). Element n is history.Never.
func suffixMinima(n int, end func(i int) int) []int {
	first := make([]int, n+1)
	first[n] = history.Never
	for i := n - 1; i >= 0; i-- {
		first[i] = min(first[i+1], end(i))
	}
	return first
}

// A searchState records which additions and reads have taken effect so far, on one path of the search.
type searchState struct {
	sum uint64
	// nextAdd is an index into Sums.adds, just past the last addition that has taken effect. nextRead is the
	// same for Sums.reads.
	nextAdd, nextRead int32
	// skippedAdds lists the additions below the index nextAdd that have yet to take effect, in ascending
	// order.
	skippedAdds []int32
	// skippedReads lists the reads below the index nextRead that have yet to take effect, in ascending order.
	skippedReads       []int32
	usedUnacked        []int32 // unacknowledged additions that have taken effect, ascending
	firstPendingAddEnd int     // the earliest completion among the adds that have not taken effect
	time               int     // the latest invocation among the applied operations
	parent             *searchState
	applied            []int32 // indices of the operations applied since parent, in order
}

// addsApplied returns how many adds have taken effect.
func (s *searchState) addsApplied() int {
	return int(s.nextAdd) - len(s.skippedAdds) + len(s.usedUnacked)
}

// outcome is the result of a search.
type outcome struct {
	last      *searchState // the search state in which all reads have taken effect, or nil
	truncated bool         // whether a bound or budget cut the search short
	until     int          // the history is legal before this position: a read's completion, or history.Never
}

// The type bounds limits how many successors a search generates for each search state.
type bounds struct {
	maxSubsets     int // the most subsets tried from a search state to a read
	initialUnacked int // the initial limit on unacknowledged additions per step; raised only if no subset is found
	maxUnacked     int // the ceiling for that limit: once it is reached, the limit is not raised again
}

// stateBytes is the approximate memory of a searchState, including its entry in the visited set.
const stateBytes = 1 << 10

// search looks for a legal order, starting from the given search states. It is a best-first search, which
// always continues from the state in which the most reads have taken effect.
func (s *Sums) search(from []*searchState, limits bounds) (found outcome) {
	queue, seen := &stateHeap{}, map[string][][]int{}
	put := func(n *searchState) {
		s.applyReads(n)
		n.firstPendingAddEnd = s.firstPendingAddEnd(n)
		key, ends := s.visitedKey(n)
		if !slices.ContainsFunc(seen[key], func(other []int) bool { return noneEarlier(other, ends) }) {
			seen[key] = append(seen[key], ends)
			heap.Push(queue, n)
		}
	}
	for _, n := range from {
		put(n)
	}
	for popped := 1; queue.Len() > 0; popped++ {
		n := heap.Pop(queue).(*searchState)
		found.until = max(found.until, s.firstPendingReadEnd(n))
		if n.readsApplied() == len(s.reads) {
			found.last = n
			return found
		}
		overBudget := func() bool {
			return engine.Spent(s.ctx, int64(len(seen))*stateBytes, s.bytes) != engine.Undecided
		}
		pollsBudget := popped%engine.Between == 0
		if s.steps <= 0 || s.ctx.Err() != nil || (pollsBudget && overBudget()) {
			found.truncated = true
			return found
		}
		if complete := s.successors(n, limits, put); !complete {
			found.truncated = true
		}
	}
	return found
}

// readsApplied returns how many reads have taken effect.
func (s *searchState) readsApplied() int { return int(s.nextRead) - len(s.skippedReads) }

// visitedKey summarizes the search state n, so that the search can skip states that are no better than one it
// has visited.
//
// Say that two add(5)s are running, and have to take effect by positions 10 and 20. Two states that have each
// applied one of them can get the same key, because both have an add(5) left. But the state that has until
// position 20 is the better one.
//
// To let the caller tell which is better, ends holds these deadlines. It has the completion position of each
// addition in n.skippedAdds, sorted by amount and then by position.
func (s *Sums) visitedKey(n *searchState) (key string, ends []int) {
	open := slices.Clone(n.skippedAdds)
	slices.SortFunc(open, func(a, b int32) int {
		return cmp.Or(cmp.Compare(s.adds[a].amount, s.adds[b].amount), cmp.Compare(s.adds[a].end, s.adds[b].end))
	})
	text := make([]byte, 0, 8*(4+len(open)+len(n.skippedReads)+len(n.usedUnacked)))
	put := func(x uint64) { text = binary.LittleEndian.AppendUint64(text, x) }
	put(n.sum)
	put(uint64(n.nextAdd)<<32 | uint64(n.nextRead))
	put(uint64(len(n.skippedReads))<<32 | uint64(len(n.usedUnacked)))
	for _, r := range slices.Concat(n.skippedReads, n.usedUnacked) {
		put(uint64(r))
	}
	ends = make([]int, len(open))
	for i, a := range open {
		put(s.adds[a].amount)
		ends[i] = s.adds[a].end
	}
	return string(text), ends
}

// noneEarlier reports whether some[i] >= others[i] for every i.
func noneEarlier(some, others []int) bool {
	for i := range some {
		if some[i] < others[i] {
			return false
		}
	}
	return true
}

// stateHeap is the search's priority queue. It implements heap.Interface.
type stateHeap []*searchState

func (h stateHeap) Len() int { return len(h) }
func (h stateHeap) Less(i, j int) bool {
	a, b := h[i], h[j]
	return cmp.Or(
		cmp.Compare(b.readsApplied(), a.readsApplied()),
		cmp.Compare(a.addsApplied(), b.addsApplied()),
		cmp.Compare(len(a.usedUnacked), len(b.usedUnacked)),
		cmp.Compare(b.firstPendingAddEnd, a.firstPendingAddEnd),
	) < 0
}
func (h stateHeap) Swap(i, j int) { h[i], h[j] = h[j], h[i] }
func (h *stateHeap) Push(x any)   { *h = append(*h, x.(*searchState)) }
func (h *stateHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}

// applyReads applies the pending reads that returned the current sum, n.sum, as far as real-time order
// allows. There is no reason to postpone such a read: it does not change the sum, so it cannot make another
// operation illegal.
func (s *Sums) applyReads(n *searchState) {
	for again := true; again; {
		again = false
		n.skippedReads = slices.DeleteFunc(n.skippedReads, func(r int32) bool {
			if s.reads[r].sum != n.sum {
				return false
			}
			n.applied = append(n.applied, s.reads[r].op)
			return true
		})
		limit := min(s.firstPendingReadEnd(n), s.firstPendingAddEnd(n))
		for r := n.nextRead; int(r) < len(s.reads) && s.reads[r].begin < limit; r++ {
			if s.reads[r].sum != n.sum {
				continue
			}
			n.applied = append(n.applied, s.reads[r].op)
			for skipped := n.nextRead; skipped < r; skipped++ {
				n.skippedReads = append(n.skippedReads, skipped)
			}
			n.nextRead, n.time, again = r+1, max(n.time, s.reads[r].begin), true
			break
		}
	}
}

// firstPendingReadEnd looks at the reads that have yet to take effect in the search state n, and returns the
// position at which the first of them completes. An operation that begins after that position cannot take
// effect until that read has.
func (s *Sums) firstPendingReadEnd(n *searchState) int {
	first := s.firstReadEnd[n.nextRead]
	for _, r := range n.skippedReads {
		first = min(first, s.reads[r].end)
	}
	return first
}

// firstPendingAddEnd returns the earliest completion among the acknowledged additions that have yet to take
// effect in the search state n. A read that begins after this position has to wait for that addition.
func (s *Sums) firstPendingAddEnd(n *searchState) int {
	first := s.firstAddEnd[n.nextAdd]
	for _, a := range n.skippedAdds {
		first = min(first, s.adds[a].end)
	}
	return first
}
