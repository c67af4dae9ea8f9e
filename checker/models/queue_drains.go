package models

import (
	"cmp"
	"math"
	"slices"

	"senkei/checker/model"
	"senkei/history"
)

// drain is one whose result is known. It takes everything at one moment, right behind the
// beginning of some operation.
type drain struct {
	op    int // position in the history
	least int // the beginning behind which it can come at the earliest: its own, or of the enqueue of something that it took
	first int // the end of an enqueue of something that it took, the first one; history.Never if there is none
	after int // the beginning behind which it comes
	rank  int // see ranks
}

// ranks number the moments of a history with drains. Each event has a rank, and the drains that
// take effect right after an event follow it. A drain has one rank for each element that it took,
// in their order, and then one of its own.
type ranks struct{ behind int } // the last turn behind an event, after all drains

// of returns the rank of a position, or of a turn behind it.
func (r ranks) of(position, turn int) int {
	if position == history.Never {
		return history.Never
	}
	return position*(r.behind+1) + turn
}

// drainsMax is the most drains that are decided: it takes time with the square of their number.
const drainsMax = 1 << 12

// settle returns the elements, those that no dequeue returned handed out to the dequeues of
// unknown outcome (see handOut), and finds out when each drain took effect: as early as it can.
//
// That is the best choice. A drain can come at a moment at which nothing else is in the queue for
// certain, and what it took is there until then. The later it comes, the longer it keeps other
// drains waiting, and dequeues that found nothing.
//
// Of two drains, one must come after the other if something that the other one took was in the
// queue for certain by the time at which it can come at the earliest. Take this example, in
// which 1 is in the queue before either drain begins:
//
//	enqueue 1       |--|
//	drain = []           |------|
//	drain = [1]            |------|
//
// The first drain can only come once the second one took 1, right behind the beginning of that.
func (q *queueStory) settle(ops []history.Op) (elements []queued, wrong *model.Decision) {
	elements = q.handOut(ops)
	if q.behind = 1; len(q.drains) == 0 {
		return elements, nil
	}
	by := make(map[int]int, len(q.drains)) // index of the drain at a position of the history
	for i, d := range q.drains {
		by[d.op] = i
	}
	for _, e := range elements {
		if i, drained := by[e.dequeue]; drained {
			d := &q.drains[i]
			d.least, d.first = max(d.least, ops[e.enqueue].Invoke), min(d.first, e.entered)
		}
	}
	isDrained := func(e queued) bool { _, drained := by[e.dequeue]; return drained }
	held := heldOf(slices.DeleteFunc(slices.Clone(elements), isDrained))
	if wrong := q.place(ops, held); wrong != nil {
		return elements, wrong
	}
	q.take(ops, elements)
	return elements, nil
}

// place finds a moment for each drain, given the elements that others took, and sorts the drains
// by these moments.
func (q *queueStory) place(ops []history.Op, held []queued) *model.Decision {
	spans, placed := joined(held), make([]drain, 0, len(q.drains))
	put := func(d *drain, from int) *model.Decision {
		if d.after = firstEmpty(spans, from); ops[d.op].Complete < d.after {
			return new(q.missed(ops, held, *d))
		}
		return nil
	}
	for i := range q.drains {
		if wrong := put(&q.drains[i], q.drains[i].least); wrong != nil {
			return wrong
		}
	}
	for left := slices.Clone(q.drains); len(left) > 0; {
		next := ready(left)
		if next == nowhere {
			return new(refuted(nil, "of some drains none can have come first, because each had to find something that another one returned"))
		}
		d := left[next]
		left = slices.Delete(left, next, next+1)
		placed = append(placed, d)
		for i := range left {
			if o := &left[i]; d.first < o.after && o.after < d.after {
				if wrong := put(o, d.after); wrong != nil {
					return wrong
				}
			}
		}
	}
	slices.SortStableFunc(placed, func(a, b drain) int { return cmp.Compare(a.after, b.after) })
	q.drains = placed
	return nil
}

// ready returns the index of a drain before which no other one has to come, or nowhere.
func ready(left []drain) int {
	first, second := math.MaxInt, math.MaxInt // of all ends
	for _, d := range left {
		if d.first < first {
			first, second = d.first, first
		} else {
			second = min(second, d.first)
		}
	}
	return slices.IndexFunc(left, func(d drain) bool {
		others := first
		if d.first == first {
			others = second
		}
		return others >= d.after
	})
}

// take gives ranks to the drains, and to what they took.
func (q *queueStory) take(ops []history.Op, elements []queued) {
	enqueued := make(map[history.Value]int, len(elements))
	for i, e := range elements {
		enqueued[ops[e.enqueue].In.Value] = i
	}
	turns := make([]int, len(q.drains))
	turn := 0
	for i, d := range q.drains {
		for v := range ops[d.op].Out.Value.Elements() {
			turn++
			e := &elements[enqueued[v]]
			e.taken, e.turn = d.after, turn
		}
		turn++
		turns[i] = turn
		turn++ // for what comes right behind the drain
	}
	q.behind = turn + 1
	for i := range q.drains {
		q.drains[i].rank = q.of(q.drains[i].after, turns[i])
	}
}

// missed explains that something else was in the queue as long as a drain ran.
func (q *queueStory) missed(ops []history.Op, held []queued, d drain) model.Decision {
	for _, e := range held {
		if v := ops[e.enqueue].In.Value; e.entered < ops[d.op].Invoke && ops[d.op].Complete < e.taken {
			return refutedBy(ops, []history.Value{v}, []int{d.op}, "a drain did not return %s, which was in the queue as long as it ran", v)
		}
	}
	return refuted(nil, "a drain returned %s, but something else was always in the queue while it ran", ops[d.op].Out.Value)
}

// decide answers for a queue, in whose story drains of unknown outcome did not happen.
func (q *queueStory) decide(ops []history.Op) model.Decision {
	elements, wrong := q.settle(ops)
	if wrong != nil {
		return *wrong
	}
	if q.inOrder {
		if first, second, found := crossed(q.ranked(ops, elements)); found {
			return overtaken(ops, elements, elements[first.op], elements[second.op])
		}
	}
	return q.decideEmpties(ops, elements)
}

// decideQueue decides whether ops are legal for a queue; for a FIFO queue if inOrder is set.
//
// A violation without the drains of unknown outcome is one if it stays so however much such a drain
// may have taken, at any moments. Else there may be moments at which they explain everything, see
// recalled.
func decideQueue(ops []history.Op, inOrder bool) (model.Decision, bool) {
	q, wrong, applies := newQueueStory(ops)
	q.inOrder = inOrder
	if applies = applies && len(q.drains) <= drainsMax; !applies || wrong != nil {
		return verdictOf(wrong), applies
	}
	d := q.decide(ops)
	if !d.Legal && q.lostDrain != nowhere {
		generous := q
		generous.generous = true
		if d = generous.decide(ops); d.Legal {
			return d, q.recall(ops) != nil
		}
	}
	if d.Proof == nil || len(q.drains) == 0 {
		return d, true
	}
	// A drain comes as early as it can, which may be earlier where other elements are left out.
	some := provenBy(ops, d)
	if q, wrong, _ := newQueueStory(some); wrong == nil {
		q.inOrder = inOrder
		if q.decide(some).Legal {
			return model.Decision{Why: d.Why}, true
		}
	}
	return d, true
}

// provenBy returns what a proof consists of.
func provenBy(ops []history.Op, d model.Decision) []history.Op {
	some := make([]history.Op, 0, len(d.Proof))
	for _, i := range d.Proof {
		if op, touches := ops[i].Within(d.Parts); touches {
			some = append(some, op)
		}
	}
	return some
}

// explained returns ops, which are legal, and their story, with what drains of unknown outcome must have
// taken. It fails where decideQueue does not apply.
func explained(ops []history.Op, inOrder bool) (_ []history.Op, q queueStory, ok bool) {
	q, _, ok = newQueueStory(ops)
	if q.inOrder = inOrder; ok && q.lostDrain != nowhere && !q.decide(ops).Legal {
		ops = q.recall(ops)
		ok = ops != nil
	}
	return ops, q, ok
}

// recall lets the first drain of unknown outcome return what it may have taken, and likewise the next
// ones, as long as there is a violation. It returns what comes of ops, or nil if there still is one.
func (q *queueStory) recall(ops []history.Op) []history.Op {
	ops = slices.Clone(ops)
	for legal := false; !legal; legal = q.decide(ops).Legal {
		if q.lostDrain == nowhere {
			return nil
		}
		d := &ops[q.lostDrain]
		d.Outcome, d.Out.Value, d.Complete = history.OK, q.tookAll(ops), history.Never-1
		inOrder := q.inOrder
		recalled, wrong, distinct := newQueueStory(ops)
		if wrong != nil || !distinct {
			return nil // it may have taken another one of some equal elements, which is not known to have come
		}
		*q = recalled
		q.inOrder = inOrder
	}
	return ops
}

// tookAll returns what the first drain of unknown outcome may have taken. It comes as late as it can
// before the first moment, after it began, by which something that nobody returned must be gone; and
// it takes what need not have been gone before it began.
func (q *queueStory) tookAll(ops []history.Op) history.Value {
	ends := newEarliest(len(ops)) // of what returned nothing or, in order, something that came in later
	for _, i := range q.empties {
		ends.add(i, ops[i].Complete)
	}
	for _, d := range q.drains {
		ends.add(d.op, ops[d.op].Complete)
	}
	var returned, left []queued
	for _, e := range q.elements {
		if e.dequeue == nowhere {
			left = append(left, e)
			continue
		}
		returned = append(returned, e)
		if q.inOrder {
			ends.add(e.enqueue, ops[e.dequeue].Complete)
		}
	}
	until := history.Never
	left = slices.DeleteFunc(left, func(e queued) bool {
		by := ends.from(firstBehind(ops, e.entered))
		if by > ops[q.lostDrain].Invoke {
			until = min(until, by)
		}
		return by < ops[q.lostDrain].Invoke
	})
	for _, s := range joined(heldOf(returned)) {
		if s.from < until && until < s.to {
			until = s.from
		}
	}
	slices.SortFunc(left, func(a, b queued) int { return cmp.Compare(a.entered, b.entered) })
	var took []history.Value
	for _, e := range left {
		if ops[e.enqueue].Invoke < until {
			took = append(took, ops[e.enqueue].In.Value)
		}
	}
	return history.List(took...)
}
