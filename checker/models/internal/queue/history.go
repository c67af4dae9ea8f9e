package queue

import (
	"cmp"
	"slices"

	"senkei/checker/model"
	"senkei/checker/models/internal/decision"
	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// This file holds the code that the decision procedures for queues and stacks share. The main idea is that an
// element is certainly present from the end of its enqueue to the start of its dequeue. The queue can be
// empty only outside all those intervals.
//
// An element is called unreturned if it was enqueued, but no dequeue or drain returned it. Such an element is
// either still in the queue, or was taken by a dequeue or drain whose outcome is unknown.

// noIndex marks a missing position or index.
const noIndex = -1

// pastParticiple gives the word for each operation in messages such as "3 was dequeued twice".
var pastParticiple = map[history.Func]string{
	history.Enqueue: "enqueued", history.Dequeue: "dequeued", history.Drain: "drained", history.Push: "pushed",
	history.Pop: "popped",
}

// queueElement is one element of a queue or stack, in a history in which no value is inserted twice.
type queueElement struct {
	enqueue, dequeue int // positions in the history; noIndex if there was none
	assumedTaker     int // position of the indeterminate dequeue assigned to it, or noIndex
	// The element is certainly in the queue between these two times:
	//
	//   - entered is the end of its enqueue.
	//   - taken is the start of its dequeue, or history.Never if it has none. For an element that an
	//     atomic drain removed, taken is when the drain takes effect.
	entered, taken int
	substep        int // its place among the drained elements (see fineTimeScale), or 0 if it was not drained
}

// queueHistory is the history of a queue, arranged by element. It also serves for stacks, with push
// as enqueue and pop as dequeue.
type queueHistory struct {
	elements []queueElement // the elements known to have been enqueued, by the start of their enqueues
	empties  []int          // positions of dequeues that found nothing
	// indeterminateDequeues holds the positions of the dequeues whose outcome is unknown. Each of them may
	// have taken one of the elements that no other operation returned.
	indeterminateDequeues []int
	drains                []drain // the acknowledged drains
	// indeterminateDrain is the position of the first drain whose outcome is unknown, or noIndex. Such a
	// drain may or may not have emptied the queue.
	indeterminateDrain int
	// drainTakesAny says what to assume about the drain of unknown outcome. If it is false, that drain took
	// nothing.
	//
	// If it is true, the drain may take any element that no other operation returned, each at a different time.
	// This allows everything that the drain could have done, and more. So a history that fails even under this
	// assumption is certainly illegal.
	drainTakesAny bool
	fifo          bool // whether the queue is FIFO
	fineTimeScale
}

// newQueueHistory arranges ops by element. This works only if all elements are distinct. If one was enqueued twice,
// the last result is false, and q is meaningless.
//
// It returns a violation if an element was returned twice, was returned before it was enqueued, or was returned but
// never enqueued.
func newQueueHistory(ops []history.Op) (q queueHistory, violation *model.Decision, applies bool) {
	q.indeterminateDrain = noIndex
	// out maps each returned element to the first operation that returned it.
	out := make(map[history.Value]firstRemoval, inspect.CountFunc(ops, history.Dequeue)+inspect.CountFunc(ops, history.Pop))
	for i, op := range ops {
		switch {
		case op.Outcome == history.Failed || inspect.IsInsertion(op):
			continue
		case op.In.F == history.Drain && inspect.IsAcked(op):
			q.drains = append(q.drains, drain{op: i, least: op.Invoke, first: history.Never})
			if found := op.Out.Value; !found.IsList() && found != history.Absent && violation == nil {
				violation = new(decision.Violationf([]int{i}, "a drain returned %s, which is not a list", found))
			}
		case !inspect.IsRemoval(op) && op.In.F != history.Drain:
			return q, nil, false
		case op.In.F == history.Drain && q.indeterminateDrain == noIndex:
			q.indeterminateDrain = i
		case inspect.IsRemoval(op) && !inspect.IsAcked(op):
			q.indeterminateDequeues = append(q.indeterminateDequeues, i)
		case inspect.IsRemoval(op) && op.Out.Value == history.Absent:
			q.empties = append(q.empties, i)
		}
		for v := range (*removal)(&ops[i]).all {
			if first, again := out[v]; !again {
				out[v] = firstRemoval{by: i}
			} else if violation == nil {
				violation = new(violationForElements(ops, []history.Value{v}, nil, "%s was %s twice",
					v, pastParticiple[ops[first.by].In.F]))
			}
		}
	}
	applies = q.indexElements(ops, out)
	if !applies || violation != nil {
		return q, violation, applies
	}
	matched := 0 // how many of the returned elements have an enqueue
	for _, e := range q.elements {
		if e.dequeue == noIndex {
			continue
		}
		matched++
		if ops[e.dequeue].Complete < ops[e.enqueue].Invoke {
			in, out := ops[e.enqueue].In, ops[e.dequeue].In
			return q, new(violationForElements(ops, []history.Value{in.Value}, nil, "%s was %s before it was %s",
				in.Value, pastParticiple[out.F], pastParticiple[in.F])), true
		}
	}
	if matched == len(out) {
		return q, nil, true
	}
	for i, op := range ops {
		for v := range (*removal)(&ops[i]).all {
			if !out[v].hasEnqueue {
				return q, new(violationForElements(ops, []history.Value{v}, nil,
					"%s was %s, which nobody had put there", v, pastParticiple[op.In.F])), true
			}
		}
	}
	return q, nil, true
}

// removal wraps an operation, so that callers can iterate over the elements that it removed.
type removal history.Op

// all yields the elements that op returned. It yields nothing unless op is an acknowledged
// dequeue, pop or drain.
func (op *removal) all(yield func(history.Value) bool) {
	switch {
	case op.Outcome != history.OK:
	case op.In.F == history.Drain:
		op.Out.Value.Elements()(yield)
	case inspect.IsRemoval(history.Op(*op)) && op.Out.Value != history.Absent:
		yield(op.Out.Value)
	}
}

// firstRemoval records, for one element, the first dequeue or drain that returned it.
type firstRemoval struct {
	by         int  // its position
	hasEnqueue bool // whether the element has an enqueue
}

// indexElements fills in q.elements. It returns false if an element was enqueued twice.
//
// removals maps each element that left the queue to the first dequeue or drain that returned it.
// indexElements sets an entry's hasEnqueue field when it finds the element's enqueue.
func (q *queueHistory) indexElements(ops []history.Op, removals map[history.Value]firstRemoval) (applies bool) {
	left := map[history.Value]bool{} // the unreturned elements
	q.elements = make([]queueElement, 0, inspect.CountFunc(ops, history.Enqueue)+inspect.CountFunc(ops, history.Push))
	for i, op := range ops {
		if op.Outcome == history.Failed || !inspect.IsInsertion(op) {
			continue
		}
		e := queueElement{
			enqueue: i, dequeue: noIndex, assumedTaker: noIndex, entered: inspect.Deadline(op), taken: history.Never,
		}
		d, returned := removals[op.In.Value]
		switch {
		case returned && d.hasEnqueue, left[op.In.Value] && inspect.IsAcked(op):
			return false
		case returned:
			e.dequeue, e.taken = d.by, ops[d.by].Invoke
			removals[op.In.Value] = firstRemoval{by: d.by, hasEnqueue: true}
		case inspect.IsAcked(op):
			left[op.In.Value] = true
		default:
			// The enqueue's outcome is unknown, and no operation returned its element. Assume that it never
			// happened. This is safe, because a legal order stays legal if we delete the enqueue, together with any
			// dequeue of unknown outcome that took the element.
			continue
		}
		q.elements = append(q.elements, e)
	}
	return true
}

// proofAround returns a subset of the history that demonstrates a violation, given the positions of the
// operations at fault. So that the subset makes sense on its own, it also has all other operations on the
// same elements, and the indeterminate dequeues that might have taken those elements.
func proofAround(ops []history.Op, positions ...int) []int {
	var elements []history.Value
	var empties []int
	for _, i := range positions {
		switch op := ops[i]; {
		case inspect.IsInsertion(op):
			elements = append(elements, op.In.Value)
		case inspect.IsRemoval(op) && op.Out.Value != history.Absent:
			elements = append(elements, op.Out.Value)
		default:
			empties = append(empties, i)
		}
	}
	return proofForElements(ops, elements, empties)
}

// proofForElements returns the positions of the operations that prove a violation involving the given elements:
//
//   - The enqueues of those elements, except failed ones, and the dequeues and drains that returned them.
//   - The dequeues at the positions in empties, which found the queue empty.
//   - If one of the elements was never returned, the dequeues and drains of unknown outcome that may have taken
//     it. These count only if they began before the last of the removals above ended.
func proofForElements(ops []history.Op, elements []history.Value, empties []int) []int {
	proof := slices.Clone(empties)
	returned := make(map[history.Value]bool, len(elements)) // by element: whether an operation returned it
	for _, v := range elements {
		returned[v] = false
	}
	last := noIndex // latest end of a dequeue in the proof
	for _, i := range empties {
		last = max(last, ops[i].Complete)
	}
	for i, op := range ops {
		if _, stays := returned[op.In.Value]; inspect.IsInsertion(op) && stays && op.Outcome != history.Failed {
			proof = append(proof, i)
		}
		for v := range (*removal)(&ops[i]).all {
			if _, stays := returned[v]; stays {
				proof = append(proof, i)
				returned[v], last = true, max(last, op.Complete)
			}
		}
	}
	for _, back := range returned {
		if !back {
			return append(proof, indeterminateRemovalsBefore(ops, last)...)
		}
	}
	return proof
}

// violationForElements returns a violation whose proof consists of the operations on the given elements, plus the
// operations at the positions in missedBy. The proof also has the dequeues and drains of unknown outcome that may
// have taken one of the elements.
//
// Use missedBy for an operation that should have returned one of the elements but did not, such as a dequeue that
// wrongly found the queue empty.
func violationForElements(
	ops []history.Op, elements []history.Value, missedBy []int, why string, args ...any,
) model.Decision {
	return restrictToElements(ops, elements, decision.Violationf(proofForElements(ops, elements, missedBy), why, args...))
}

// restrictToElements hides irrelevant elements from the results of the drains in d's proof. A drain empties the
// queue, so it may return many elements. Say that a drain returned [1, 2], and the violation concerns only element
// 1. The enqueue of 2 is not in the proof, so 2 would seem to come from nowhere.
//
// It returns d with d.Parts set to elements, which tells the checker to ignore all other elements. If the proof
// has no drain, it returns d unchanged.
func restrictToElements(ops []history.Op, elements []history.Value, d model.Decision) model.Decision {
	if slices.ContainsFunc(d.Proof, func(i int) bool { return ops[i].In.F == history.Drain }) {
		for _, v := range elements {
			d.Parts = append(d.Parts, string(v))
		}
	}
	return d
}

// indeterminateRemovalsBefore returns the positions of the dequeues and drains of unknown outcome that began
// before the given time.
func indeterminateRemovalsBefore(ops []history.Op, time int) []int {
	var removals []int
	for i, op := range ops {
		if op.Invoke < time && !inspect.IsInsertion(op) && op.Outcome == history.Unknown {
			removals = append(removals, i)
		}
	}
	return removals
}

// assignUnreturned decides which elements were taken by the dequeues of unknown outcome, and returns a copy of
// q.elements that records the choice. It chooses among the elements that no operation returned. The dequeue that
// began first takes the oldest of them, and so on, until the dequeues run out. If q.drainTakesAny is set, only the
// dequeues that began before the drain of unknown outcome get a turn, and that drain takes all the rest.
//
// If any choice makes the history legal, this one does. Say that 1 was enqueued before 2, and neither was returned.
// A result that requires 2 to be gone, such as a dequeue that finds the queue empty, requires 1 to be gone too. So
// nothing is lost by removing 1 first.
func (q queueHistory) assignUnreturned(ops []history.Op) []queueElement {
	elements := slices.Clone(q.elements)
	var left []*queueElement
	for i := range elements {
		if elements[i].dequeue == noIndex {
			left = append(left, &elements[i])
		}
	}
	slices.SortFunc(left, func(a, b *queueElement) int { return cmp.Compare(a.entered, b.entered) })
	dequeues := q.indeterminateDequeues
	for k, e := range left {
		switch {
		// Choose the operation that removes e. There are two candidates, both of unknown outcome: the next unused
		// dequeue, and the drain if q.drainTakesAny is set. Take whichever began first, so that e leaves as early
		// as possible.
		case q.drainTakesAny && (k >= len(dequeues) || q.indeterminateDrain < dequeues[k]):
			e.assumedTaker = q.indeterminateDrain
		case k < len(dequeues):
			e.assumedTaker = dequeues[k]
		default:
			return elements
		}
		e.taken = ops[e.assumedTaker].Invoke
	}
	return elements
}

// mayHaveRemovedBy reports whether an operation of unknown outcome might have removed an element by the given
// time. A dequeue counts if it began before that time. To be on the safe side, a drain counts no matter when
// it began.
func (q queueHistory) mayHaveRemovedBy(ops []history.Op, time int) bool {
	if q.indeterminateDrain != noIndex {
		return true
	}
	return len(q.indeterminateDequeues) > 0 && ops[q.indeterminateDequeues[0]].Invoke < time
}

// describeNeverEmpty says that a dequeue cannot have found the queue empty. It may be the last step of a drain.
func describeNeverEmpty(op history.Op) string {
	if drain, _ := model.TurnOf(op.In); drain != history.Absent {
		return "a drain did not return all the elements that were still in the queue"
	}
	return "a dequeue returned nothing, but the queue was never empty while it ran"
}

// decideEmpties reports a violation if a dequeue returned nothing, although the queue was never empty while
// that dequeue ran. elements must already account for indeterminate dequeues; see assignUnreturned.
func (q queueHistory) decideEmpties(ops []history.Op, elements []queueElement) model.Decision {
	held := filterPresent(elements)
	spans := mergeSpans(held)
	for _, i := range q.empties {
		if ops[i].Complete < firstEmpty(spans, ops[i].Invoke) {
			why := describeNeverEmpty(ops[i])
			if cover := q.coveringElements(ops, held, i); cover != nil {
				return violationForElements(ops, cover, []int{i}, "%s", why)
			}
			return decision.Violationf(nil, "%s", why)
		}
	}
	return model.Decision{Legal: true}
}

// filterPresent returns the elements that were certainly in the queue for some time, sorted by the end of
// their enqueues. It leaves out an element whose dequeue began before its enqueue ended, because that element
// may have passed through in an instant.
func filterPresent(elements []queueElement) []queueElement {
	held := slices.DeleteFunc(slices.Clone(elements), func(e queueElement) bool { return e.taken < e.entered })
	slices.SortFunc(held, func(a, b queueElement) int { return cmp.Compare(a.entered, b.entered) })
	return held
}

// span is an open interval during which the queue was certainly non-empty.
type span struct{ from, to int }

// mergeSpans merges the intervals during which the given elements were certainly present. It returns disjoint
// spans in time order. The elements must come from filterPresent.
func mergeSpans(held []queueElement) []span {
	spans := make([]span, 0, len(held))
	for _, e := range held {
		if last := len(spans) - 1; last >= 0 && e.entered < spans[last].to {
			spans[last].to = max(spans[last].to, e.taken)
		} else {
			spans = append(spans, span{e.entered, e.taken})
		}
	}
	return spans
}

// firstEmpty returns the earliest time, at or after "from", at which the queue may be empty. The spans are
// the disjoint intervals, in time order, during which the queue is certainly non-empty.
//
// If "from" lies inside a span, the result is the end of that span. Otherwise it is "from" itself.
func firstEmpty(spans []span, from int) int {
	after, _ := slices.BinarySearchFunc(spans, from, func(s span, at int) int { return cmp.Compare(s.from, at) })
	if after > 0 {
		return max(from, spans[after-1].to)
	}
	return from
}

// coveringElements explains why ops[dequeue] should not have found the queue empty. It returns the fewest
// elements that, between them, keep the queue occupied for as long as that dequeue runs. It picks them from
// "held", the result of filterPresent.
//
// It returns nil if an indeterminate dequeue may have taken one of them, because those elements alone would
// then not prove the violation.
func (q queueHistory) coveringElements(ops []history.Op, held []queueElement, dequeue int) []history.Value {
	var cover []history.Value
	for next, until := 0, ops[dequeue].Invoke; until < ops[dequeue].Complete; {
		best := queueElement{taken: -1}
		for ; next < len(held) && held[next].entered <= until; next++ {
			if held[next].taken > best.taken {
				best = held[next]
			}
		}
		until = best.taken
		cover = append(cover, ops[best.enqueue].In.Value)
		if best.dequeue == noIndex && q.mayHaveRemovedBy(ops, ops[dequeue].Complete) {
			return nil
		}
	}
	return cover
}
