package queue

import (
	"cmp"
	"slices"

	"senkei/checker/model"
	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// Some clients empty a queue by dequeuing until nothing is left, and record that loop as one drain operation.
// Such a drain is not atomic, and names in this file call it "gradual".
//
// The algorithms that check queue histories know nothing about these drains. The functions here replace each one
// with its single dequeues, and run an algorithm on the result. They then map the operations in its answer back
// to the original history.

// decideGradual lets decide, a function that checks queue histories, handle non-atomic drains. It replaces
// each such drain with the dequeues that make it up, and calls decide on the result. If that finds a
// violation, it translates the proof back to positions in ops.
func decideGradual(ops []history.Op, decide func([]history.Op) (model.Decision, bool)) (model.Decision, bool) {
	apart, from := expandDrains(ops)
	d, applies := decide(apart)
	if from == nil || d.Proof == nil {
		return d, applies
	}
	for n, i := range d.Suspects {
		d.Suspects[n] = from[i]
	}

	gradual := false
	var elements []string
	for n, i := range d.Proof {
		op := apart[i]
		if inspect.IsInsertion(op) {
			elements = append(elements, string(op.In.Value))
		} else if inspect.IsAcked(op) && op.Out.Value != history.Absent {
			elements = append(elements, string(op.Out.Value))
		}
		d.Proof[n] = from[i]
		gradual = gradual || ops[from[i]].In.F == history.Drain
	}
	if !gradual {
		return d, applies
	}
	slices.Sort(d.Proof)
	slices.Sort(elements)
	d.Proof, d.Parts = slices.Compact(d.Proof), slices.Compact(elements) // the drain returned other elements too
	// d.Proof is a subset of the history that should be illegal by itself. But it keeps only some of the queue's
	// elements, and the violation may depend on the others.
	//
	// Say that a client emptied the queue in a loop from time 0 to 10, and got [1, 2]. If 1 was enqueued at time 8,
	// then 2 cannot have left before time 8. In a subset without element 1, it can leave as early as time 0.
	//
	// So check the subset by itself. Unless it is still illegal, use the whole history as the proof instead.
	some, _ := expandDrains(proofOps(ops, d))
	if alone, still := decide(some); !still || alone.Legal {
		return model.Decision{Why: d.Why, Suspects: d.Suspects}, applies
	}
	return d, applies
}

// orderGradual lets order, a function that linearizes queue histories, handle non-atomic drains. It
// replaces each such drain with the dequeues that make it up, calls order, and translates the result back
// to positions in ops. The drain appears in the result once for each of its dequeues.
func orderGradual(ops []history.Op, order func([]history.Op) []int) []int {
	apart, from := expandDrains(ops)
	list := order(apart)
	if from != nil {
		for n, i := range list {
			list[n] = from[i]
		}
	}
	return list
}

// decideDequeues checks a queue's history with decide, a function that understands only enqueues and dequeues.
// To make that possible, each drain (an operation that empties the queue) is replaced with a series of dequeues.
//
// Unlike decideGradual, decideDequeues splits up atomic drains too. Splitting an atomic drain is correct only if
// no other removal can come between its dequeues. So if an atomic drain overlaps a dequeue or another drain, the
// history is left undecided.
func decideDequeues(ops []history.Op, decide func([]history.Op) (model.Decision, bool)) (model.Decision, bool) {
	if !model.HasGradual(ops) && model.SharesDrains(ops) {
		return model.Decision{}, false
	}
	return decideGradual(model.Gradual(ops), decide)
}

// orderDequeues returns a linearization of a history that decideDequeues found legal. The function order does the
// work, but understands only enqueues and dequeues. So each drain, an operation that empties the queue, is first
// split into a series of dequeues.
//
// In the returned linearization, a drain that is marked as non-atomic appears once for each of its dequeues. An
// atomic drain appears only once.
func orderDequeues(ops []history.Op, order func([]history.Op) []int) []int {
	list := orderGradual(model.Gradual(ops), order)
	if model.HasGradual(ops) {
		return list
	}
	// The drains in this history are atomic, and were split into dequeues only for the sake of order. Each now
	// appears in list several times, but must appear only once. Keep its last appearance, which is the point at
	// which the queue is empty.
	last := map[int]int{} // by position: index of its last appearance in list
	for k, i := range list {
		last[i] = k
	}
	kept := list[:0]
	for k, i := range list {
		if last[i] == k {
			kept = append(kept, i)
		}
	}
	return kept
}

// expandDrains returns a history in which each gradual (non-atomic) drain is replaced by its dequeues.
//
// The second result gives each operation's original position in ops. It is nil if there was nothing to
// expand.
func expandDrains(ops []history.Op) (apart []history.Op, from []int) {
	apart, from = model.ApartFrom(ops)
	if from == nil {
		return apart, from
	}
	// Dequeues that were split off from the same drain share that drain's start and end times, but the
	// deciders need every event to have its own time. So renumber all events. Among events with equal times,
	// invocations go before completions.
	events := make([]*int, 0, 2*len(apart))
	for i := range apart {
		events = append(events, &apart[i].Invoke)
	}
	for i := range apart {
		if apart[i].Complete != history.Never {
			events = append(events, &apart[i].Complete)
		}
	}
	slices.SortStableFunc(events, func(a, b *int) int { return cmp.Compare(*a, *b) })
	for position, e := range events {
		*e = position
	}
	return apart, from
}

// drainSuccessors records the order in which elements were removed by clients that emptied the queue with a loop of
// dequeues. If such a loop returned group[i] and then group[j], entry i of the result is j. All other entries are
// noIndex.
//
// The callback dequeue returns the position of an element's dequeue, or noIndex.
func drainSuccessors[E any](ops []history.Op, group []E, dequeue func(E) int) []int32 {
	next := slices.Repeat([]int32{noIndex}, len(group))
	var drained []int32
	for i, e := range group {
		if by := dequeue(e); by != noIndex && isGradualDequeue(ops[by]) {
			drained = append(drained, int32(i))
		}
	}
	slices.SortFunc(drained, func(a, b int32) int { return cmp.Compare(dequeue(group[a]), dequeue(group[b])) })
	last := map[history.Value]int32{} // by drain: the index in group of its latest element so far
	for _, i := range drained {
		drain, _ := model.TurnOf(ops[dequeue(group[i])].In)
		if before, follows := last[drain]; follows {
			next[before] = i
		}
		last[drain] = i
	}
	return next
}

// isGradualDequeue reports whether op is one of the single dequeues into which the checker split a non-atomic
// drain, an operation that empties a queue one element at a time.
func isGradualDequeue(op history.Op) bool {
	drain, _ := model.TurnOf(op.In)
	return drain != history.Absent
}
