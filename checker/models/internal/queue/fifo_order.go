package queue

import (
	"cmp"
	"slices"

	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// OrderFIFO builds a linearization of a history that DecideFIFO found legal. It includes an indeterminate dequeue
// only if that dequeue is assumed to have taken an element.
func OrderFIFO(ops []history.Op) []int {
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
	// The queue must be empty at certain points: after each atomic drain, and at each dequeue that found
	// nothing. No element can stay in the queue across such a point, so handle the intervals between these
	// points one at a time. splitAt assigns each element to the earliest interval in which it can enter and
	// leave.
	for k := range len(empties) + 1 {
		group, rest := remaining, []elementTimes(nil)
		if k > 0 {
			in = empties[k-1].at
		}
		if k < len(empties) {
			group, rest = q.splitAt(empties[k], remaining)
		}
		// Choose the order in which the elements in group pass through the queue. Elements that stay until the
		// queue is drained, or that never leave, go last.
		line, ok := sortTopologically(group, drainSuccessors(ops, group, func(s elementTimes) int { return s.dequeue }))
		if !ok {
			return nil, false
		}
		// Go through the elements in queue order, and let each operation take effect as early as it can. An enqueue
		// has to wait for its own invocation and for the previous enqueue, and likewise for a dequeue. No operation
		// has to wait beyond its own end, because sortTopologically chose an order that respects real time.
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

// elementTimes holds the earliest and latest times at which one element can enter a FIFO queue and leave it. All
// times have been converted with fineTimeScale.fineTime, which makes room for several steps between two events of
// the history.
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
		// A dequeue of unknown outcome has no end, so inspect.Deadline returns Never. But dequeueEnd == Never is
		// reserved for elements that stay in the queue for good, and those must sort last. So use Never-1.
		s.dequeueEnd = min(q.fineTime(inspect.Deadline(ops[s.dequeue]), 0), history.Never-1)
	}
	if s.drained {
		s.dequeueEnd = s.dequeueStart
	}
	// The enqueue must take effect before the dequeue does. So if the dequeue ends first, its end is the
	// deadline for the enqueue too.
	s.enqueueEnd = min(q.fineTime(e.entered, 0), s.dequeueEnd)
	return s
}

// splitAt divides the elements at m, a moment at which the queue is empty. It returns the elements that pass
// through the queue before m, and those that pass through after m. elements must be sorted by dequeueStart.
//
// No element in "after" has to precede an element in "before", so the caller can order the two lists separately.
func (q *queueHistory) splitAt(m moment, elements []elementTimes) (before, after []elementTimes) {
	// Take the elements whose dequeues have begun by m. This respects the order of a client that empties the queue
	// in a loop, because the dequeues of that loop begin in the order in which they must take effect.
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
			// The drain d, which empties the queue, returned an element that was enqueued before the element s.
			// That older element was ahead of s until the drain, so s cannot have left before the drain. Nor was s
			// in the queue during the drain, or the drain would have returned it. So s must both enter and leave
			// after the drain.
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

// sortTopologically finds an order in which the elements of group can pass through the queue, and returns
// their indexes. ok is false if the constraints form a cycle. group must be sorted by dequeueStart.
//
// Element x goes before element y in three cases:
//
//   - x's enqueue ended before y's enqueue began.
//   - x's dequeue ended before y's dequeue began.
//   - A non-atomic drain returned y right after x. The caller says so by setting follower[x] to y, and all
//     other entries of follower to noIndex.
func sortTopologically(group []elementTimes, follower []int32) (order []int32, ok bool) {
	byEnqueueStart := indexesBy(group, func(s elementTimes) int { return s.enqueueStart })
	byEnqueueEnd := indexesBy(group, func(s elementTimes) int { return s.enqueueEnd })
	byDequeueEnd := indexesBy(group, func(s elementTimes) int { return s.dequeueEnd })
	order = make([]int32, 0, len(group))
	// This is Kahn's algorithm: repeatedly output an element whose predecessors have all been output. There can be
	// quadratically many edges, so we do not build them. Instead, we track each kind of predecessor as a whole.
	//
	// blockedBy[i] counts the kinds of predecessor that element i is still waiting for. Every element waits for
	// earlier enqueues and for earlier dequeues, which makes two. An element that is listed in follower also
	// waits for the element that it follows, which makes three.
	blockedBy := slices.Repeat([]int8{2}, len(group))
	for _, i := range follower {
		if i != noIndex {
			blockedBy[i]++
		}
	}
	unblock := func(i int32) {
		blockedBy[i]--
		if blockedBy[i] == 0 {
			order = append(order, i)
		}
	}
	// The loop below scans several sorted lists. Its cursors only move forward, so it takes linear time in total.
	var (
		enqueueEnding int // cursor in byEnqueueEnd: the remaining element whose enqueue ends first
		dequeueEnding int // cursor in byDequeueEnd: the remaining element whose dequeue ends first
		nextEnqueue   int // cursor in byEnqueueStart: the next element that waits for earlier enqueues
		nextDequeue   int // cursor in group: the next element that waits for earlier dequeues
		nextOutput    int // cursor in order: the next element whose follower is to be unblocked
	)
	for len(order) < len(group) {
		for blockedBy[byEnqueueEnd[enqueueEnding]] == 0 {
			enqueueEnding++
		}
		for blockedBy[byDequeueEnd[dequeueEnding]] == 0 {
			dequeueEnding++
		}
		progress := nextEnqueue + nextDequeue + nextOutput
		// Among the elements that are not yet in order, find the enqueue that ends first. An enqueue that began
		// by that time has no earlier enqueue left to wait for, so unblock its element.
		firstEnqueueEnd := group[byEnqueueEnd[enqueueEnding]].enqueueEnd
		for nextEnqueue < len(group) && group[byEnqueueStart[nextEnqueue]].enqueueStart <= firstEnqueueEnd {
			unblock(byEnqueueStart[nextEnqueue])
			nextEnqueue++
		}
		// Among the elements that are not yet in order, find the dequeue that ends first. A dequeue that began by
		// that time has no earlier dequeue left to wait for, so unblock its element.
		firstDequeueEnd := group[byDequeueEnd[dequeueEnding]].dequeueEnd
		for ; nextDequeue < len(group) && group[nextDequeue].dequeueStart <= firstDequeueEnd; nextDequeue++ {
			unblock(int32(nextDequeue))
		}
		// If a client that emptied the queue got x and then y, then y has to wait for x. So for each x that was
		// newly added to order, unblock its y.
		for ; nextOutput < len(order); nextOutput++ {
			if i := follower[order[nextOutput]]; i != noIndex {
				unblock(i)
			}
		}
		// If this round unblocked nothing, the remaining elements wait for each other in a cycle, and no order
		// exists.
		//
		// Only the constraints in follower can cause this. If the times of enqueues and dequeues formed a cycle
		// by themselves, they would also form a cycle of just two elements, because real-time order is an interval
		// order. In other words, one element would have overtaken another, and DecideFIFO has already checked for that.
		if nextEnqueue+nextDequeue+nextOutput == progress {
			return nil, false
		}
	}
	return order, true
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
