package models

import (
	"cmp"
	"math"
	"slices"

	"senkei/checker/model"
	"senkei/history"
)

// Decide applies if nothing was enqueued twice, where enqueues of unknown outcome count only if
// their element came out, and if it does not hang on which elements dequeues of unknown outcome
// took. It takes O(n log n).
//
// Left out may be what may be left out of an UnorderedQueue.
//
// A dequeue needs a moment at which nothing smaller is in the queue, and what is larger does not
// concern it. So elements are asked in ascending order: each leaves at the first moment that
// those before it leave free, see leaving. No other choice is better for those that come later,
// since they only want it gone early. (Lee and Mathur, "Efficient decrease-and-conquer
// linearizability monitoring", OOPSLA 2025, take elements away in the opposite order.)
//
// The dequeues of a drain have to come in their turn. Where they do not, a search answers.
//
// Where something was enqueued twice, see decideTwins.
func (PriorityQueue) Decide(ops []history.Op) (model.Decision, bool) {
	return decideGradual(ops, decidePriority)
}

func decidePriority(ops []history.Op) (model.Decision, bool) {
	q, wrong, applies := newQueueStory(ops)
	if !applies {
		return decideTwins(ops, ofEqual, decidePriority)
	}
	if wrong != nil {
		return verdictOf(wrong), applies
	}
	elements := q.ascending(ops)
	if d := newLeaving(ops, q.generously(ops, elements)).decide(q); !d.Legal {
		return d, true
	}
	l := newLeaving(ops, q.neededTaken(ops, elements))
	d := l.decide(q)
	return d, d.Legal && l.inTurn()
}

// inTurn reports whether what drains returned leaves in the order in which it stands there.
func (l leaving) inTurn() bool {
	for before, next := range followers(l.ops, l.elements, func(e queued) int { return e.dequeue }) {
		if next != nowhere && cmp.Or(cmp.Compare(l.leaves[before], l.leaves[next]), cmp.Compare(before, int(next))) > 0 {
			return false
		}
	}
	return true
}

// ascending returns the elements, which are whole numbers, the smallest first.
func (q queueStory) ascending(ops []history.Op) []queued {
	type numbered struct {
		n int64
		queued
	}
	sorted := make([]numbered, len(q.elements))
	for i, e := range q.elements {
		sorted[i].queued = e
		sorted[i].n, _ = whole(ops[e.enqueue].In.Value, math.MaxInt64)
	}
	slices.SortFunc(sorted, func(a, b numbered) int { return cmp.Compare(a.n, b.n) })
	elements := make([]queued, len(sorted))
	for i, e := range sorted {
		elements[i] = e.queued
	}
	return elements
}

// neededTaken hands out the elements that no dequeue returned, those first that have to be gone
// first: each to one dequeue of unknown outcome, as long as there are any. An element has to be
// gone before the end of each dequeue of something larger, or of nothing, that can only have
// begun once the element was there for certain.
func (q queueStory) neededTaken(ops []history.Op, elements []queued) []queued {
	ends := newEarliest(len(ops))
	for _, i := range q.empties {
		ends.add(i, ops[i].Complete)
	}
	var needs []need
	for i, e := range slices.Backward(elements) {
		if e.dequeue != nowhere {
			ends.add(max(e.enqueue, e.dequeue), ops[e.dequeue].Complete)
		} else if by := ends.from(firstBehind(ops, e.entered)); by != history.Never {
			needs = append(needs, need{i, by})
		}
	}
	return q.handTo(ops, needs, elements)
}

// need is an element that must be gone by the end of a dequeue, a position in the history.
type need struct{ element, by int }

// handTo returns elements with those that are needed handed to dequeues of unknown outcome, the most
// urgent one to the first that began, as long as there are any.
func (q queueStory) handTo(ops []history.Op, needs []need, elements []queued) []queued {
	elements = slices.Clone(elements)
	slices.SortFunc(needs, func(a, b need) int { return cmp.Compare(a.by, b.by) })
	for k, n := range needs[:min(len(needs), len(q.lost))] {
		e := &elements[n.element]
		e.lost = q.lost[k]
		e.taken = ops[e.lost].Invoke
	}
	return elements
}

// earliest finds the earliest of some positions that belong to late moments. It is a binary
// indexed tree (Fenwick, "A new data structure for cumulative frequency tables", Software:
// Practice and Experience 24, 1994), of minima from the end.
type earliest []int

func newEarliest(moments int) earliest { return slices.Repeat(earliest{history.Never}, moments+1) }

// add says that a position belongs to a moment.
func (e earliest) add(moment, position int) {
	for i := len(e) - 1 - moment; i < len(e); i += i & -i {
		e[i] = min(e[i], position)
	}
}

// from returns the earliest position of the moments from one on; history.Never if there is none.
func (e earliest) from(moment int) int {
	found := history.Never
	for i := len(e) - 1 - moment; i > 0; i -= i & -i {
		found = min(found, e[i])
	}
	return found
}

// generously hands all elements that no dequeue returned to the first one of unknown outcome, as
// if it could take them all. What is wrong even so is wrong.
func (q queueStory) generously(ops []history.Op, elements []queued) []queued {
	elements = slices.Clone(elements)
	for i := range elements {
		if elements[i].dequeue == nowhere && len(q.lost) > 0 {
			elements[i].lost = q.lost[0]
			elements[i].taken = ops[q.lost[0]].Invoke
		}
	}
	return elements
}

// leaving says when the elements of a priority queue leave it.
type leaving struct {
	ops      []history.Op
	elements []queued // in ascending order
	leaves   []int    // the moment at which each leaves
	free     skips    // the moments at which none of the elements so far need be in the queue
	stuck    int      // the first element whose dequeue had ended before it can have left; or nowhere
}

// newLeaving takes the elements in ascending order.
func newLeaving(ops []history.Op, elements []queued) leaving {
	l := leaving{ops, elements, make([]int, len(elements)), newSkips(len(ops)), nowhere}
	for i, e := range elements {
		l.leaves[i] = l.free.from(l.begins(e))
		if e.dequeue != nowhere && endedBy(ops, e.dequeue, l.leaves[i]) {
			l.stuck = i
			break
		}
		l.free.skipAll(firstBehind(ops, e.entered), l.leaves[i])
	}
	return l
}

// begins returns the first moment at which an element may leave, if nothing is in its way.
func (l leaving) begins(e queued) int {
	if taker := e.taker(); taker != nowhere {
		return max(e.enqueue, taker)
	}
	return len(l.ops)
}

func (l leaving) decide(q queueStory) model.Decision {
	if l.stuck != nowhere {
		e := l.elements[l.stuck]
		return refuted(l.proof(l.stuck, l.begins(e), e.dequeue),
			"%s was dequeued, but there was always something smaller in the queue", l.ops[e.enqueue].In.Value)
	}
	for _, i := range q.empties {
		if endedBy(l.ops, i, l.free.from(i)) {
			return refuted(l.proof(len(l.elements), i, i), "a dequeue returned nothing, but the queue was never empty while it ran")
		}
	}
	return model.Decision{Legal: true}
}

// proofMax is the most elements that a proof is put together from. Beyond that, all is the
// proof.
const proofMax = 100

// proof returns the operations of elements that cover the time from a moment until a dequeue
// ended, all smaller than the one at a place; and likewise for each of these, the time from
// when it might have left until it did.
func (l leaving) proof(place, from, dequeue int) []int {
	type need struct{ place, from, until int } // until this moment, or the end of the dequeue if it is nowhere
	proof, have := []int{dequeue}, map[int]bool{}
	needs := []need{{place, from, nowhere}}
	for ; len(needs) > 0; needs = needs[1:] {
		n := needs[0]
		for at := n.from; n.until == nowhere && !endedBy(l.ops, dequeue, at) || at < n.until; {
			best := l.longest(n.place, at)
			if e := l.elements[best]; !have[best] {
				if have[best] = true; len(have) > proofMax {
					return nil
				}
				proof = append(proof, e.enqueue)
				if begins := l.begins(e); begins < l.leaves[best] {
					needs = append(needs, need{best, begins, l.leaves[best]})
				}
			}
			at = l.leaves[best]
		}
	}
	return entire(l.ops, proof...)
}

// longest returns the element, of those before a place, that is in the queue for certain at a
// moment and leaves last. There is one.
func (l leaving) longest(place, moment int) int {
	best := nowhere
	for i, e := range l.elements[:place] {
		if e.entered < l.ops[moment].Invoke && l.leaves[i] > moment && (best == nowhere || l.leaves[i] > l.leaves[best]) {
			best = i
		}
	}
	return best
}

// Order returns the order in which each element leaves at its moment, see Decide, and comes as
// late as it can. Where several leave at one moment, the smallest goes first.
func (PriorityQueue) Order(ops []history.Op) []int { return orderGradual(ops, orderPriority) }

func orderPriority(ops []history.Op) []int {
	q, _, distinct := newQueueStory(ops)
	if !distinct {
		return orderPriority(toldApart(ops, ofEqual, decidePriority))
	}
	l := newLeaving(ops, q.neededTaken(ops, q.ascending(ops)))
	var moments []moment
	for _, i := range q.empties {
		moments = append(moments, moment{at: 2*ops[l.free.from(i)].Invoke + 1, kind: findsNothing, op: i})
	}
	for i, e := range l.elements {
		in := e.entered
		if l.leaves[i] < len(ops) {
			out := ops[l.leaves[i]].Invoke
			in = min(in, out)
			moments = append(moments, moment{at: 2 * out, kind: goesOut, turn: i, op: e.taker()})
		}
		moments = append(moments, moment{at: 2 * in, kind: comesIn, op: e.enqueue})
	}
	return inTime(moments)
}
