package collection

import (
	"fmt"
	"slices"

	"senkei/checker/model"
	"senkei/checker/models/internal/inspect"
	"senkei/checker/models/internal/prose"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file puts two kinds of violation into words: a result has its elements in the wrong order, or it lacks
// some elements. The argument essential holds a few operations whose results contradict each other,
// whatever the other operations did. Each function returns nil if the operations do not fit its pattern.

// explainIncomparableReads describes two reads, neither of which contains the other, such as [1] and [2].
// That is impossible in a collection that only grows.
func explainIncomparableReads(a, b history.Op) *prose.Narrative {
	x, y := inspect.MissingElement(a, b), inspect.MissingElement(b, a)
	if x == history.Absent || y == history.Absent {
		return nil
	}
	return prose.Tell(fmt.Sprintf("%s's read%s returned %s without %s, and %s's read%s returned %s without %s: "+
		"whichever read came first, the other one misses an element",
		a.ClientName(), a.On(), x, y, b.ClientName(), b.On(), y, x))
}

// ExplainAppendOrder describes a read that shows two elements in the wrong order. For example, it returned
// [2, 1], although append(1) ended before append(2) began. places maps each element to its position in the
// read's result.
func ExplainAppendOrder(ops []history.Op, read history.Op, places map[history.Value]int) *prose.Narrative {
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
		isRecordedAppend := op.In.F == history.Append && inspect.IsAcked(*op) && !model.IsStep(*op)
		if !shown || !isRecordedAppend || times[op.In.Value] != 1 {
			continue
		}
		open = slices.DeleteFunc(open, func(before *history.Op) bool {
			over := inspect.Precedes(*before, *op)
			if over && (last == nil || places[before.In.Value] > places[last.In.Value]) {
				last = before
			}
			return over
		})
		if last != nil && places[last.In.Value] > at {
			return prose.Tell(fmt.Sprintf("%s returned %s before %s, but %s had appended %s%s %s %s appended %s%s",
				read.Subject(), op.In.Value, last.In.Value, last.ClientName(), last.In.Value,
				last.On(),
				textfmt.RelativeTime(op.Start-last.End, "before"), op.ClientName(), op.In.Value, op.On()),
			).About(read, *last, *op)
		}
		open = append(open, op)
	}
	return nil
}

// explainMissingElements describes an operation that missed elements which were added before it began. The
// operation is a read, a drain, or a dequeue or pop that found nothing.
func explainMissingElements(essential []history.Op) *prose.Narrative {
	last, others := essential[len(essential)-1], essential[:len(essential)-1]
	found := inspect.ReturnedElements(last)
	tookElement := inspect.IsRemoval(last) && len(found) > 0
	allAdd := !slices.ContainsFunc(others, func(op history.Op) bool { return !inspect.AddsElement(op.In.F) })
	if inspect.AddsElement(last.In.F) || tookElement {
		return nil
	}
	if !allAdd || !inspect.AllBefore(others, last) {
		return nil
	}
	added := map[history.Value]int{}
	for _, op := range others {
		added[op.In.Value]++
	}
	why := ""
	if !last.In.F.IsRead() {
		why = ", and not all of it can have been taken"
	}
	for v, times := range added {
		if countOf(found, v) < times {
			return prose.Tell(fmt.Sprintf(
				"%s's %s%s missed an element: %s had been acknowledged before the %s began%s",
				last.ClientName(), last.In.F.Noun(), last.On(), prose.ListRequests(others), last.In.F.Noun(), why),
			).About(last).About(prose.ListedOps(others)...)
		}
	}
	return nil
}
