package kv

import (
	"cmp"
	"math"
	"slices"

	"senkei/checker/model"
	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// This file orders the operations of a register with unique values and deletes, without a search. Package zones cannot,
// because a read of an absent key does not identify its delete.
//
// The operations on one value, and on the values that compare-and-sets derive from it, form a block that nothing can
// interrupt. A sweep places each block as late as possible. If the key must be absent, it spends the delete that ends
// first. Its order is verified, so a mistake of the sweep only costs a search.

type blockKind uint8

const (
	writeBlock  blockKind = iota // begins with a write
	createBlock                  // begins with a compare-and-set that expects Absent
	deleteBlock                  // one delete
	absentBlock                  // one operation that found the key absent
	blockKinds
)

type block struct {
	kind       blockKind
	ops        []int // positions, in order
	start, end int   // the latest invocation and the earliest completion
	placed     bool
}

func compareBlockEnds(a, b *block) int { return cmp.Compare(a.end, b.end) }

// decideWithDeletes is [Decide] for a history with deletes and without appends.
func decideWithDeletes(ops []history.Op, step StepFunc) (model.Decision, bool) {
	order, interrupted := orderWithDeletes(ops)
	if interrupted {
		return model.Decision{Why: "a value was found after it had been overwritten or deleted"}, storesUniqueValues(ops)
	}
	legal := isLinearization(ops, order, step)
	return model.Decision{Legal: legal}, legal
}

// storesUniqueValues reports whether no value is stored twice, and only deletes store Absent.
func storesUniqueValues(ops []history.Op) bool {
	stored := map[history.Value]bool{history.Absent: true}
	for _, op := range ops {
		if v, stores := inspect.StoredValue(op); stores && op.In.F != history.Delete {
			if stored[v] {
				return false
			}
			stored[v] = true
		}
	}
	return true
}

// orderWithDeletes proposes a linearization of ops. It gives up if two blocks must each precede the other.
func orderWithDeletes(ops []history.Op) (order []int, interrupted bool) {
	byEnd := blocksOf(ops)
	// A block whose end precedes its start spans the time between, like a forward zone. Any other block that ends in
	// that time must be placed before it. The others can take effect at a single point.
	slices.SortFunc(byEnd, func(a, b *block) int { return cmp.Compare(max(a.start, a.end), max(b.start, b.end)) })
	spans := slices.DeleteFunc(slices.Clone(byEnd), func(b *block) bool { return b.start < b.end })
	points := slices.DeleteFunc(slices.Clone(byEnd), func(b *block) bool { return b.start > b.end })
	slices.SortFunc(points, func(a, b *block) int { return cmp.Compare(a.start, b.start) })
	s := blockSweep{isAbsent: true}
	for _, b := range byEnd {
		now := b.end
		if len(spans) > 0 {
			now = min(now, spans[0].end)
			if b == spans[0] {
				spans = spans[1:]
			} else if spans[0].end < b.start && b.end < spans[0].start {
				return nil, true
			}
		}
		for ; len(points) > 0 && points[0].start < now; points = points[1:] {
			ready := &s.ready[points[0].kind]
			at, _ := slices.BinarySearchFunc(*ready, points[0], compareBlockEnds)
			*ready = slices.Insert(*ready, at, points[0])
		}
		if !b.placed && b.end != history.Never {
			s.placeDue(b)
		}
	}
	return s.order, false
}

// blocksOf groups ops into blocks. It leaves out the writes of unknown outcome that nobody observed.
func blocksOf(ops []history.Op) (all []*block) {
	readers, writers := map[history.Value][]int{}, map[history.Value]int{}
	for i := range ops {
		if v, stores := inspect.StoredValue(ops[i]); stores {
			writers[v] = i
		} else if inspect.IsAcked(ops[i]) {
			readers[ops[i].Out.Value] = append(readers[ops[i].Out.Value], i)
		}
	}
	needed, successors := make([]bool, len(ops)), map[history.Value]int{}
	for i := range ops {
		v, stores := inspect.StoredValue(ops[i])
		isNeeded := stores && (inspect.IsAcked(ops[i]) || v == history.Absent || len(readers[v]) > 0)
		for at := i; isNeeded && !needed[at]; {
			needed[at] = true
			if expect := ops[at].In.Expect; expect != history.Absent {
				successors[expect] = at
				at, isNeeded = writers[expect]
			}
		}
	}
	for _, i := range readers[history.Absent] {
		all = append(all, &block{kind: absentBlock, ops: []int{i}})
	}
	for i := range ops {
		in := ops[i].In
		if !needed[i] || in.Expect != history.Absent {
			continue
		}
		if in.Value == history.Absent {
			all = append(all, &block{kind: deleteBlock, ops: []int{i}})
			continue
		}
		b := &block{kind: writeBlock}
		if in.F == history.CAS {
			b.kind = createBlock
		}
		for at, goesOn := i, true; goesOn; {
			v := ops[at].In.Value
			b.ops = append(append(b.ops, at), readers[v]...)
			at, goesOn = successors[v]
			delete(readers, v) // values may repeat after all
			delete(successors, v)
		}
		all = append(all, b)
	}
	for _, b := range all {
		b.start, b.end = ops[b.ops[0]].Invoke, history.Never
		for _, i := range b.ops {
			b.start, b.end = max(b.start, ops[i].Invoke), min(b.end, ops[i].Complete)
		}
	}
	return all
}

// blockSweep builds an order of blocks.
type blockSweep struct {
	order    []int
	isAbsent bool
	ready    [blockKinds][]*block // those whose operations have all begun, by end; some may be placed already
}

// placeDue places a block that cannot wait any longer, after the blocks that it needs or can hide.
func (s *blockSweep) placeDue(b *block) {
	needsAbsent := b.kind == createBlock || b.kind == absentBlock
	if !needsAbsent || !s.isAbsent {
		if s.isAbsent {
			s.placeReady(absentBlock, len(s.ready[absentBlock]))
			s.placeReady(createBlock, 1)
		}
		s.placeReady(writeBlock, len(s.ready[writeBlock]))
		if needsAbsent {
			s.placeReady(deleteBlock, 1)
		}
	}
	if needsAbsent {
		s.placeReady(absentBlock, len(s.ready[absentBlock]))
	}
	s.place(b)
}

// placeReady places up to n ready blocks of one kind.
func (s *blockSweep) placeReady(kind blockKind, n int) {
	for ; n > 0 && len(s.ready[kind]) > 0; s.ready[kind] = s.ready[kind][1:] {
		if b := s.ready[kind][0]; !b.placed {
			s.place(b)
			n--
		}
	}
}

func (s *blockSweep) place(b *block) {
	if !b.placed {
		b.placed, s.isAbsent = true, b.kind == deleteBlock || b.kind == absentBlock
		s.order = append(s.order, b.ops...)
	}
}

// isLinearization reports whether order holds each acknowledged operation once, is legal, and respects real time.
func isLinearization(ops []history.Op, order []int, step StepFunc) bool {
	state, begun, used := history.Absent, math.MinInt, make([]bool, len(ops))
	for _, i := range order {
		next, legal := step(state, ops[i])
		if !legal || used[i] || ops[i].Complete < begun {
			return false
		}
		state, begun, used[i] = next, max(begun, ops[i].Invoke), true
	}
	for i := range ops {
		if inspect.IsAcked(ops[i]) && !used[i] {
			return false
		}
	}
	return true
}
