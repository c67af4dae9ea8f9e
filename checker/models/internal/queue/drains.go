package queue

import (
	"cmp"
	"math"
	"slices"

	"senkei/checker/model"
	"senkei/checker/models/internal/decision"
	"senkei/history"
)

// This file lets the decision procedures for queues handle atomic drains. Such a drain removes all of the
// queue's elements at a single point in time.
//
// If a drain succeeded, we know which elements it took, and only have to choose its linearization point. The
// earliest possible point is always best.
//
// If a drain's outcome is unknown, we have to guess which elements it took. A guess that works proves the history
// legal. A guess that fails proves nothing, and must never be reported as a violation.

// A drain is a successful operation that removed all elements of a queue atomically. The struct records when that
// operation takes effect, and the bounds from which scheduleDrains computes that time.
type drain struct {
	op       int // position in the history
	least    int // lower bound on "after": the latest invocation of the drain and of its elements' enqueues
	first    int // the earliest completion of its elements' enqueues, or history.Never
	after    int // the invocation just after which it takes effect
	fineTime int // when it takes effect, as a fine time (see fineTimeScale)
}

// fineTimeScale subdivides the history's time. An operation that drains a queue removes all elements between
// two events, but a FIFO check still needs to know in which order those elements left.
//
// Think of a fine time as a number such as 7.2, which means substep 2 after time 7. If the first drain returns
// [a, b] just after time 7, then a leaves at 7.1, b leaves at 7.2, and the drain finishes at 7.3. The next drain
// does not start again at substep 1, but continues with higher substeps.
type fineTimeScale struct{ lastSubstep int } // the highest substep, later than those of all drains

// fineTime encodes a time in the history, and a substep after that time, as one integer. The results sort by
// time first and by substep second. Substep 0 is the given time itself.
func (s fineTimeScale) fineTime(time, substep int) int {
	if time == history.Never {
		return history.Never
	}
	return time*(s.lastSubstep+1) + substep
}

// drainsMax limits the number of drains that decideQueue handles, because the cost is quadratic.
const drainsMax = 1 << 12

// scheduleDrains chooses a linearization point for each drain, an operation that empties the queue. It returns an
// updated copy of q.elements, or a violation if some drain has no possible point.
//
// A drain that returned [1] can take effect only when the queue holds 1 and nothing else. scheduleDrains chooses
// the earliest such time, because other operations may need 1 to be gone. Here A found the queue empty, so A can
// take effect only after B has removed the 1:
//
//	enqueue 1          |--|
//	A: drain = []           |------|
//	B: drain = [1]            |------|
func (q *queueHistory) scheduleDrains(ops []history.Op) (elements []queueElement, violation *model.Decision) {
	elements = q.assignUnreturned(ops)
	q.lastSubstep = 1
	if len(q.drains) == 0 {
		return elements, nil
	}
	by := make(map[int]int, len(q.drains)) // by position: index in q.drains
	for i, d := range q.drains {
		by[d.op] = i
	}
	for _, e := range elements {
		if i, drained := by[e.dequeue]; drained {
			d := &q.drains[i]
			d.least, d.first = max(d.least, ops[e.enqueue].Invoke), min(d.first, e.entered)
		}
	}
	isDrained := func(e queueElement) bool { _, drained := by[e.dequeue]; return drained }
	held := filterPresent(slices.DeleteFunc(slices.Clone(elements), isDrained))
	if violation := q.placeDrains(ops, held); violation != nil {
		return elements, violation
	}
	q.assignSubsteps(ops, elements)
	return elements, nil
}

// placeDrains sets the time at which each drain takes effect (drain.after), and sorts q.drains by that time. It
// returns a violation if some drain has no possible time.
//
// A drain returns everything in the queue, so it cannot take effect while the queue holds an element that it did
// not return. "held" lists the elements that no drain returned, as filtered and sorted by filterPresent.
func (q *queueHistory) placeDrains(ops []history.Op, held []queueElement) *model.Decision {
	spans, placed := mergeSpans(held), make([]drain, 0, len(q.drains))
	put := func(d *drain, from int) *model.Decision {
		d.after = firstEmpty(spans, from)
		if ops[d.op].Complete < d.after {
			return new(q.refuteDrain(ops, held, *d))
		}
		return nil
	}
	// First place each drain by itself, at the earliest time when none of the elements in "held" has to be in the
	// queue.
	for i := range q.drains {
		if violation := put(&q.drains[i], q.drains[i].least); violation != nil {
			return violation
		}
	}
	// Then order the drains among themselves. Take a drain d that can go first. Another drain that is set to take
	// effect before d, but after one of d's elements was certainly enqueued, would have returned that element too.
	// So postpone that drain until d has taken effect.
	for left := slices.Clone(q.drains); len(left) > 0; {
		next := nextReadyDrain(left)
		if next == noIndex {
			return new(decision.Violationf(nil,
				"of some drains none can have come first, because each had to find something that another one returned"))
		}
		d := left[next]
		left = slices.Delete(left, next, next+1)
		placed = append(placed, d)
		for i := range left {
			if o := &left[i]; d.first < o.after && o.after < d.after {
				if violation := put(o, d.after); violation != nil {
					return violation
				}
			}
		}
	}
	slices.SortStableFunc(placed, func(a, b drain) int { return cmp.Compare(a.after, b.after) })
	q.drains = placed
	return nil
}

// nextReadyDrain returns the index of a drain that can take effect before all the other given drains, or
// noIndex if there is none.
//
// Drain A cannot go first if, at A's time, the queue already holds an element that drain B returned. A would
// have returned that element too, so B has to remove it first.
func nextReadyDrain(left []drain) int {
	first, second := math.MaxInt, math.MaxInt // the two smallest values of drain.first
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

// assignSubsteps orders the elements that were removed by drains, the operations that empty the queue in one step.
// Those elements leave at the same time, but a FIFO check needs to know which one left first. So each element gets
// a tie-breaking number, its substep. elements and q.drains are updated in place.
//
// For a drain that returned [a, b], a might get substep 1 and b substep 2. Substep 3 then marks the point at which
// the queue is empty. The numbering continues from one drain to the next.
func (q *queueHistory) assignSubsteps(ops []history.Op, elements []queueElement) {
	enqueued := make(map[history.Value]int, len(elements))
	for i, e := range elements {
		enqueued[ops[e.enqueue].In.Value] = i
	}
	substeps := make([]int, len(q.drains))
	substep := 0
	for i, d := range q.drains {
		for v := range ops[d.op].Out.Value.Elements() {
			substep++
			e := &elements[enqueued[v]]
			e.taken, e.substep = d.after, substep
		}
		substep++
		substeps[i] = substep
		substep++ // leave a substep free just after the drain
	}
	q.lastSubstep = substep + 1
	for i := range q.drains {
		q.drains[i].fineTime = q.fineTime(q.drains[i].after, substeps[i])
	}
}

// refuteDrain returns the violation for a drain that should have returned more elements. A drain takes everything
// in the queue, yet for as long as d ran, the queue held some element that d did not return.
func (q *queueHistory) refuteDrain(ops []history.Op, held []queueElement, d drain) model.Decision {
	for _, e := range held {
		if v := ops[e.enqueue].In.Value; e.entered < ops[d.op].Invoke && ops[d.op].Complete < e.taken {
			return violationForElements(ops, []history.Value{v}, []int{d.op},
				"a drain did not return %s, which was in the queue as long as it ran", v)
		}
	}
	return decision.Violationf(nil, "a drain returned %s, but something else was always in the queue while it ran",
		ops[d.op].Out.Value)
}

// decide returns the first of these violations that it finds, and otherwise declares the history legal:
//
//   - A drain has no time at which it can take effect.
//   - The queue is FIFO, and an element overtook an older one.
//   - A dequeue returned nothing, although the queue was never empty while it ran.
//
// It assumes that indeterminate drains had no effect, unless q.drainTakesAny is set.
func (q *queueHistory) decide(ops []history.Op) model.Decision {
	elements, violation := q.scheduleDrains(ops)
	if violation != nil {
		return *violation
	}
	if q.fifo {
		if first, second, found := decision.FindInversion(q.rankEnqueues(ops, elements)); found {
			return refuteOvertaking(ops, elements, elements[first.Position], elements[second.Position])
		}
	}
	return q.decideEmpties(ops, elements)
}

// decideQueue decides the history of a queue with distinct elements. The queue is FIFO if inOrder is set, and
// unordered otherwise.
//
// Nobody knows which elements an indeterminate drain took, so a history with such drains may need three
// passes:
//
//  1. Assume that the drains took nothing. If that gives a legal order, the history is legal.
//  2. Let the drains take any elements at any times. A violation that is found even then is real.
//  3. Guess what each drain took; see guessIndeterminateDrains. If the guess works, the history is legal.
//     Otherwise it is left undecided.
func decideQueue(ops []history.Op, inOrder bool) (model.Decision, bool) {
	q, violation, applies := newQueueHistory(ops)
	q.fifo = inOrder
	applies = applies && len(q.drains) <= drainsMax
	if !applies || violation != nil {
		return decision.OrZero(violation), applies
	}
	d := q.decide(ops)
	if !d.Legal && q.indeterminateDrain != noIndex {
		generous := q
		generous.drainTakesAny = true
		d = generous.decide(ops)
		if d.Legal {
			return d, q.guessIndeterminateDrains(ops) != nil
		}
	}
	if d.Proof == nil || len(q.drains) == 0 {
		return d, true
	}
	// d.Proof is a subset of the history that should be illegal by itself, but with drains it may not be. Say that
	// a drain had to take effect late, because it had to wait for some element. If the subset omits that element,
	// the same drain can take effect sooner, and the violation may disappear.
	//
	// So check the subset by itself. If it turns out to be legal, use the whole history as the proof instead.
	some := proofOps(ops, d)
	if q, violation, _ := newQueueHistory(some); violation == nil {
		q.fifo = inOrder
		if q.decide(some).Legal {
			return model.Decision{Why: d.Why}, true
		}
	}
	return d, true
}

// proofOps returns the operations in d's proof. If d.Parts restricts the proof to certain queue elements, the
// operations are trimmed to match. With only element 1, for example, a drain that returned [1, 2] becomes a
// drain that returned [1].
func proofOps(ops []history.Op, d model.Decision) []history.Op {
	some := make([]history.Op, 0, len(d.Proof))
	for _, i := range d.Proof {
		if op, touches := ops[i].Within(d.Parts); touches {
			some = append(some, op)
		}
	}
	return some
}

// legalQueueHistory prepares a legal history for building its linearization. It returns the operations to order,
// and the same operations arranged by element. ok is false if decideQueue cannot decide the history.
//
// Normally the returned operations are just ops. Sometimes, however, elements vanish from the queue, and the
// only explanation is that a drain of unknown outcome took them. legalQueueHistory then returns a copy of ops in
// which that drain has succeeded and returned those elements.
func legalQueueHistory(ops []history.Op, inOrder bool) (_ []history.Op, q queueHistory, ok bool) {
	q, _, ok = newQueueHistory(ops)
	q.fifo = inOrder
	if ok && q.indeterminateDrain != noIndex && !q.decide(ops).Legal {
		ops = q.guessIndeterminateDrains(ops)
		ok = ops != nil
	}
	return ops, q, ok
}

// guessIndeterminateDrains tries to make the history legal by guessing which elements were removed by the
// drains of unknown outcome. It fills in one drain's result at a time, and stops as soon as the history is
// legal. It updates q and returns the amended copy of ops, or nil if a violation remains.
func (q *queueHistory) guessIndeterminateDrains(ops []history.Op) []history.Op {
	ops = slices.Clone(ops)
	for legal := false; !legal; legal = q.decide(ops).Legal {
		if q.indeterminateDrain == noIndex {
			return nil
		}
		d := &ops[q.indeterminateDrain]
		d.Outcome, d.Out.Value, d.Complete = history.OK, q.guessDrainResult(ops), history.Never-1
		inOrder := q.fifo
		recalled, violation, distinct := newQueueHistory(ops)
		if violation != nil || !distinct {
			return nil // the drain may have taken a duplicate whose enqueue is indeterminate
		}
		*q = recalled
		q.fifo = inOrder
	}
	return ops
}

// guessDrainResult guesses which elements were taken by the first drain of unknown outcome, and returns them as a
// list.
//
// Say that x was enqueued, no operation returned x, and yet a dequeue found the queue empty at time 10. The drain
// may be what removed x. The guess is that the drain took effect as late as it could, here just before time 10. It
// then took x, and every other element that had been enqueued by then and that no operation returned.
func (q *queueHistory) guessDrainResult(ops []history.Op) history.Value {
	// Find each element's deadline for leaving the queue. If a drain, or a dequeue that found nothing, began
	// after x was enqueued, then x is gone by the end of that operation. In a FIFO queue, x is also gone once
	// a newer element has been dequeued.
	ends := newSuffixMinTree(len(ops))
	for _, i := range q.empties {
		ends.add(i, ops[i].Complete)
	}
	for _, d := range q.drains {
		ends.add(d.op, ops[d.op].Complete)
	}
	var returned, left []queueElement
	for _, e := range q.elements {
		if e.dequeue == noIndex {
			left = append(left, e)
			continue
		}
		returned = append(returned, e)
		if q.fifo {
			ends.add(e.enqueue, ops[e.dequeue].Complete)
		}
	}
	until := history.Never
	left = slices.DeleteFunc(left, func(e queueElement) bool {
		by := ends.earliestEndFrom(firstInvokedAfter(ops, e.entered))
		if by > ops[q.indeterminateDrain].Invoke {
			until = min(until, by)
		}
		return by < ops[q.indeterminateDrain].Invoke
	})
	for _, s := range mergeSpans(filterPresent(returned)) {
		if s.from < until && until < s.to {
			until = s.from
		}
	}
	slices.SortFunc(left, func(a, b queueElement) int { return cmp.Compare(a.entered, b.entered) })
	var took []history.Value
	for _, e := range left {
		if ops[e.enqueue].Invoke < until {
			took = append(took, ops[e.enqueue].In.Value)
		}
	}
	return history.List(took...)
}
