package sums

import (
	"cmp"
	"slices"

	"senkei/checker/linearizable/engine"
)

// This file holds two entry points to the search in sums.go.
//
// [Sums.Arrange] makes a quick attempt to find a legal order, and can never prove a violation. [Sums.Decide]
// starts with the same attempt, and then tries every possibility, so it can prove either answer. It may answer
// Illegal only if it has a proof (see refute.go), or if an exhaustive search found no order.

// fastBounds limits the first search pass. Most legal orders are found within these bounds.
var fastBounds = bounds{maxSubsets: 16, maxUnacked: engine.CountMax}

// The variable unbounded holds limits so high that a search tries every subset of the additions.
var unbounded = bounds{maxSubsets: engine.CountMax, initialUnacked: engine.CountMax, maxUnacked: engine.CountMax}

// Arrange makes a quick attempt to find a legal order, and gives up after about the given number of steps. It
// returns the order as indices into the operations given to New. It does not try every possibility, so a nil
// result does not mean that the history is illegal.
func (s *Sums) Arrange(steps int) (order []int) {
	s.steps = steps
	starts, _ := s.initialSums()
	order, _, _ = s.searchFromEach(starts, fastBounds)
	return order
}

// Decide checks the history in about the given number of steps. A Legal answer comes with an order.
// An Illegal answer comes with a proof if one was found.
func (s *Sums) Decide(steps int) (a engine.Answer, order []int, p *Proof) {
	starts, complete := s.initialSums()
	const stages = 4
	for _, limits := range []bounds{fastBounds, unbounded} {
		s.steps = steps / stages
		order, until, truncated := s.searchFromEach(starts, limits)
		if order != nil {
			return engine.Legal, order, nil
		}
		s.steps = steps / stages
		exhausted := complete && !truncated
		if p := s.findImpossibleRead(until); p != nil || exhausted {
			return engine.Illegal, nil, p
		}
	}
	return engine.Undecided, nil, nil
}

// initialSums returns the values that the sum may have had before the first operation. There can be several
// if the model does not know the initial state, as for a bank without initial balances. complete is false
// if the list may be missing some values.
func (s *Sums) initialSums() (starts []uint64, complete bool) {
	if s.startKnown || len(s.reads) == 0 {
		return []uint64{s.start}, true
	}
	return s.inferInitialSums()
}

// searchFromEach searches from each of the given initial sums, and returns the first legal order that it
// finds. If it finds none, the other two results describe the failure:
//
//   - "until" is the furthest position that any search reached. The history is legal before it.
//   - truncated reports whether a bound cut any search short.
func (s *Sums) searchFromEach(starts []uint64, limits bounds) (order []int, until int, truncated bool) {
	for _, start := range starts {
		found := s.search([]*searchState{{sum: start, time: -1}}, limits)
		if found.last != nil {
			return s.order(found.last), 0, false
		}
		until, truncated = max(until, found.until), truncated || found.truncated
	}
	return nil, until, truncated
}

// suspectsMax limits how many reads findImpossibleRead examines in its search for one with an impossible result.
const suspectsMax = 40

// findImpossibleRead looks for a proof that some read returned an impossible result. It returns nil if it
// finds none.
//
// The caller must already know that the history is legal before the position "from". findImpossibleRead
// examines the reads that complete from there on, earliest first. Usually the very first one is at fault.
func (s *Sums) findImpossibleRead(from int) *Proof {
	var reads []int32
	for i := range s.reads {
		if s.reads[i].end >= from {
			reads = append(reads, int32(i))
		}
	}
	slices.SortFunc(reads, func(a, b int32) int { return cmp.Compare(s.reads[a].end, s.reads[b].end) })
	for _, last := range reads[:min(suspectsMax, len(reads))] {
		if p := s.refute(last); p != nil || s.ctx.Err() != nil {
			return p
		}
	}
	return nil
}

// order returns the legal order that a successful search found, as indices into the operations given to New.
// "last" is the state in which the search ended. Acknowledged additions that no read saw go at the end of the
// order.
func (s *Sums) order(last *searchState) []int {
	var path []*searchState
	for n := last; n != nil; n = n.parent {
		path = append(path, n)
	}
	order := []int{}
	for _, n := range slices.Backward(path) {
		for _, op := range n.applied {
			order = append(order, int(op))
		}
	}
	for _, a := range last.skippedAdds {
		order = append(order, int(s.adds[a].op))
	}
	for _, a := range s.adds[last.nextAdd:] {
		order = append(order, int(a.op))
	}
	return order
}
