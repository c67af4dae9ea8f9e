package models

import (
	"cmp"
	"slices"

	"senkei/checker/model"
	"senkei/history"
)

// Decide checks the history of a FIFO queue. It takes O(n log n) time if no element was enqueued twice.
// Otherwise it runs a specialized search, which is usually just as quick; see pairing.
//
// With distinct elements, a history is linearizable if and only if none of these four patterns occurs
// (Henzinger, Sezgin and Vafeiadis, "Aspect-oriented linearizability proofs", CONCUR 2013; Bouajjani, Emmi,
// Enea and Hamza, "On reducing linearizability to state reachability", ICALP 2015):
//
//   - An element is dequeued without having been enqueued.
//   - An element is dequeued twice.
//   - y overtakes x: x is enqueued first, but y is dequeued while x is still in the queue.
//   - A dequeue returns nothing although the queue is non-empty throughout.
//
// Here 2 overtakes 1. The history would be legal if the enqueues or the dequeues overlapped:
//
//	enqueue 1, 2   |--| |--|
//	dequeue = 2               |--|
//	dequeue = 1                     |--|
//
// A violation comes with a subset of ops as proof. UnorderedQueue.Decide lists what that subset may omit.
func (FIFOQueue) Decide(ops []history.Op) (model.Decision, bool) {
	if d, applies := decideDistinctFIFO(ops); applies {
		return d, applies
	}
	return decideDequeues(ops, decidePairs)
}

// decideDistinctFIFO decides the history of a FIFO queue in which no element was enqueued twice. The second
// result is false if it cannot reach a verdict.
//
// It works out when each element can have left the queue, and checks that the elements can have entered in the
// same order. Most elements leave through the operation that returned them. If no operation returned an element,
// a dequeue of unknown outcome may have taken it (see assignUnreturned), or else it stays in the queue for good.
//
// A drain, which empties the queue, counts as a series of dequeues. For an atomic drain, they all happen in one
// instant (see scheduleDrains).
func decideDistinctFIFO(ops []history.Op) (model.Decision, bool) {
	return decideGradual(ops, func(ops []history.Op) (model.Decision, bool) {
		d, applies := decideQueue(ops, true)
		// One check remains. A non-atomic drain empties the queue by repeated dequeues, so its result must list
		// the elements oldest first. decideQueue treats those dequeues as concurrent, and so would accept a
		// drain that returned [2, 1] although 1 was enqueued before 2. linearizeFIFO does respect their order,
		// and fails on such a history.
		if applies && d.Legal && slices.ContainsFunc(ops, isGradualDequeue) {
			if _, ok := linearizeFIFO(ops); !ok {
				d = violationf(nil, "drains returned elements in an order in which these cannot have been enqueued")
			}
		}
		return d, applies
	})
}

// rankEnqueues works out the order in which the enqueues must have taken effect, in the form that
// findInversion checks.
//
// Elements enter a FIFO queue in the order in which they leave, so each enqueue is ranked by the time at
// which its element leaves. That time is often known only to lie within the dequeue, so each enqueue gets a
// lowest and a highest possible rank.
func (q *queueHistory) rankEnqueues(ops []history.Op, elements []queueElement) []rankedOp {
	ranked := make([]rankedOp, len(elements))
	for i, e := range elements {
		ranked[i] = rankedOp{
			op:       i,
			invoke:   ops[e.enqueue].Invoke,
			complete: e.entered,
			minRank:  q.fineTime(e.taken, e.substep),
			maxRank:  q.nextDrainTime(e.entered),
		}
		switch {
		case e.substep > 0:
			ranked[i].maxRank = ranked[i].minRank
		case e.dequeue != noIndex:
			ranked[i].maxRank = min(ranked[i].maxRank, q.fineTime(ops[e.dequeue].Complete, 0))
		}
	}
	return ranked
}

// nextDrainTime returns the deadline for leaving the queue, for an element that was enqueued by the given time.
// The deadline is the next atomic drain, because a drain empties the queue.
//
// The result is on the scale of q.fineTime. If no drain follows, it is anyRank, which means no deadline.
func (q *queueHistory) nextDrainTime(time int) int {
	i, _ := slices.BinarySearchFunc(q.drains, time, func(d drain, at int) int { return cmp.Compare(d.after, at) })
	if i == len(q.drains) {
		return anyRank
	}
	return q.fineTime(q.drains[i].after, 0)
}

// refuteOvertaking returns the violation for two elements that left out of order: `first` was enqueued
// earlier, yet `second` left earlier.
func refuteOvertaking(ops []history.Op, elements []queueElement, first, second queueElement) model.Decision {
	a, b := ops[first.enqueue].In.Value, ops[second.enqueue].In.Value
	arrivalWord := "enqueued"
	if model.IsStep(ops[first.enqueue]) {
		arrivalWord = "there"
	}
	if first.dequeue != noIndex {
		return violationForElements(ops, []history.Value{a, b}, nil, "%s was %s before %s but %s after it",
			a, arrivalWord, b, pastParticiple[ops[first.dequeue].In.F])
	}
	// No dequeue returned `first`, but a dequeue of unknown outcome might have taken it. The counterexample has
	// to rule that out, by showing that such dequeues were used up on older elements. So it includes every
	// element that was ahead of `first` and was never returned either.
	values := []history.Value{b}
	for _, e := range elements {
		if e.dequeue == noIndex && e.entered <= first.entered {
			values = append(values, ops[e.enqueue].In.Value)
		}
	}
	return violationForElements(ops, values, nil, "%s was %s before %s but not dequeued before it", a, arrivalWord, b)
}
