package models

import (
	"fmt"
	"slices"

	"senkei/checker/model"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file puts two kinds of violation into words: a result has its elements in the wrong order, or it lacks
// some elements. The argument essential holds a few operations whose results contradict each other,
// whatever the other operations did. Each function returns nil if the operations do not fit its pattern.

// explainIncomparableReads describes two reads, neither of which contains the other, such as [1] and [2].
// That is impossible in a collection that only grows.
func explainIncomparableReads(a, b history.Op) *narrative {
	x, y := missingElement(a, b), missingElement(b, a)
	if x == history.Absent || y == history.Absent {
		return nil
	}
	return tell(fmt.Sprintf("%s's read%s returned %s without %s, and %s's read%s returned %s without %s: "+
		"whichever read came first, the other one misses an element",
		clientName(a), a.On(), x, y, clientName(b), b.On(), y, x))
}

// explainDivergentReads describes two reads of an append-only list where neither result is a prefix of the other.
func explainDivergentReads(ops, essential []history.Op) *narrative {
	if len(essential) != 2 || !allHaveFunc(essential, history.Read) {
		return nil
	}
	a, b := returnedElements(essential[0]), returnedElements(essential[1])
	if shorter := min(len(a), len(b)); slices.Equal(a[:shorter], b[:shorter]) {
		return nil
	}
	return tell(fmt.Sprintf("%s's read%s returned %s, and %s's read%s returned %s, "+
		"but elements are appended at the end: one of these lists has to begin with the other",
		clientName(essential[0]), essential[0].On(), asRecorded(ops, essential[0]).Out.Value,
		clientName(essential[1]), essential[1].On(), asRecorded(ops, essential[1]).Out.Value))
}

// explainAppendOrder describes a read that shows two elements in the wrong order. For example, it returned
// [2, 1], although append(1) ended before append(2) began. places maps each element to its position in the
// read's result.
func explainAppendOrder(ops []history.Op, read history.Op, places map[history.Value]int) *narrative {
	times := map[history.Value]int{}
	for i := range ops {
		if op := &ops[i]; op.In.F != history.Read && op.Outcome != history.Failed {
			times[op.In.Value]++
		}
	}
	var last *history.Op // among the completed appends, the one that the read shows last
	var open []*history.Op
	for i := range ops {
		op := &ops[i]
		at, shown := places[op.In.Value]
		isRecordedAppend := op.In.F == history.Append && isAcked(*op) && !model.IsStep(*op)
		if !shown || !isRecordedAppend || times[op.In.Value] != 1 {
			continue
		}
		open = slices.DeleteFunc(open, func(before *history.Op) bool {
			over := precedes(*before, *op)
			if over && (last == nil || places[before.In.Value] > places[last.In.Value]) {
				last = before
			}
			return over
		})
		if last != nil && places[last.In.Value] > at {
			return tell(fmt.Sprintf("%s returned %s before %s, but %s had appended %s%s %s %s appended %s%s",
				read.Subject(), op.In.Value, last.In.Value, clientName(*last), last.In.Value,
				last.On(),
				textfmt.RelativeTime(op.Start-last.End, "before"), clientName(*op), op.In.Value, op.On()),
			).about(read, *last, *op)
		}
		open = append(open, op)
	}
	return nil
}

// explainMissingElements describes an operation that missed elements which were added before it began. The
// operation is a read, a drain, or a dequeue or pop that found nothing.
func explainMissingElements(essential []history.Op) *narrative {
	last, others := essential[len(essential)-1], essential[:len(essential)-1]
	found := returnedElements(last)
	tookElement := isRemoval(last) && len(found) > 0
	allAdd := !slices.ContainsFunc(others, func(op history.Op) bool { return !addsElement(op.In.F) })
	if addsElement(last.In.F) || tookElement {
		return nil
	}
	if !allAdd || !allBefore(others, last) {
		return nil
	}
	added := map[history.Value]int{}
	for _, op := range others {
		added[op.In.Value]++
	}
	why := ""
	if !last.In.F.Looks() {
		why = ", and not all of it can have been taken"
	}
	for v, times := range added {
		if countOf(found, v) < times {
			return tell(fmt.Sprintf(
				"%s's %s%s missed an element: %s had been acknowledged before the %s began%s",
				clientName(last), last.In.F.Noun(), last.On(), listRequests(others), last.In.F.Noun(), why),
			).about(last).about(lastListed(others)...)
		}
	}
	return nil
}
