package queue

import (
	"cmp"
	"math"
	"slices"

	"senkei/checker/model"
	"senkei/checker/models/internal/decision"
	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// This file decides histories of a priority queue without a search. It builds on history.go.
//
// It is enough to consider the times at which operations begin, so the code identifies such a time by the
// operation's index, and calls it a moment. For example, moment 3 is when ops[3] began.

// DecidePriority checks the history of a priority queue in O(n log n) time.
//
// An element can leave only while no smaller element is in the queue. So DecidePriority goes from the smallest element
// to the largest, and lets each leave as early as possible. This is optimal, because leaving early can only help the
// larger elements.
//
// Here 2 can never leave, because 1 is in the queue throughout the dequeue of 2:
//
//	enqueue 1, 2   |--| |--|
//	dequeue = 2               |--|
//	dequeue = 1                     |--|
//
// DecidePriority may leave the history undecided, for example if the answer depends on a dequeue of unknown outcome. A
// violation comes with a subset of ops as proof. DecideUnordered lists what that subset may omit.
func DecidePriority(ops []history.Op) (model.Decision, bool) {
	return decideGradual(ops, decideExpandedPriority)
}

// decideExpandedPriority decides a history whose drains have been expanded into dequeues. Nobody knows which elements
// the indeterminate dequeues took, so the history is checked twice:
//
//   - The first check lets those dequeues take any number of elements (assignRelaxed). If the history is
//     illegal even then, the violation is real.
//   - The second check guesses one element for each of them (assignByDeadline). If that works, the
//     history is legal.
//
// If the first check passes and the second fails, the history is left undecided.
func decideExpandedPriority(ops []history.Op) (model.Decision, bool) {
	q, violation, applies := newQueueHistory(ops)
	if !applies {
		return decideDuplicates(ops, queueGuesses, decideExpandedPriority)
	}
	if violation != nil {
		return decision.OrZero(violation), applies
	}
	elements := q.sortByValue(ops)
	if d := newExitSchedule(ops, q.assignRelaxed(ops, elements)).decide(q); !d.Legal {
		return d, true
	}
	l := newExitSchedule(ops, q.assignByDeadline(ops, elements))
	d := l.decide(q)
	// One check remains. A client that emptied the queue and got [1, 2] must have removed 1 before 2, but
	// newExitSchedule ignores that constraint. If its schedule removes 2 first, a different schedule might still
	// work, so leave the history undecided.
	return d, d.Legal && l.keepsDrainOrder()
}

// keepsDrainOrder reports whether the schedule agrees with the results of the drains. If a drain returned [1,
// 2], the schedule must remove 1 from the queue before 2.
func (s exitSchedule) keepsDrainOrder() bool {
	for before, next := range drainSuccessors(s.ops, s.elements, func(e queueElement) int { return e.dequeue }) {
		if next != noIndex &&
			cmp.Or(cmp.Compare(s.leaves[before], s.leaves[next]), cmp.Compare(before, int(next))) > 0 {
			return false
		}
	}
	return true
}

// sortByValue returns a copy of q.elements, sorted by numeric value, smallest first. It looks the values up in
// ops, the history from which q was built.
func (q queueHistory) sortByValue(ops []history.Op) []queueElement {
	type numbered struct {
		n int64
		queueElement
	}
	sorted := make([]numbered, len(q.elements))
	for i, e := range q.elements {
		sorted[i].queueElement = e
		sorted[i].n, _ = inspect.ParseInt(ops[e.enqueue].In.Value, math.MaxInt64)
	}
	slices.SortFunc(sorted, func(a, b numbered) int { return cmp.Compare(a.n, b.n) })
	elements := make([]queueElement, len(sorted))
	for i, e := range sorted {
		elements[i] = e.queueElement
	}
	return elements
}

// assignByDeadline guesses which elements were taken from a priority queue by the dequeues of unknown outcome.
// elements must be sorted by value, smallest first.
//
// Say that 3 was enqueued and never returned, and a later dequeue returned 5. The queue returns its smallest
// element, so 3 must have been gone by the end of that dequeue. That time is the deadline for 3, and only a dequeue
// of unknown outcome can have met it. There may be too few of those for all elements, so the earliest deadlines go
// first.
func (q queueHistory) assignByDeadline(ops []history.Op, elements []queueElement) []queueElement {
	// ends collects the dequeues that show the current element to be gone: those that returned nothing, and those
	// that returned a larger element. That is why the main loop goes from the largest element down.
	ends := newSuffixMinTree(len(ops))
	for _, i := range q.empties {
		ends.add(i, ops[i].Complete)
	}
	var deadlines []deadline
	for i, e := range slices.Backward(elements) {
		if e.dequeue != noIndex {
			ends.add(max(e.enqueue, e.dequeue), ops[e.dequeue].Complete)
		} else if by := ends.earliestEndFrom(firstInvokedAfter(ops, e.entered)); by != history.Never {
			deadlines = append(deadlines, deadline{i, by})
		}
	}
	return q.assignMostUrgent(ops, deadlines, elements)
}

// A deadline says that an element, given by its index, must have left the queue by a certain time.
type deadline struct{ element, by int }

// assignMostUrgent uses the indeterminate dequeues to account for elements that must have left the queue,
// although no dequeue returned them. deadlines lists those elements.
//
// The dequeue that began first takes the element with the earliest deadline, and so on, until the dequeues
// run out. The result is a copy of elements that records these choices.
func (q queueHistory) assignMostUrgent(ops []history.Op, deadlines []deadline, elements []queueElement) []queueElement {
	elements = slices.Clone(elements)
	slices.SortFunc(deadlines, func(a, b deadline) int { return cmp.Compare(a.by, b.by) })
	for k, n := range deadlines[:min(len(deadlines), len(q.indeterminateDequeues))] {
		e := &elements[n.element]
		e.assumedTaker = q.indeterminateDequeues[k]
		e.taken = ops[e.assumedTaker].Invoke
	}
	return elements
}

// assignRelaxed makes the most lenient assumption about the dequeues of unknown outcome. It pretends that the first
// of them removed every element that no other operation returned, although a real dequeue removes at most one. If
// the history is illegal even under this assumption, the violation is real.
func (q queueHistory) assignRelaxed(ops []history.Op, elements []queueElement) []queueElement {
	elements = slices.Clone(elements)
	for i := range elements {
		if elements[i].dequeue == noIndex && len(q.indeterminateDequeues) > 0 {
			elements[i].assumedTaker = q.indeterminateDequeues[0]
			elements[i].taken = ops[q.indeterminateDequeues[0]].Invoke
		}
	}
	return elements
}

// exitSchedule records when each element leaves a priority queue. An element leaves as soon as its dequeue
// has begun and no smaller element blocks it.
type exitSchedule struct {
	ops      []history.Op
	elements []queueElement // in ascending order
	leaves   []int          // by element: the moment at which it leaves
	free     successorSet   // the moments at which no element processed so far must be in the queue
	stuck    int            // the first element whose dequeue ended before it could leave, or noIndex
}

// newExitSchedule works out the earliest time at which each element can leave a priority queue. elements must
// be sorted by value, smallest first, because each element has to wait for the smaller ones.
//
// Lee and Mathur, "Efficient decrease-and-conquer linearizability monitoring", OOPSLA 2025, solve the same
// problem by removing elements in the opposite order.
func newExitSchedule(ops []history.Op, elements []queueElement) exitSchedule {
	l := exitSchedule{ops, elements, make([]int, len(elements)), newSuccessorSet(len(ops)), noIndex}
	for i, e := range elements {
		l.leaves[i] = l.free.next(l.earliestExit(e))
		if e.dequeue != noIndex && endedBy(ops, e.dequeue, l.leaves[i]) {
			l.stuck = i
			break
		}
		l.free.removeRange(firstInvokedAfter(ops, e.entered), l.leaves[i])
	}
	return l
}

// earliestExit returns the index in s.ops of e's enqueue or e's dequeue, whichever began later. The element cannot
// leave the queue before that operation begins. If nothing removes e, the result is len(s.ops), which stands for
// the end of the history.
func (s exitSchedule) earliestExit(e queueElement) int {
	if taker := e.taker(); taker != noIndex {
		return max(e.enqueue, taker)
	}
	return len(s.ops)
}

// decide returns the verdict on a priority queue's history. There are two kinds of violation:
//
//   - A dequeue returned an element, although a smaller one was in the queue the whole time.
//   - A dequeue returned nothing, although the queue was never empty while it ran.
func (s exitSchedule) decide(q queueHistory) model.Decision {
	if s.stuck != noIndex {
		e := s.elements[s.stuck]
		return decision.Violationf(s.buildProof(s.stuck, s.earliestExit(e), e.dequeue),
			"%s was dequeued, but there was always something smaller in the queue", s.ops[e.enqueue].In.Value)
	}
	for _, i := range q.empties {
		if endedBy(s.ops, i, s.free.next(i)) {
			return decision.Violationf(s.buildProof(len(s.elements), i, i), "%s", describeNeverEmpty(s.ops[i]))
		}
	}
	return model.Decision{Legal: true}
}

// proofElementsMax limits how many queue elements may appear in the counterexample for a violation. If more
// would be needed, the whole history serves as the counterexample.
const proofElementsMax = 100

// buildProof returns a counterexample for ops[dequeue], a dequeue that should have returned a smaller element than
// it did, or that wrongly found the queue empty. The counterexample is a list of positions in the history. It is
// nil, which means "use the whole history", if it would need more than proofElementsMax elements.
//
// The dequeue could not take effect before ops[from] began. From then until the dequeue ended, at least one of
// s.elements[:numBlockers] was in the queue and blocked it. buildProof picks enough of those elements to cover that
// period.
func (s exitSchedule) buildProof(numBlockers, from, dequeue int) []int {
	type need struct{ numBlockers, from, until int } // an interval to cover; "until" is noIndex for the dequeue's end
	proof, have := []int{dequeue}, map[int]bool{}
	needs := []need{{numBlockers, from, noIndex}}
	for ; len(needs) > 0; needs = needs[1:] {
		n := needs[0]
		needsCover := func(at int) bool {
			if n.until == noIndex {
				return !endedBy(s.ops, dequeue, at)
			}
			return at < n.until
		}
		for at := n.from; needsCover(at); {
			best := s.lastToLeave(n.numBlockers, at)
			if e := s.elements[best]; !have[best] {
				have[best] = true
				if len(have) > proofElementsMax {
					return nil
				}
				proof = append(proof, e.enqueue)
				// The element e may have been blocked in turn: its dequeue had begun, but e had to wait for smaller
				// elements to leave. The counterexample then needs those elements too, to show why e stayed so
				// long.
				if begins := s.earliestExit(e); begins < s.leaves[best] {
					needs = append(needs, need{best, begins, s.leaves[best]})
				}
			}
			at = s.leaves[best]
		}
	}
	return proofAround(s.ops, proof...)
}

// lastToLeave looks at the n smallest elements, and finds those that are certainly in the queue when s.ops[opIndex]
// begins. It returns the index of the one that leaves last, or noIndex if there is none.
func (s exitSchedule) lastToLeave(n, opIndex int) int {
	best := noIndex
	for i, e := range s.elements[:n] {
		present := e.entered < s.ops[opIndex].Invoke && s.leaves[i] > opIndex
		if !present {
			continue
		}
		if best == noIndex || s.leaves[i] > s.leaves[best] {
			best = i
		}
	}
	return best
}

// OrderPriority returns a linearization. Each enqueue takes effect as late as possible, and each dequeue at the time
// that DecidePriority chose. Simultaneous dequeues go smallest element first.
func OrderPriority(ops []history.Op) []int { return orderGradual(ops, orderExpandedPriority) }

func orderExpandedPriority(ops []history.Op) []int {
	q, _, distinct := newQueueHistory(ops)
	if !distinct {
		return orderExpandedPriority(renameByFirstLegalGuess(ops, queueGuesses, decideExpandedPriority))
	}
	l := newExitSchedule(ops, q.assignByDeadline(ops, q.sortByValue(ops)))
	var moments []moment
	for _, i := range q.empties {
		moments = append(moments, moment{at: 2*ops[l.free.next(i)].Invoke + 1, kind: emptyMoment, op: i})
	}
	for i, e := range l.elements {
		in := e.entered
		if l.leaves[i] < len(ops) {
			out := ops[l.leaves[i]].Invoke
			in = min(in, out)
			moments = append(moments, moment{at: 2 * out, kind: dequeueMoment, turn: i, op: e.taker()})
		}
		moments = append(moments, moment{at: 2 * in, kind: enqueueMoment, op: e.enqueue})
	}
	return sortMoments(moments)
}
