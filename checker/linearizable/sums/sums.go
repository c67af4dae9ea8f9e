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

// Sums looks for an order of operations that only add and read.
type Sums struct {
	adds    []add // of known outcome, by begin
	crashed []add // of unknown outcome, by begin
	reads   []read
	// firstEnd is the earliest end among the reads from an index on. firstAdded is the same for the adds.
	firstEnd, firstAdded []int
	start                uint64
	known                bool // whether it begins with start
	rises                bool // nothing is subtracted
	steps                int  // left
	ctx                  context.Context
	bytes                int64 // that it may hold
	listed               []crashedSum
}

// add is an addition.
type add struct {
	op         int32 // position in the history
	begin, end int
	amount     uint64
}

// read is a read of the sum.
type read struct {
	op         int32
	begin, end int
	sum        uint64
}

// New prepares ops, which are sorted by Invoke and have no failed operations or reads of unknown
// outcome. It gives up when ctx ends, or if it would need more than the given number of bytes.
func New(ctx context.Context, ops []history.Op, sums model.Sums, bytes int64) *Sums {
	s := &Sums{ctx: ctx, bytes: bytes, start: sums.Start, known: sums.Known, rises: sums.Plain}
	for i := range ops {
		op := &ops[i]
		s.rises = s.rises && (sums.Terms[i].Reads || int64(sums.Terms[i].Sum) >= 0)
		switch t := sums.Terms[i]; {
		case t.Reads:
			s.reads = append(s.reads, read{int32(i), op.Invoke, op.Complete, t.Sum})
		case op.Outcome == history.OK:
			s.adds = append(s.adds, add{int32(i), op.Invoke, op.Complete, t.Sum})
		default:
			s.crashed = append(s.crashed, add{int32(i), op.Invoke, history.Never, t.Sum})
		}
	}
	s.index()
	return s
}

func (s *Sums) index() {
	s.firstEnd = firstEnds(len(s.reads), func(i int) int { return s.reads[i].end })
	s.firstAdded = firstEnds(len(s.adds), func(i int) int { return s.adds[i].end })
}

// firstEnds returns the first of the ends from each index on.
func firstEnds(n int, end func(i int) int) []int {
	first := make([]int, n+1)
	first[n] = history.Never
	for i := n - 1; i >= 0; i-- {
		first[i] = min(first[i+1], end(i))
	}
	return first
}

// node is a moment at which a read takes effect: what has been added by then, and what was read.
type node struct {
	sum uint64
	// The adds before an index have taken effect, but for those that are open; so the reads.
	added, done int32
	open, late  []int32 // ascending
	used        []int32 // crashed adds that have taken effect, ascending
	owed        int
	time        int // where the last of all that took effect began
	from        *node
	took        []int32 // positions of the operations that took effect since, in their order
}

// size is how many adds have taken effect.
func (n *node) size() int { return int(n.added) - len(n.open) + len(n.used) }

// outcome is what a search came to.
type outcome struct {
	last      *node // after all reads; nil if there is none
	truncated bool  // whether something was left out
	until     int   // a position before which nothing is wrong: the end of a read, or history.Never
}

// bounds say what a search leaves out.
type bounds struct {
	ways    int // the most ways that it tries to come from a moment to a read
	least   int // as many crashed adds may take effect at once; more only where nothing else helps
	crashes int // the most crashed adds that take effect at once
}

// nodeBytes is about what a moment takes, with what is remembered of it.
const nodeBytes = 1 << 10

// search goes from moment to moment, and always on from the one after most reads.
func (s *Sums) search(from []*node, with bounds) (found outcome) {
	queue, seen := &nodes{}, map[string][][]int{}
	put := func(n *node) {
		s.observe(n)
		n.owed = s.owed(n)
		key, ends := s.key(n)
		if !slices.ContainsFunc(seen[key], func(other []int) bool { return noneSooner(other, ends) }) {
			seen[key] = append(seen[key], ends)
			heap.Push(queue, n)
		}
	}
	for _, n := range from {
		put(n)
	}
	for popped := 1; queue.Len() > 0; popped++ {
		n := heap.Pop(queue).(*node)
		if found.until = max(found.until, s.deadline(n)); n.read() == len(s.reads) {
			found.last = n
			return found
		}
		if s.steps <= 0 || popped%engine.Between == 0 && engine.Spent(s.ctx, int64(len(seen))*nodeBytes, s.bytes) != engine.Undecided {
			found.truncated = true
			return found
		}
		if complete := s.successors(n, with, put); !complete {
			found.truncated = true
		}
	}
	return found
}

// read returns how many reads have taken effect.
func (n *node) read() int { return int(n.done) - len(n.late) }

// key returns the same for moments that differ at most in which of some adds that are alike are still
// open, and when these end. The later they end, the better: whatever can follow otherwise can follow
// then.
func (s *Sums) key(n *node) (key string, ends []int) {
	open := slices.Clone(n.open)
	slices.SortFunc(open, func(a, b int32) int {
		return cmp.Or(cmp.Compare(s.adds[a].amount, s.adds[b].amount), cmp.Compare(s.adds[a].end, s.adds[b].end))
	})
	text := make([]byte, 0, 8*(4+len(open)+len(n.late)+len(n.used)))
	put := func(x uint64) { text = binary.LittleEndian.AppendUint64(text, x) }
	put(n.sum)
	put(uint64(n.added)<<32 | uint64(n.done))
	put(uint64(len(n.late))<<32 | uint64(len(n.used)))
	for _, r := range slices.Concat(n.late, n.used) {
		put(uint64(r))
	}
	ends = make([]int, len(open))
	for i, a := range open {
		put(s.adds[a].amount)
		ends[i] = s.adds[a].end
	}
	return string(text), ends
}

// noneSooner reports whether none of some ends comes before its counterpart.
func noneSooner(some, others []int) bool {
	for i := range some {
		if some[i] < others[i] {
			return false
		}
	}
	return true
}

// nodes is a heap.
type nodes []*node

func (h nodes) Len() int { return len(h) }
func (h nodes) Less(i, j int) bool {
	a, b := h[i], h[j]
	return cmp.Or(cmp.Compare(b.read(), a.read()), cmp.Compare(a.size(), b.size()), cmp.Compare(len(a.used), len(b.used)), cmp.Compare(b.owed, a.owed)) < 0
}
func (h nodes) Swap(i, j int) { h[i], h[j] = h[j], h[i] }
func (h *nodes) Push(x any)   { *h = append(*h, x.(*node)) }
func (h *nodes) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}

// observe lets all reads take effect that can, which does no harm.
func (s *Sums) observe(n *node) {
	for again := true; again; {
		again = false
		n.late = slices.DeleteFunc(n.late, func(r int32) bool {
			if s.reads[r].sum != n.sum {
				return false
			}
			n.took = append(n.took, s.reads[r].op)
			return true
		})
		limit := min(s.deadline(n), s.owed(n))
		for r := n.done; int(r) < len(s.reads) && s.reads[r].begin < limit; r++ {
			if s.reads[r].sum != n.sum {
				continue
			}
			n.took = append(n.took, s.reads[r].op)
			for skipped := n.done; skipped < r; skipped++ {
				n.late = append(n.late, skipped)
			}
			n.done, n.time, again = r+1, max(n.time, s.reads[r].begin), true
			break
		}
	}
}

// deadline returns the first end of the reads that have not taken effect: nothing that begins later
// takes effect before that.
func (s *Sums) deadline(n *node) int {
	first := s.firstEnd[n.done]
	for _, r := range n.late {
		first = min(first, s.reads[r].end)
	}
	return first
}

// owed returns the first end of the adds that have not taken effect.
func (s *Sums) owed(n *node) int {
	first := s.firstAdded[n.added]
	for _, a := range n.open {
		first = min(first, s.adds[a].end)
	}
	return first
}
