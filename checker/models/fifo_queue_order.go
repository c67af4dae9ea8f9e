package models

import (
	"cmp"
	"slices"

	"senkei/history"
)

// Order returns an order in three steps. A dequeue of unknown outcome stands in it if it was
// handed an element, see handOut.
//
// First, each dequeue that found nothing gets a moment at which no element is in the queue
// for certain. An element that must go after a moment comes after it, and all others come and
// go before it. So the moments part the elements into groups, and each group has its time.
//
// Then the elements of each group are put in line: x goes before y if x's enqueue ended before y's
// began, or if x's dequeue ended before y's began. Here an enqueue ends at the latest when its
// element is taken out, and a dequeue begins at the earliest with its element's enqueue. Elements
// that are never taken out go last. Both relations are interval orders: if x is before y, and u
// before v, then x is before v or u before y. So a shortest cycle in their union would have two
// elements, one overtaking the other, and Decide has ruled that out. Neither relation leads from a
// group into an earlier one: if x comes and goes after a moment, so does everything that x is
// before.
//
// Last, each enqueue takes effect as soon as it has begun, its group's time has come and those
// in line before it have; each dequeue does so likewise, and after its enqueue. Nothing that
// it waits for begins after it ended, because of the line.
//
// A drain is such a moment too. What it took belongs to the group before it, and has come last
// there. An element that may come and go before the drain or after it, but that came in after
// something that was drained, must do so after it.
//
// The dequeues of a gradual drain have to stand in the line in their turn. That is a third relation, of
// which a ring may have any number of elements: here two drains overtake each other.
//
//	enqueue 1, 2, 3, 4   one after the other
//	drain = [2,3]        |-------|
//	drain = [4,1]          |-------|
//
// So what Decide has ruled out is not enough, and it asks for the line itself. Since a dequeue begins no
// sooner than those before it, none of this relation leads into an earlier group either.
func (FIFOQueue) Order(ops []history.Op) []int {
	lined := true
	order := orderGradual(ops, func(ops []history.Op) []int {
		var moments []moment
		moments, lined = lineUp(ops)
		return inTime(moments)
	})
	if !lined {
		return orderDequeues(ops, orderPairs)
	}
	return order
}

// lineUp finds the moment of each operation. It fails if there is no line, which takes gradual drains, or if
// something was enqueued twice.
func lineUp(ops []history.Op) (moments []moment, ok bool) {
	ops, q, ok := explained(ops, true)
	if !ok {
		return nil, false
	}
	elements, _ := q.settle(ops)
	moments = q.emptyMoments(ops, elements)
	empties := moments
	stays := make([]stay, len(elements))
	for i, e := range elements {
		stays[i] = q.newStay(ops, e)
	}
	slices.SortFunc(stays, func(a, b stay) int { return cmp.Compare(a.taken, b.taken) })
	in, out, turn := 0, 0, 0
	for k := range len(empties) + 1 {
		group, rest := stays, []stay(nil)
		if k > 0 {
			in = empties[k-1].at
		}
		if k < len(empties) {
			group, rest = q.partAt(empties[k], stays)
		}
		line, ok := inLine(group, followers(ops, group, func(s stay) int { return s.dequeue }))
		if !ok {
			return nil, false
		}
		for _, i := range line {
			s := group[i]
			in, turn = max(in, s.began), turn+1
			moments = append(moments, moment{at: in, kind: comesIn, turn: turn, op: s.enqueue})
			if s.dequeue != nowhere && !s.drained {
				out = max(out, s.taken)
				moments = append(moments, moment{at: out, kind: goesOut, turn: turn, op: s.dequeue})
			}
		}
		stays = rest
	}
	return moments, true
}

// stay is when an element came into a FIFO queue and went out of it, in ranks.
type stay struct {
	enqueue, dequeue int // positions in the history; nowhere if there was none
	drained          bool
	began, entered   int // of the enqueue: where it began, and by when it had taken effect
	taken, gone      int // so of the dequeue
}

func (q *queueStory) newStay(ops []history.Op, e queued) stay {
	s := stay{enqueue: e.enqueue, dequeue: e.taker(), drained: e.turn > 0, began: q.of(ops[e.enqueue].Invoke, 0), taken: history.Never, gone: history.Never}
	if s.dequeue != nowhere {
		s.taken = max(q.of(e.taken, e.turn), s.began)
		// One of unknown outcome is before those that are never taken out, all the same.
		s.gone = min(q.of(endOf(ops[s.dequeue]), 0), history.Never-1)
	}
	if s.drained {
		s.gone = s.taken
	}
	s.entered = min(q.of(e.entered, 0), s.gone)
	return s
}

// partAt parts elements, which come by taken, into those that come and go before a moment and
// those that do so after it.
func (q *queueStory) partAt(m moment, stays []stay) (before, after []stay) {
	n, _ := slices.BinarySearchFunc(stays, m.at+1, func(s stay, at int) int { return cmp.Compare(s.taken, at) })
	if m.kind != takesAll {
		return stays[:n], stays[n:]
	}
	d := q.drains[m.turn]
	var late []stay
	for _, s := range stays[:n] {
		switch {
		case s.taken > q.of(d.after, 0): // by the drain
		case s.began > q.of(d.first, 0):
			s.began, s.taken = m.at+1, m.at+1
			late = append(late, s)
			continue
		default:
			s.gone = min(s.gone, q.of(d.after, 0))
			s.entered = min(s.entered, s.gone)
		}
		before = append(before, s)
	}
	copy(stays[len(before):n], late)
	return before, stays[len(before):]
}

// inLine returns the indexes of the elements of a group, which come by taken, in line, given for each
// the one that has to follow it somewhere; and false if there is no line.
//
// An element is next if no other one that is left must be before it: it began to come before
// any of these had entered, and it may have been taken before any of these was gone. As the
// line grows, both bounds only rise.
func inLine(group []stay, follower []int32) (line []int32, ok bool) {
	byBegan := indexesBy(group, func(s stay) int { return s.began })
	byEntered := indexesBy(group, func(s stay) int { return s.entered })
	byGone := indexesBy(group, func(s stay) int { return s.gone })
	line = make([]int32, 0, len(group))
	within := make([]int8, len(group)) // how many of the two bounds let it be next, without what it follows
	for _, i := range follower {
		if i != nowhere {
			within[i]--
		}
	}
	const both = 2
	advance := func(i int32) {
		if within[i]++; within[i] == both {
			line = append(line, i)
		}
	}
	for begun, taken, passed, entered, gone := 0, 0, 0, 0, 0; len(line) < len(group); {
		for within[byEntered[entered]] == both {
			entered++
		}
		for within[byGone[gone]] == both {
			gone++
		}
		before := begun + taken + passed
		for ; begun < len(group) && group[byBegan[begun]].began <= group[byEntered[entered]].entered; begun++ {
			advance(byBegan[begun])
		}
		for ; taken < len(group) && group[taken].taken <= group[byGone[gone]].gone; taken++ {
			advance(int32(taken))
		}
		for ; passed < len(line); passed++ {
			if i := follower[line[passed]]; i != nowhere {
				advance(i)
			}
		}
		if begun+taken+passed == before {
			return nil, false
		}
	}
	return line, true
}

// indexesBy returns the indexes of the elements, sorted by a position.
func indexesBy(group []stay, position func(stay) int) []int32 {
	indexes := make([]int32, len(group))
	for i := range indexes {
		indexes[i] = int32(i)
	}
	slices.SortFunc(indexes, func(a, b int32) int { return cmp.Compare(position(group[a]), position(group[b])) })
	return indexes
}
