package models

import (
	"cmp"
	"slices"
	"sort"

	"senkei/history"
)

// moment is where an operation on a queue takes effect.
type moment struct {
	at   int        // a rank, see ranks; or, where nothing was drained, twice a position, and one more for right behind it
	kind momentKind // decides at the same moment
	turn int        // decides between operations of one kind
	op   int        // position in the history
}

type momentKind uint8

const (
	takesAll momentKind = iota
	findsNothing
	comesIn
	goesOut
)

// inTime sorts moments and returns their operations.
func inTime(moments []moment) []int {
	slices.SortFunc(moments, func(a, b moment) int {
		return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.kind, b.kind), cmp.Compare(a.turn, b.turn), cmp.Compare(a.op, b.op))
	})
	order := make([]int, len(moments))
	for i, m := range moments {
		order[i] = m.op
	}
	return order
}

// emptyMoments returns a moment for each operation that found nothing, sorted by time. The moment
// is right after the operation began, or else right after the first later point at which the queue
// may have been empty, given how the elements are handed out. The drains' moments are included.
func (q queueStory) emptyMoments(ops []history.Op, elements []queued) []moment {
	spans := joined(heldOf(elements))
	moments := make([]moment, 0, len(q.drains)+len(q.empties)+2*len(elements))
	for k, d := range q.drains {
		moments = append(moments, moment{at: d.rank, kind: takesAll, turn: k, op: d.op})
	}
	for k, i := range q.empties {
		moments = append(moments, moment{at: q.of(firstEmpty(spans, ops[i].Invoke), q.behind), kind: findsNothing, turn: k, op: i})
	}
	slices.SortFunc(moments, func(a, b moment) int { return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.turn, b.turn)) })
	return moments
}

// taker returns the position of the operation that took the element, or nowhere.
func (e queued) taker() int {
	if e.dequeue == nowhere {
		return e.lost
	}
	return e.dequeue
}

// A moment is the beginning of an operation, by its position among all; the last moment, by
// their number, comes after all operations.

// skips are numbers from 0 on, of which some are left out. The way to the next one that is not
// is halved each time (Tarjan and van Leeuwen, "Worst-case analysis of set union algorithms",
// Journal of the ACM 31, 1984).
type skips []int32

// newSkips returns the numbers from 0 to n.
func newSkips(n int) skips {
	s := make(skips, n+1)
	for i := range s {
		s[i] = int32(i)
	}
	return s
}

// from returns the first number from one on that is not left out. The last one never is.
func (s skips) from(i int) int {
	for int(s[i]) != i {
		s[i] = s[s[i]]
		i = int(s[i])
	}
	return i
}

// skip leaves a number out.
func (s skips) skip(i int) { s[i] = int32(i + 1) }

// skipAll leaves out the numbers from one up to, but not including, another.
func (s skips) skipAll(from, until int) {
	for i := s.from(from); i < until; i = s.from(i) {
		s.skip(i)
	}
}

// endedBy reports whether one of ops was known to have ended by a moment.
func endedBy(ops []history.Op, op, moment int) bool {
	return moment == len(ops) || ops[op].Complete < ops[moment].Invoke
}

// firstBehind returns the first moment after a position in the history.
func firstBehind(ops []history.Op, position int) int {
	return sort.Search(len(ops), func(i int) bool { return ops[i].Invoke > position })
}
