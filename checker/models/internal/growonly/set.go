package growonly

import (
	"cmp"
	"slices"

	"senkei/checker/model"
	"senkei/checker/models/internal/decision"
	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// DecideSet checks any set history without a search. It takes O(n log n) time, plus time linear in the size of
// the reads' results.
//
// A set only grows. So the reads must go in order of size, and each result must contain the previous one. An
// element enters between the last read that lacks it and the first read that has it.
//
// DecideSet checks this order against real time. Here the smaller read must come first, but it began after the
// larger read had ended:
//
//	add 1        |------------------|
//	read = [1]     |--|
//	read = []            |--|
//
// A violation comes with a subset of ops as proof. That subset keeps only the reads that the violation involves.
// If one of them returned an element that was added several times, only the add that began first is needed,
// because it can take effect as early as any of the others.
func DecideSet(ops []history.Op) (model.Decision, bool) {
	s, applies := newSetReads(ops)
	if !applies {
		return model.Decision{}, false
	}
	if violation := s.sortReads(ops); violation != nil {
		return *violation, true
	}
	return s.newHistory(ops).decide(s.ranks(ops)), true
}

// OrderSet returns a linearization in which the reads are sorted by how many elements they returned, with the adds
// in between.
//
// An add of unknown outcome is included only if it is needed to explain a read. That is the case if some read
// returned its element, and no other add of that element began earlier.
func OrderSet(ops []history.Op) []int {
	s, _ := newSetReads(ops)
	s.sortReads(ops)
	return decision.Linearize(slices.DeleteFunc(s.ranks(ops), func(r decision.RankedOp) bool {
		return !inspect.IsAcked(ops[r.Position]) && r.MaxRank == decision.AnyRank
	}))
}

// setReads indexes the reads and elements of a set history.
type setReads struct {
	ids      map[history.Value]int32 // by value: its index in elements
	elements []element
	reads    []setRead // sorted by size, once sortReads has run
}

type element struct {
	adder       int // position of the add that began first
	first, last int // index of the first and last read that holds it, or noIndex
}

type setRead struct {
	op    int // position in the history
	size  int
	class int // how many distinct read results are smaller than this one
}

// newSetReads indexes ops. It returns false if ops has an operation that a set does not support.
func newSetReads(ops []history.Op) (s setReads, applies bool) {
	adds := inspect.CountFunc(ops, history.Add)
	s.ids, s.elements = make(map[history.Value]int32, adds), make([]element, 0, adds)
	for i, op := range ops {
		switch {
		case op.Outcome == history.Failed:
		case op.In.F == history.Add:
			if _, again := s.ids[op.In.Value]; !again {
				s.ids[op.In.Value] = int32(len(s.elements))
				s.elements = append(s.elements, element{adder: i, first: noIndex, last: noIndex})
			}
		case op.In.F != history.Read:
			return s, false
		case inspect.IsAcked(op):
			s.reads = append(s.reads, setRead{op: i})
		}
	}
	return s, true
}

// element returns the entry of s.elements for the value v, or nil if v was never added.
func (s *setReads) element(v history.Value) *element {
	id, added := s.ids[v]
	if !added {
		return nil
	}
	return &s.elements[id]
}

// sortReads sorts the reads by size, and checks that each result contains all elements of the previous result. It
// returns the violation, if any.
func (s *setReads) sortReads(ops []history.Op) *model.Decision {
	for k := range s.reads {
		r := &s.reads[k]
		found := ops[r.op].Out.Value
		if !found.IsList() && found != history.Absent {
			return new(decision.Violationf([]int{r.op}, "a read returned %s, which is not a set", found))
		}
		for range found.Elements() {
			r.size++
		}
	}
	slices.SortStableFunc(s.reads, func(a, b setRead) int { return cmp.Compare(a.size, b.size) })
	for k := range s.reads {
		r := &s.reads[k]
		old := 0
		for v := range ops[r.op].Out.Value.Elements() {
			e := s.element(v)
			switch {
			case e == nil:
				return new(s.newHistory(ops).violationForElements([]history.Value{v}, []int{r.op},
					"a read returned %s, which nobody had added there", v))
			case e.last == k:
				return new(s.newHistory(ops).violationForElements([]history.Value{v}, []int{r.op},
					"a read returned %s twice", v))
			case e.first == noIndex:
				e.first = k
			default:
				old++
			}
			e.last = k
		}
		if k == 0 {
			continue
		}
		before := s.reads[k-1]
		r.class = before.class
		if old < before.size {
			a, b := inspect.MissingElement(ops[before.op], ops[r.op]), inspect.MissingElement(ops[r.op], ops[before.op])
			return new(s.newHistory(ops).violationForElements([]history.Value{a, b}, []int{before.op, r.op},
				"of two reads, one returned %s but lacks %s, and the other one the other way round", a, b))
		}
		if r.size > before.size {
			r.class++
		}
	}
	return nil
}

// ranks numbers the operations in the order that the reads require. Lower numbers (ranks) must take effect
// first. A set only grows, so reads with fewer elements come first, and the adds fit in between. For example:
//
//	1   reads of {}
//	2   the add of x
//	3   reads of {x}
//	4   the add of y
//	5   reads of {x, y}
//
// If x was added several times, only the add that began first must have rank 2. The others change nothing once x
// is in the set, so they may have any rank from 2 up.
func (s *setReads) ranks(ops []history.Op) []decision.RankedOp {
	classes := make([]int, len(ops))
	unseen := 0
	for _, r := range s.reads {
		classes[r.op], unseen = r.class, r.class+1
	}
	ranked := make([]decision.RankedOp, 0, len(ops))
	for i, op := range ops {
		r := decision.RankedOp{Position: i, Invoke: op.Invoke, Complete: inspect.Deadline(op), MaxRank: decision.AnyRank}
		switch {
		case op.Outcome == history.Failed || inspect.IsUnackedRead(&op):
			continue
		case op.In.F == history.Read:
			r.MinRank = 2*classes[i] + 1
			r.MaxRank = r.MinRank
		default:
			e := s.element(op.In.Value)
			if e.first == noIndex {
				r.MinRank = 2 * unseen
				break
			}
			r.MinRank = 2 * s.reads[e.first].class
			if e.adder == i {
				r.MaxRank = r.MinRank
			}
		}
		ranked = append(ranked, r)
	}
	return ranked
}

func (s *setReads) newHistory(ops []history.Op) growOnlyHistory {
	return growOnlyHistory{ops: ops, verb: "added", adder: func(v history.Value) int {
		if e := s.element(v); e != nil {
			return e.adder
		}
		return noIndex
	}, reader: func(v history.Value) int { return s.reads[s.element(v).first].op }}
}
