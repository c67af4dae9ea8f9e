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

// decideDistinctFIFO decides histories in which no element was enqueued twice.
//
// An indeterminate enqueue is ignored, unless some dequeue or drain returned its element. An element that
// nothing returned either went to an indeterminate dequeue (see assignUnreturned), or counts as dequeued
// last.
//
// A drain counts as a series of dequeues. If the drain is atomic, they happen in one instant, and every
// element that was enqueued before that instant must be gone afterwards (see scheduleDrains).
func decideDistinctFIFO(ops []history.Op) (model.Decision, bool) {
	return decideGradual(ops, func(ops []history.Op) (model.Decision, bool) {
		d, applies := decideQueue(ops, true)
		// The dequeues of a non-atomic drain must also keep their order, which decideQueue does not check.
		// Building the linearization does check it. Here the second drain returned 4 before 1, although 1 was
		// enqueued first:
		//
		//	enqueue 1, 2, 3, 4   one after the other
		//	drain = [2,3]        |-------|
		//	drain = [4,1]          |-------|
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

// nextDrainTime returns when the first atomic drain at or after the given time takes effect, as a fine time
// (see fineTimeScale). A drain empties the queue, so an element that was enqueued by the given time must have
// left by then. If there is no such drain, the result is anyRank, which means no limit.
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
	// No dequeue returned `first`, so the proof must show that no indeterminate dequeue can have taken it.
	// Include the older elements that no dequeue returned either. They were ahead of `first`, so each of them
	// needed one of the indeterminate dequeues, and none was left for `first`.
	values := []history.Value{b}
	for _, e := range elements {
		if e.dequeue == noIndex && e.entered <= first.entered {
			values = append(values, ops[e.enqueue].In.Value)
		}
	}
	return violationForElements(ops, values, nil, "%s was %s before %s but not dequeued before it", a, arrivalWord, b)
}
