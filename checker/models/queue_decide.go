package models

import (
	"cmp"
	"slices"

	"senkei/checker/model"
	"senkei/history"
)

// comesBy reports whether op brings an element, to a queue or a stack.
func comesBy(op history.Op) bool { return op.In.F == history.Enqueue || op.In.F == history.Push }

// goesBy reports whether op takes an element away.
func goesBy(op history.Op) bool { return op.In.F == history.Dequeue || op.In.F == history.Pop }

// wordOf says what was done to an element.
var wordOf = map[history.Func]string{
	history.Enqueue: "enqueued", history.Dequeue: "dequeued", history.Drain: "drained", history.Push: "pushed", history.Pop: "popped",
}

// queued is one element of a queue, or a stack, into which no element came twice.
type queued struct {
	enqueue, dequeue int // positions in the history; nowhere if there was none
	lost             int // position of the dequeue of unknown outcome that took it, or nowhere
	// entered is when it was in the queue for certain, unless taken out, and taken when
	// it may first have been taken out: the end of the enqueue, the beginning of the
	// dequeue, history.Never if there was none. A drain takes it right behind taken.
	entered, taken int
	turn           int // of what drains took: see ranks; else 0
}

// queueStory is what happened to a queue, or to a stack: a push counts as an enqueue there, and a
// pop as a dequeue.
type queueStory struct {
	elements []queued // by the beginning of the enqueue, those only that are known to have come
	empties  []int    // positions of dequeues that found nothing
	// lost holds the positions of dequeues of unknown outcome. Each may have taken an
	// element that no other dequeue returned.
	lost   []int
	drains []drain // whose result is known
	// lostDrain is the position of the first drain of unknown outcome, or nowhere, and generous
	// whether that is to take whatever no other operation returned, at any moments.
	lostDrain int
	generous  bool
	inOrder   bool // whether elements leave in the order in which they came
	ranks
}

// newQueueStory collects what happened to each element. If an element was enqueued twice, applies is false, and the
// story says nothing. Otherwise, wrong is set if an element came out twice, or before it was enqueued.
//
// An enqueue of unknown outcome whose element did not come out is left out: if there is a
// legal order, there is one without it, and without the dequeue of unknown outcome that
// may have taken the element there.
func newQueueStory(ops []history.Op) (q queueStory, wrong *model.Decision, applies bool) {
	q.lostDrain = nowhere
	out := make(map[history.Value]taking, count(ops, history.Dequeue)+count(ops, history.Pop)) // by element
	for i, op := range ops {
		switch {
		case op.Outcome == history.Failed || comesBy(op):
			continue
		case op.In.F == history.Drain && told(op):
			q.drains = append(q.drains, drain{op: i, least: op.Invoke, first: history.Never})
			if found := op.Out.Value; !found.IsList() && found != history.Absent && wrong == nil {
				wrong = new(refuted([]int{i}, "a drain returned %s, which is not a list", found))
			}
		case !goesBy(op) && op.In.F != history.Drain:
			return q, nil, false
		case op.In.F == history.Drain && q.lostDrain == nowhere:
			q.lostDrain = i
		case goesBy(op) && !told(op):
			q.lost = append(q.lost, i)
		case goesBy(op) && op.Out.Value == history.Absent:
			q.empties = append(q.empties, i)
		}
		for v := range (*takings)(&ops[i]).all {
			if first, again := out[v]; !again {
				out[v] = taking{by: i}
			} else if wrong == nil {
				wrong = new(refutedBy(ops, []history.Value{v}, nil, "%s was %s twice", v, wordOf[ops[first.by].In.F]))
			}
		}
	}
	if applies = q.enter(ops, out); !applies || wrong != nil {
		return q, wrong, applies
	}
	for _, e := range q.elements {
		if e.dequeue != nowhere && ops[e.dequeue].Complete < ops[e.enqueue].Invoke {
			in, out := ops[e.enqueue].In, ops[e.dequeue].In
			return q, new(refutedBy(ops, []history.Value{in.Value}, nil, "%s was %s before it was %s", in.Value, wordOf[out.F], wordOf[in.F])), true
		}
	}
	for i, op := range ops {
		for v := range (*takings)(&ops[i]).all {
			if !out[v].came {
				return q, new(refutedBy(ops, []history.Value{v}, nil, "%s was %s, which nobody had put there", v, wordOf[op.In.F])), true
			}
		}
	}
	return q, nil, true
}

// takings is an operation seen as what it takes out.
type takings history.Op

// all yields the elements that it returned.
func (op *takings) all(yield func(history.Value) bool) {
	switch {
	case op.Outcome != history.OK:
	case op.In.F == history.Drain:
		op.Out.Value.Elements()(yield)
	case goesBy(history.Op(*op)) && op.Out.Value != history.Absent:
		yield(op.Out.Value)
	}
}

// taking is the first operation that returned an element.
type taking struct {
	by   int  // its position
	came bool // whether somebody had put the element there
}

// enter gathers the elements, given what returned each, and notes there which of them came.
func (q *queueStory) enter(ops []history.Op, out map[history.Value]taking) (applies bool) {
	left := map[history.Value]bool{} // the elements that nothing returned
	q.elements = make([]queued, 0, count(ops, history.Enqueue)+count(ops, history.Push))
	for i, op := range ops {
		if op.Outcome == history.Failed || !comesBy(op) {
			continue
		}
		e := queued{enqueue: i, dequeue: nowhere, lost: nowhere, entered: endOf(op), taken: history.Never}
		d, returned := out[op.In.Value]
		switch {
		case returned && d.came, left[op.In.Value] && told(op):
			return false
		case returned:
			e.dequeue, e.taken = d.by, ops[d.by].Invoke
			out[op.In.Value] = taking{by: d.by, came: true}
		case told(op):
			left[op.In.Value] = true
		default:
			continue
		}
		q.elements = append(q.elements, e)
	}
	return true
}

// entire returns the positions of some operations, with all others on the same elements, and
// with the dequeues of unknown outcome that may not be left out.
func entire(ops []history.Op, some ...int) []int {
	var elements []history.Value
	var empties []int
	for _, i := range some {
		switch op := ops[i]; {
		case comesBy(op):
			elements = append(elements, op.In.Value)
		case goesBy(op) && op.Out.Value != history.Absent:
			elements = append(elements, op.Out.Value)
		default:
			empties = append(empties, i)
		}
	}
	return concerning(ops, elements, empties)
}

// concerning returns the positions of all operations on some elements, and of some that found
// nothing, with the dequeues of unknown outcome that may not be left out.
func concerning(ops []history.Op, elements []history.Value, empties []int) []int {
	proof := slices.Clone(empties)
	returned := make(map[history.Value]bool, len(elements)) // by element: whether something returned it
	for _, v := range elements {
		returned[v] = false
	}
	last := nowhere // end of a dequeue that stays
	for _, i := range empties {
		last = max(last, ops[i].Complete)
	}
	for i, op := range ops {
		if _, stays := returned[op.In.Value]; comesBy(op) && stays && op.Outcome != history.Failed {
			proof = append(proof, i)
		}
		for v := range (*takings)(&ops[i]).all {
			if _, stays := returned[v]; stays {
				proof = append(proof, i)
				returned[v], last = true, max(last, op.Complete)
			}
		}
	}
	for _, back := range returned {
		if !back {
			return append(proof, lostBefore(ops, last)...)
		}
	}
	return proof
}

// refutedBy is the decision that ops are not linearizable, shown by what happened to some
// elements, and by some operations that found none of them.
func refutedBy(ops []history.Op, elements []history.Value, empties []int, why string, args ...any) model.Decision {
	return within(ops, elements, refuted(concerning(ops, elements, empties), why, args...))
}

// within names the elements that a proof is about, if it has a drain: that may have taken others.
func within(ops []history.Op, elements []history.Value, d model.Decision) model.Decision {
	if slices.ContainsFunc(d.Proof, func(i int) bool { return ops[i].In.F == history.Drain }) {
		for _, v := range elements {
			d.Parts = append(d.Parts, string(v))
		}
	}
	return d
}

// lostBefore returns the dequeues of unknown outcome that began before a position.
func lostBefore(ops []history.Op, position int) []int {
	var lost []int
	for i, op := range ops {
		if op.Invoke < position && !comesBy(op) && op.Outcome == history.Unknown {
			lost = append(lost, i)
		}
	}
	return lost
}

// handOut lets the dequeues of unknown outcome take elements that no other one returned: the
// first dequeue takes the element that was in the queue first, and so on.
//
// No other choice is better. If n elements must be gone by some moment, n of these dequeues must
// have begun by then, and so the first n have. If an element must be gone by a deadline, so must
// all elements that were in the queue before it. In a FIFO queue, that is because they leave before
// it. In any queue, it holds if the deadline is a dequeue that finds the queue empty.
func (q queueStory) handOut(ops []history.Op) []queued {
	elements := slices.Clone(q.elements)
	var left []*queued
	for i := range elements {
		if elements[i].dequeue == nowhere {
			left = append(left, &elements[i])
		}
	}
	slices.SortFunc(left, func(a, b *queued) int { return cmp.Compare(a.entered, b.entered) })
	for k, e := range left {
		switch {
		case q.generous && (k >= len(q.lost) || q.lostDrain < q.lost[k]):
			e.lost = q.lostDrain
		case k < len(q.lost):
			e.lost = q.lost[k]
		default:
			return elements
		}
		e.taken = ops[e.lost].Invoke
	}
	return elements
}

// lostBy reports whether a dequeue of unknown outcome may have taken something by then.
func (q queueStory) lostBy(ops []history.Op, position int) bool {
	return q.lostDrain != nowhere || len(q.lost) > 0 && ops[q.lost[0]].Invoke < position
}

// decideEmpties looks for a dequeue that found nothing although there was always something
// in the queue while it ran, if the elements are handed out like this.
func (q queueStory) decideEmpties(ops []history.Op, elements []queued) model.Decision {
	held := heldOf(elements)
	spans := joined(held)
	for _, i := range q.empties {
		if ops[i].Complete < firstEmpty(spans, ops[i].Invoke) {
			const why = "a dequeue returned nothing, but the queue was never empty while it ran"
			if cover := q.covering(ops, held, i); cover != nil {
				return refutedBy(ops, cover, []int{i}, why)
			}
			return refuted(nil, why)
		}
	}
	return model.Decision{Legal: true}
}

// heldOf returns the elements that were in the queue for certain at some time, by when they
// had entered.
func heldOf(elements []queued) []queued {
	held := slices.DeleteFunc(slices.Clone(elements), func(e queued) bool { return e.taken < e.entered })
	slices.SortFunc(held, func(a, b queued) int { return cmp.Compare(a.entered, b.entered) })
	return held
}

// span is a time in which something was in the queue for certain: after from, before to.
type span struct{ from, to int }

// joined returns the times in which any of held was in the queue, in their order.
func joined(held []queued) []span {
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

// firstEmpty returns the first position from which, or right after which, the queue may have
// been empty.
func firstEmpty(spans []span, from int) int {
	after, _ := slices.BinarySearchFunc(spans, from, func(s span, at int) int { return cmp.Compare(s.from, at) })
	if after > 0 {
		return max(from, spans[after-1].to)
	}
	return from
}

// covering returns as few elements as cover the time of an operation that found nothing, one of
// which is always held; nil if one of these may have been taken by a dequeue of unknown outcome, so
// that the proof counts these.
func (q queueStory) covering(ops []history.Op, held []queued, empty int) []history.Value {
	var cover []history.Value
	for next, until := 0, ops[empty].Invoke; until < ops[empty].Complete; {
		best := queued{taken: -1}
		for ; next < len(held) && held[next].entered <= until; next++ {
			if held[next].taken > best.taken {
				best = held[next]
			}
		}
		until = best.taken
		cover = append(cover, ops[best.enqueue].In.Value)
		if best.dequeue == nowhere && q.lostBy(ops, ops[empty].Complete) {
			return nil
		}
	}
	return cover
}
