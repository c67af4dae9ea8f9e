package queue

import (
	"cmp"
	"slices"
	"sort"

	"senkei/history"
)

// This file helps the Order functions for queues and stacks to build a linearization. Those functions choose the
// point at which each operation takes effect, and then sort the operations by those points.
//
// Some helpers identify a point in time by the index of the operation that began then. For example, 3 stands for
// the time when ops[3] began.

// moment is the linearization point of an operation on a queue or stack.
type moment struct {
	at   int        // primary sort key, on a scale that the caller chooses, such as fine times
	kind momentKind // second sort key
	turn int        // third sort key
	op   int        // position in the history
}

type momentKind uint8

const (
	drainMoment momentKind = iota
	emptyMoment
	enqueueMoment
	dequeueMoment
)

// sortMoments sorts moments in place, and returns the positions of their operations in that order.
func sortMoments(moments []moment) []int {
	slices.SortFunc(moments, func(a, b moment) int {
		return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.kind, b.kind), cmp.Compare(a.turn, b.turn),
			cmp.Compare(a.op, b.op))
	})
	order := make([]int, len(moments))
	for i, m := range moments {
		order[i] = m.op
	}
	return order
}

// emptyMoments returns the points in the linearization at which the queue must be empty, in time order. There is
// one for each atomic drain, which leaves the queue empty, and one for each dequeue that found nothing. Each
// such dequeue takes effect as soon as the queue can be empty.
//
// elements must already record which elements the dequeues of unknown outcome took; see assignUnreturned.
func (q queueHistory) emptyMoments(ops []history.Op, elements []queueElement) []moment {
	spans := mergeSpans(filterPresent(elements))
	moments := make([]moment, 0, len(q.drains)+len(q.empties)+2*len(elements))
	for k, d := range q.drains {
		moments = append(moments, moment{at: d.fineTime, kind: drainMoment, turn: k, op: d.op})
	}
	for k, i := range q.empties {
		moments = append(moments, moment{
			at:   q.fineTime(firstEmpty(spans, ops[i].Invoke), q.lastSubstep),
			kind: emptyMoment,
			turn: k,
			op:   i,
		})
	}
	slices.SortFunc(moments, func(a, b moment) int {
		return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.turn, b.turn))
	})
	return moments
}

// taker returns the position of the operation that removes e from the queue, or noIndex if e stays there. Usually
// this is the dequeue or drain that returned e. If no operation returned e, it is the operation of unknown outcome
// that is assumed to have taken e, if there is one.
func (e queueElement) taker() int {
	if e.dequeue == noIndex {
		return e.assumedTaker
	}
	return e.dequeue
}

// In the code below, moment i is the time at which ops[i] was invoked. Moment len(ops) comes after all
// operations.

// endedBy reports whether ops[op] completed before the given moment.
func endedBy(ops []history.Op, op, moment int) bool {
	return moment == len(ops) || ops[op].Complete < ops[moment].Invoke
}

// firstInvokedAfter returns the index of the first operation that was invoked after the given time, or
// len(ops) if there is none.
func firstInvokedAfter(ops []history.Op, time int) int {
	return sort.Search(len(ops), func(i int) bool { return ops[i].Invoke > time })
}
