package queue

import (
	"cmp"
	"fmt"
	"slices"

	"senkei/checker/model"
	"senkei/checker/models/internal/decision"
	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// DecideFIFO checks the history of a FIFO queue. It takes O(n log n) time if no element was enqueued twice.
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
// A violation comes with a subset of ops as proof. DecideUnordered lists what that subset may omit.
func DecideFIFO(ops []history.Op) (model.Decision, bool) {
	if d, applies := decideDistinctFIFO(ops); applies {
		return d, applies
	}
	return decideDequeues(ops, decidePairs)
}

// decideDistinctFIFO decides the history of a FIFO queue in which no element was enqueued twice. The second result
// is false if it cannot reach a verdict.
//
// It works out when each element left the queue, and checks that the timing of the enqueues allows the elements to
// enter in that same order.
func decideDistinctFIFO(ops []history.Op) (model.Decision, bool) {
	return decideGradual(ops, func(ops []history.Op) (model.Decision, bool) {
		d, applies := decideQueue(ops, true)
		// A client that empties the queue with a loop of dequeues (a non-atomic drain) must get the elements oldest
		// first. decideQueue does not check that, because it treats those dequeues as concurrent. It would accept a
		// drain that returned [2, 1] although 1 was enqueued before 2. So try to build an actual linearization,
		// which fails on such a history.
		if applies && d.Legal && slices.ContainsFunc(ops, isGradualDequeue) {
			if _, ok := linearizeFIFO(ops); !ok {
				d = decision.Violationf(nil,
					"drains returned elements in an order in which these cannot have been enqueued")
			}
		}
		return d, applies
	})
}

// rankEnqueues works out the order in which the enqueues must have taken effect, so that the caller can check that
// order against real time with decision.FindInversion.
//
// Elements enter a FIFO queue in the order in which they leave. So the sort key (rank) of an enqueue is the time at
// which its element leaves. Usually only a range is known. If the element's dequeue ran from time 5 to time 8, the
// enqueue may have any rank in that range.
func (q *queueHistory) rankEnqueues(ops []history.Op, elements []queueElement) []decision.RankedOp {
	ranked := make([]decision.RankedOp, len(elements))
	for i, e := range elements {
		ranked[i] = decision.RankedOp{
			Position: i,
			Invoke:   ops[e.enqueue].Invoke,
			Complete: e.entered,
			MinRank:  q.fineTime(e.taken, e.substep),
			MaxRank:  q.nextDrainTime(e.entered),
		}
		switch {
		case e.substep > 0:
			ranked[i].MaxRank = ranked[i].MinRank
		case e.dequeue != noIndex:
			ranked[i].MaxRank = min(ranked[i].MaxRank, q.fineTime(ops[e.dequeue].Complete, 0))
		}
	}
	return ranked
}

// nextDrainTime returns the time of the first drain that takes effect at or after the given time. A drain empties
// the queue in one step, so an element that is in the queue at the given time cannot stay longer than that.
//
// The result is converted with q.fineTime. If no drain follows, the result is larger than any real time.
func (q *queueHistory) nextDrainTime(time int) int {
	i, _ := slices.BinarySearchFunc(q.drains, time, func(d drain, at int) int { return cmp.Compare(d.after, at) })
	if i == len(q.drains) {
		return decision.AnyRank
	}
	return q.fineTime(q.drains[i].after, 0)
}

// refuteOvertaking returns the violation for two elements that left out of order: "first" was enqueued
// earlier, yet "second" left earlier.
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
	// No dequeue returned "first", so the violation is that "first" never left the queue. A dequeue of unknown
	// outcome cannot have taken it in time, but the reason may involve other elements. Say that 1 and 2 were
	// enqueued before 3, only 3 was returned, and one dequeue timed out. That dequeue can have taken 1, but not 2
	// as well, so the counterexample needs both. Include "first", and every older element that was never returned.
	values := []history.Value{b}
	for _, e := range elements {
		if e.dequeue == noIndex && e.entered <= first.entered {
			values = append(values, ops[e.enqueue].In.Value)
		}
	}
	d := violationForElements(ops, values, nil, "%s was %s before %s but not dequeued before it", a, arrivalWord, b)
	d.Suspects = []int{first.enqueue, second.enqueue}

	// The history does not show which of those elements a dequeue of unknown outcome has left behind.
	if slices.ContainsFunc(d.Proof, func(i int) bool { return !inspect.IsInsertion(ops[i]) && !inspect.IsAcked(ops[i]) }) {
		d.Why = fmt.Sprintf("%s left the queue, but not all the elements that had entered before it can have left by then", b)
		d.Suspects = []int{second.enqueue}
	}
	if second.dequeue != noIndex {
		d.Suspects = append(d.Suspects, second.dequeue)
	}
	return d
}
