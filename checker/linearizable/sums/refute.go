package sums

import (
	"cmp"
	"slices"
)

// Proof is a subset of a history's operations that shows a violation. The subset has no legal order,
// regardless of the operations that came before it. All indices in a Proof refer to the operations given to
// [New].
type Proof struct {
	Culprit int // index of the read whose completion reveals the violation
	// The index of the proof's first read, or Nowhere if the proof starts at the beginning of the history.
	// The proof omits the adds that completed before this read began.
	First int
	Ops   []int // indices of the proof's operations, ascending
}

// Nowhere marks a missing index.
const Nowhere = -1

// lookBackMax limits the search for a short counterexample. Such a counterexample runs from some earlier read
// to the read with the impossible result. Sums.refute considers only this many reads, the most recent ones,
// as starting points.
const lookBackMax = 64

// refute tries to prove that the suspect read, s.reads[last], returned an impossible result. It returns nil
// if it finds no proof. The caller must already have established that the history is legal up to just before
// that read completes.
func (s *Sums) refute(last int32) *Proof {
	until := s.reads[last].end
	var before []int32 // reads that completed before the suspect began, latest first
	for i := range s.reads {
		if s.reads[i].end < s.reads[last].begin {
			before = append(before, int32(i))
		}
	}
	slices.SortFunc(before, func(a, b int32) int { return cmp.Compare(s.reads[b].end, s.reads[a].end) })
	// To keep the proof small, start from the result of an earlier read. If no legal order leads from that
	// read to the suspect, the whole history has no legal order either. Try a recent read first, and then go
	// further and further back.
	for back := 1; back <= min(lookBackMax, len(before)); back *= 2 {
		first := s.reads[before[back-1]]
		w := s.excerpt(first, until)
		openings, complete := w.startStates(first)
		if !complete {
			break
		}
		found := w.search(openings, unbounded)
		s.steps = w.steps
		if found.last != nil {
			continue
		}
		if found.truncated {
			break
		}
		p := w.toProof(last, s)
		p.First, p.Ops = int(first.op), append(p.Ops, int(first.op))
		slices.Sort(p.Ops)
		return p
	}
	// No short proof was found, so search from the beginning of the history.
	whole := s.excerpt(read{begin: -1, end: -1}, until)
	whole.start, whole.startKnown = s.start, s.startKnown
	starts, complete := whole.initialSums()
	order, _, _ := whole.searchFromEach(starts, fastBounds)
	if order == nil {
		var truncated bool
		order, _, truncated = whole.searchFromEach(starts, unbounded)
		if order == nil && complete && !truncated {
			return whole.toProof(last, s)
		}
	}
	s.steps = whole.steps
	return nil
}

// toProof returns a Proof that lists all operations of w, a stretch of the history that has no legal order. s
// is the full history, and s.reads[last] is the read with the impossible result.
func (w *Sums) toProof(last int32, s *Sums) *Proof {
	p := &Proof{Culprit: int(s.reads[last].op), First: Nowhere}
	for _, r := range w.reads {
		p.Ops = append(p.Ops, int(r.op))
	}
	for _, a := range slices.Concat(w.adds, w.unacked) {
		p.Ops = append(p.Ops, int(a.op))
	}
	slices.Sort(p.Ops)
	return p
}

// excerpt returns the stretch of the history that follows the read `first`, up to the position `until`, so
// that it can be searched on its own.
func (s *Sums) excerpt(first read, until int) *Sums {
	w := &Sums{ctx: s.ctx, bytes: s.bytes, monotonic: s.monotonic, steps: s.steps}
	for _, r := range s.reads {
		if r.begin > first.end && r.end <= until {
			w.reads = append(w.reads, r)
		}
	}
	// The stretch starts from the result of the read `first`. That result already includes the additions that
	// completed before the read began, so leave those out.
	for _, a := range s.adds {
		if a.begin < until && a.end > first.begin {
			w.adds = append(w.adds, a)
		}
	}
	for _, a := range s.unacked {
		if a.begin < until {
			w.unacked = append(w.unacked, a)
		}
	}
	w.index()
	return w
}

// startStates returns the states from which to search s, a stretch of history that starts just after the read
// `first`.
//
// The sum at that point is the read's result. But we do not know which of the concurrent additions the result
// includes, so there is one state for each subset of them. `complete` is false if there are too many subsets
// to list.
func (s *Sums) startStates(first read) (all []*searchState, complete bool) {
	var open addSet
	for i := range s.adds {
		if s.adds[i].begin < first.end {
			open.acked = append(open.acked, int32(i))
		}
	}
	for _, time := range s.readPositions(first.begin, open) {
		c := s.problemAt(time, open)
		if s.ctx.Err() != nil || !c.prepare(s, 0) || c.combinations() > partialsMax {
			return nil, false
		}
		for _, p := range c.halves[0] {
			for _, q := range c.halves[1] {
				subset := c.subset(p, q)
				subset.acked = append(subset.acked, c.ended...)
				slices.Sort(subset.acked)
				n := s.successor(&searchState{time: first.begin}, subset)
				n.sum, n.parent, n.applied = first.sum, nil, nil
				all = append(all, n)
			}
		}
	}
	return all, true
}
