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
		// Choose the order in which the elements in `group` pass through the queue. Elements that stay until the
		// queue is drained, or that never leave, go last.
		line, ok := sortTopologically(group, drainSuccessors(ops, group, func(s elementTimes) int { return s.dequeue }))
		if !ok {
			return nil, false
		}
		// Go through the elements in queue order, and let each enqueue and dequeue take effect as early as it
		// can: once it has begun, and the previous element's has taken effect. That is never after the
		// operation's own end, because sortTopologically respects real time.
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

// elementTimes bounds when one element entered a FIFO queue and when it left. The bounds are on the scale of
// fineTimeScale, which adds substeps between the history's events, so that elements that are drained at the same
// time still leave one after the other.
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
	// The enqueue must take effect before the dequeue does. So if the dequeue ends first, its end is the
	// deadline for the enqueue too.
	s.enqueueEnd = min(q.fineTime(e.entered, 0), s.dequeueEnd)
	return s
}

// splitAt divides the elements at m, a moment at which the queue is empty. It returns the elements that pass
// through the queue before m, and those that pass through after m. `elements` must be sorted by dequeueStart.
//
// The caller can order the two halves separately, because no element of the second half has to precede an
// element of the first. Take a non-atomic drain that returned [1, 2], for example. Its dequeue of 1 begins
// before its dequeue of 2, so if 2 is in the first half, 1 is there too.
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
			// The drain at m empties the queue, and returns some element that is older than s. So s cannot have
			// left before the drain, because the older element was still ahead of it. The drain did not return s
			// either. That leaves only one option: s both enters and leaves after the drain.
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
func sortTopologically(group []elementTimes, follower []int32) (order []int32, ok bool) {
	byEnqueueStart := indexesBy(group, func(s elementTimes) int { return s.enqueueStart })
	byEnqueueEnd := indexesBy(group, func(s elementTimes) int { return s.enqueueEnd })
	byDequeueEnd := indexesBy(group, func(s elementTimes) int { return s.dequeueEnd })
	order = make([]int32, 0, len(group))
	// met[i] counts the conditions that element i has met, and the element is ready at 2. An element that
	// follows another one in a drain has a third condition, so its count starts at -1.
	met := make([]int8, len(group))
	for _, i := range follower {
		if i != noIndex {
			met[i]--
		}
	}
	const ready = 2
	advance := func(i int32) {
		met[i]++
		if met[i] == ready {
			order = append(order, i)
		}
	}
	// This is Kahn's algorithm, without building the edges. An element joins `order` once it meets three
	// conditions, one for each of the loops below that call `advance`. An element that has not joined yet is
	// called waiting. Each cursor only moves forward, so the loop takes linear time in total.
	var (
		enqueueEnding int // cursor in byEnqueueEnd: the waiting element whose enqueue ends first
		dequeueEnding int // cursor in byDequeueEnd: the waiting element whose dequeue ends first
		nextEnqueue   int // cursor in byEnqueueStart: the next element to test for condition 1
		nextDequeue   int // cursor in group: the next element to test for condition 2
		nextJoined    int // cursor in order: the next element whose follower is to meet condition 3
	)
	for len(order) < len(group) {
		for met[byEnqueueEnd[enqueueEnding]] == ready {
			enqueueEnding++
		}
		for met[byDequeueEnd[dequeueEnding]] == ready {
			dequeueEnding++
		}
		progress := nextEnqueue + nextDequeue + nextJoined
		// Condition 1: no waiting element's enqueue ended before this element's enqueue began.
		firstEnqueueEnd := group[byEnqueueEnd[enqueueEnding]].enqueueEnd
		for nextEnqueue < len(group) && group[byEnqueueStart[nextEnqueue]].enqueueStart <= firstEnqueueEnd {
			advance(byEnqueueStart[nextEnqueue])
			nextEnqueue++
		}
		// Condition 2: no waiting element's dequeue ended before this element's dequeue began.
		firstDequeueEnd := group[byDequeueEnd[dequeueEnding]].dequeueEnd
		for ; nextDequeue < len(group) && group[nextDequeue].dequeueStart <= firstDequeueEnd; nextDequeue++ {
			advance(int32(nextDequeue))
		}
		// Condition 3: if a drain returned another element just before this one, that element has joined.
		for ; nextJoined < len(order); nextJoined++ {
			if i := follower[order[nextJoined]]; i != noIndex {
				advance(i)
			}
		}
		// If this round made no progress, the waiting elements must precede each other in a cycle, and no order
		// exists.
		//
		// Such a cycle always involves the order in which some drain returned its elements. A cycle made only of
		// enqueue and dequeue times could be shortened to two elements, because real-time order is an interval
		// order. One of the two would then have been enqueued earlier but dequeued later, which Decide has
		// already ruled out.
		if nextEnqueue+nextDequeue+nextJoined == progress {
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
