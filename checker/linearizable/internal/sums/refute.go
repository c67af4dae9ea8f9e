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
	// First is the index of the read at which this Proof starts, or Nowhere if it starts at the beginning of
	// the history. The result of that read tells us the sum at that point, so the additions that completed
	// before the read began are not needed, and are left out of Ops.
	First int
	Ops   []int // indices of the proof's operations, ascending
}

// Nowhere marks a missing index.
const Nowhere = -1

// lookBackMax limits the effort to find a short proof that a read returned an impossible result. A short proof
// takes the result of an earlier read as given, and shows that the additions since then cannot produce the
// later result. Sums.refute goes back by at most this many reads in search of that earlier read.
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
		p := w.toProof(s.reads[last])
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
			return whole.toProof(s.reads[last])
		}
	}
	s.steps = whole.steps
	return nil
}

// toProof returns a Proof that consists of all operations in s, and blames the read culprit. The caller must
// have established that these operations have no legal order.
func (s *Sums) toProof(culprit read) *Proof {
	p := &Proof{Culprit: int(culprit.op), First: Nowhere}
	for _, r := range s.reads {
		p.Ops = append(p.Ops, int(r.op))
	}
	for _, a := range slices.Concat(s.adds, s.unacked) {
		p.Ops = append(p.Ops, int(a.op))
	}
	slices.Sort(p.Ops)
	return p
}

// excerpt cuts out a part of the history, so that it can be searched on its own. The part starts after
// firstRead, and ends at the position "until".
func (s *Sums) excerpt(firstRead read, until int) *Sums {
	w := &Sums{ctx: s.ctx, bytes: s.bytes, monotonic: s.monotonic, steps: s.steps}
	for _, r := range s.reads {
		if r.begin > firstRead.end && r.end <= until {
			w.reads = append(w.reads, r)
		}
	}
	// A search of the excerpt takes the result of firstRead as its initial sum. That result already includes
	// the additions that completed before the read began, so leave those out.
	for _, a := range s.adds {
		if a.begin < until && a.end > firstRead.begin {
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

// startStates returns the initial search states for a search that begins in the middle of a history, just after
// the read "first". The receiver must come from Sums.excerpt for that same read.
//
// Say that the read returned 10 while add(2) was running. The sum is then 10, but the add(2) may either be part
// of the 10 or still be to come. So there is one state for each subset of the additions that overlap the read.
// complete is false if there are too many subsets to list.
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
