package models

import (
	"cmp"
	"slices"

	"senkei/history"
)

// Order builds a linearization of a history that Decide found legal. It includes an indeterminate dequeue
// only if that dequeue is assumed to have taken an element.
func (FIFOQueue) Order(ops []history.Op) []int {
	lined := true
	order := orderGradual(ops, func(ops []history.Op) []int {
		var moments []moment
		moments, lined = linearizeFIFO(ops)
		return sortMoments(moments)
	})
	if !lined {
		return orderDequeues(ops, orderPairs)
	}
	return order
}

// linearizeFIFO returns the linearization point of each operation on a FIFO queue. ok is false if an element
// was enqueued twice, or if non-atomic drains returned their elements in an impossible order.
func linearizeFIFO(ops []history.Op) (moments []moment, ok bool) {
	ops, q, ok := legalQueueHistory(ops, true)
	if !ok {
		return nil, false
	}
	elements, _ := q.scheduleDrains(ops)
	moments = q.emptyMoments(ops, elements)
	empties := moments
	remaining := make([]elementTimes, len(elements))
	for i, e := range elements {
		remaining[i] = q.newElementTimes(ops, e)
	}
	slices.SortFunc(remaining, func(a, b elementTimes) int { return cmp.Compare(a.dequeueStart, b.dequeueStart) })
	in, out, turn := 0, 0, 0
	// The queue is empty at each atomic drain, and at each dequeue that found nothing. These points cut time
	// into intervals. Each element enters and leaves within one interval, the earliest possible.
	for k := range len(empties) + 1 {
		group, rest := remaining, []elementTimes(nil)
		if k > 0 {
			in = empties[k-1].at
		}
		if k < len(empties) {
			group, rest = q.splitAt(empties[k], remaining)
		}
		// Put the elements of this interval in order. Drained elements, and elements that never leave, go
		// last.
		line, ok := sortTopologically(group, drainSuccessors(ops, group, func(s elementTimes) int { return s.dequeue }))
		if !ok {
			return nil, false
		}
		// Let each enqueue and dequeue take effect as early as that order allows. Thanks to the sort, none
		// has to wait beyond its own end.
		for _, i := range line {
			s := group[i]
			in, turn = max(in, s.enqueueStart), turn+1
			moments = append(moments, moment{at: in, kind: enqueueMoment, turn: turn, op: s.enqueue})
			if s.dequeue != noIndex && !s.drained {
				out = max(out, s.dequeueStart)
				moments = append(moments, moment{at: out, kind: dequeueMoment, turn: turn, op: s.dequeue})
			}
		}
		remaining = rest
	}
	return moments, true
}

// elementTimes bounds when one element entered a FIFO queue and when it left. The bounds are fine times:
// history times that are subdivided to order the elements within a drain (see fineTimeScale).
type elementTimes struct {
	enqueue, dequeue         int // positions in the history; noIndex if there was none
	drained                  bool
	enqueueStart, enqueueEnd int // the earliest and latest time at which the enqueue takes effect
	dequeueStart, dequeueEnd int // the earliest and latest time at which the dequeue takes effect
}

func (q *queueHistory) newElementTimes(ops []history.Op, e queueElement) elementTimes {
	s := elementTimes{
		enqueue:      e.enqueue,
		dequeue:      e.taker(),
		drained:      e.substep > 0,
		enqueueStart: q.fineTime(ops[e.enqueue].Invoke, 0),
		dequeueStart: history.Never,
		dequeueEnd:   history.Never,
	}
	if s.dequeue != noIndex {
		s.dequeueStart = max(q.fineTime(e.taken, e.substep), s.enqueueStart)
		// An indeterminate dequeue ends at Never. Use Never-1 instead, so that its element sorts before the
		// elements that never leave.
		s.dequeueEnd = min(q.fineTime(deadlineOf(ops[s.dequeue]), 0), history.Never-1)
	}
	if s.drained {
		s.dequeueEnd = s.dequeueStart
	}
	// An element enters before it leaves, so its enqueue is over by the time its dequeue ends.
	s.enqueueEnd = min(q.fineTime(e.entered, 0), s.dequeueEnd)
	return s
}

// splitAt divides the elements at m, a moment at which the queue is empty. It returns the elements that pass
// through the queue before m, and those that pass through after m. `elements` must be sorted by dequeueStart.
//
// The two halves can be put in order separately, because no element of the second half has to precede an
// element of the first. That is true even of two elements that one non-atomic drain returned: the drain's
// dequeues begin in order, so the split cannot reverse them.
func (q *queueHistory) splitAt(m moment, elements []elementTimes) (before, after []elementTimes) {
	n, _ := slices.BinarySearchFunc(elements, m.at+1, func(s elementTimes, at int) int {
		return cmp.Compare(s.dequeueStart, at)
	})
	if m.kind != drainMoment {
		return elements[:n], elements[n:]
	}
	d := q.drains[m.turn]
	var late []elementTimes
	for _, s := range elements[:n] {
		switch {
		case s.dequeueStart > q.fineTime(d.after, 0): // taken by the drain
		case s.enqueueStart > q.fineTime(d.first, 0):
			// This element was enqueued after one that the drain returned, so it cannot leave before the
			// drain.
			s.enqueueStart, s.dequeueStart = m.at+1, m.at+1
			late = append(late, s)
			continue
		default:
			s.dequeueEnd = min(s.dequeueEnd, q.fineTime(d.after, 0))
			s.enqueueEnd = min(s.enqueueEnd, s.dequeueEnd)
		}
		before = append(before, s)
	}
	copy(elements[len(before):n], late)
	return before, elements[len(before):]
}

// sortTopologically finds an order in which the elements of `group` can pass through the queue, and returns
// their indexes. ok is false if the constraints form a cycle. `group` must be sorted by dequeueStart.
//
// Element x goes before element y in three cases:
//
//   - x's enqueue ended before y's enqueue began.
//   - x's dequeue ended before y's dequeue began.
//   - A non-atomic drain returned y right after x. The caller says so by setting follower[x] to y, and all
//     other entries of `follower` to noIndex.
func sortTopologically(group []elementTimes, follower []int32) (line []int32, ok bool) {
	byBegan := indexesBy(group, func(s elementTimes) int { return s.enqueueStart })
	byEntered := indexesBy(group, func(s elementTimes) int { return s.enqueueEnd })
	byGone := indexesBy(group, func(s elementTimes) int { return s.dequeueEnd })
	line = make([]int32, 0, len(group))
	within := make([]int8, len(group)) // by element: conditions met, minus 1 until its drain predecessor is placed
	for _, i := range follower {
		if i != noIndex {
			within[i]--
		}
	}
	const both = 2
	advance := func(i int32) {
		within[i]++
		if within[i] == both {
			line = append(line, i)
		}
	}
	// An element joins `line`, the result, once all elements that must precede it have joined. The loop keeps
	// five cursors, which only ever move forward:
	//
	//   - `entered` and `gone` point at the waiting elements whose enqueue and whose dequeue end first.
	//   - `begun` and `taken` count the elements whose enqueue and whose dequeue began by those two ends.
	//   - `passed` counts the elements of `line` whose followers have been released.
	for begun, taken, passed, entered, gone := 0, 0, 0, 0, 0; len(line) < len(group); {
		for within[byEntered[entered]] == both {
			entered++
		}
		for within[byGone[gone]] == both {
			gone++
		}
		before := begun + taken + passed
		firstEnqueueEnd := group[byEntered[entered]].enqueueEnd
		for ; begun < len(group) && group[byBegan[begun]].enqueueStart <= firstEnqueueEnd; begun++ {
			advance(byBegan[begun])
		}
		for ; taken < len(group) && group[taken].dequeueStart <= group[byGone[gone]].dequeueEnd; taken++ {
			advance(int32(taken))
		}
		for ; passed < len(line); passed++ {
			if i := follower[line[passed]]; i != noIndex {
				advance(i)
			}
		}
		// If no cursor moved, the remaining elements wait for each other in a cycle.
		//
		// Such a cycle always involves the order within a drain. The other two constraints, on enqueue times
		// and on dequeue times, are interval orders: if x < y and u < v, then x < v or u < y. A cycle of
		// those constraints alone could therefore be shortened to two elements, one of which overtakes the
		// other. Decide has already checked that no element overtakes another.
		if begun+taken+passed == before {
			return nil, false
		}
	}
	return line, true
}

// indexesBy returns the indexes of group, sorted by the given key.
func indexesBy(group []elementTimes, position func(elementTimes) int) []int32 {
	indexes := make([]int32, len(group))
	for i := range indexes {
		indexes[i] = int32(i)
	}
	slices.SortFunc(indexes, func(a, b int32) int { return cmp.Compare(position(group[a]), position(group[b])) })
	return indexes
}
