package queue

import (
	"senkei/checker/model"
	"senkei/history"
)

// DecideUnordered checks a history without a search. It takes O(n log n) time if no element was enqueued twice.
//
// An element is certainly in the queue from the end of its enqueue to the start of its dequeue. DecideUnordered checks
// that no dequeue or drain overlooked such elements. Here the first dequeue is illegal, because the queue holds 1 or 2
// the whole time:
//
//	enqueue 1           |--|
//	dequeue = nothing         |----------------|
//	enqueue 2                   |--|
//	dequeue = 1                       |--|
//	dequeue = 2                                   |--|
//
// A violation comes with a subset of ops as proof. The subset omits only operations whose absence cannot make a
// legal history look illegal:
//
//   - A dequeue or drain that found the queue empty, because it changed nothing.
//   - All operations on one element, because the other elements do not depend on it.
//   - A dequeue of unknown outcome that is not needed to explain why an element is gone. That is so if every
//     element in the proof was returned, or if the dequeue began after the proof's successful dequeues ended.
func DecideUnordered(ops []history.Op) (model.Decision, bool) {
	if d, applies := decideGradual(ops, decideDistinctUnordered); applies {
		return d, true
	}
	return decideDequeues(ops, func(ops []history.Op) (model.Decision, bool) {
		return decideDuplicates(ops, queueGuesses, decideDistinctUnordered)
	})
}

// decideDistinctUnordered decides the history of an unordered queue whose elements are distinct. Order does not matter,
// so elements interact through only two kinds of operation:
//
//   - A dequeue that found nothing is legal if the queue can be empty at some point while it runs.
//   - A drain is legal if the queue can hold just the drained elements at some point; see scheduleDrains.
//
// Lee and Mathur, "Efficient decrease-and-conquer linearizability monitoring", OOPSLA 2025, reach the same
// O(n log n) time bound in another way.
func decideDistinctUnordered(ops []history.Op) (model.Decision, bool) { return decideQueue(ops, false) }

// OrderUnordered returns a linearization in which each element stays in the queue as briefly as possible. That leaves
// the most room for dequeues that found nothing.
//
// An indeterminate dequeue is included only if it is assumed to have taken an element.
func OrderUnordered(ops []history.Op) []int {
	if order := orderGradual(ops, orderDistinctUnordered); order != nil {
		return order
	}
	return orderDequeues(ops, func(ops []history.Op) []int {
		return orderDistinctUnordered(renameByFirstLegalGuess(ops, queueGuesses, decideDistinctUnordered))
	})
}

// orderDistinctUnordered returns a linearization of a legal history of an unordered queue. It returns nil if
// decideDistinctUnordered does not apply.
func orderDistinctUnordered(ops []history.Op) []int {
	ops, q, ok := legalQueueHistory(ops, false)
	if !ok {
		return nil
	}
	elements, _ := q.scheduleDrains(ops)
	moments := q.emptyMoments(ops, elements)
	for _, e := range elements {
		in, out := q.fineTime(e.entered, 0), q.fineTime(e.taken, e.substep)
		// Keep the element in the queue as briefly as possible. If its enqueue and its dequeue overlap, it need
		// not stay at all, so put the two back to back, as soon as both have begun.
		if out < in {
			out = max(q.fineTime(ops[e.enqueue].Invoke, 0), out)
			in = out
		}
		moments = append(moments, moment{at: in, kind: enqueueMoment, op: e.enqueue})
		if taker := e.taker(); taker != noIndex && e.substep == 0 { // drains are already in moments
			moments = append(moments, moment{at: out, kind: dequeueMoment, op: taker})
		}
	}
	return sortMoments(moments)
}
