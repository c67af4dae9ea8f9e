package queue

import (
	"fmt"
	"math"
	"slices"

	"senkei/checker/models/internal/collection"
	"senkei/checker/models/internal/inspect"
	"senkei/checker/models/internal/prose"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// ExplainFIFO puts a violation into words. It points out an element that is missing, was never enqueued, or was
// returned too often. It can also point out an older element that a dequeue skipped.
func ExplainFIFO(ops, essential []history.Op) *prose.Narrative {
	if told := collection.ExplainElements(ops, essential, "enqueued"); told != nil {
		return told
	}
	return explainSkippedElement(essential, "which is older", func(enqueue, dequeue history.Op) bool {
		return !slices.ContainsFunc(ops, func(op history.Op) bool {
			return inspect.AddsElement(op.In.F) && op.In.Value == dequeue.Out.Value && !inspect.Precedes(enqueue, op)
		})
	})
}

// ExplainPriority puts a violation into words. It recognizes a dequeue that returned an element although a smaller
// one was in the queue. It also recognizes a result that lacks an element, and an element that was returned
// more often than it was enqueued.
func ExplainPriority(ops, essential []history.Op) *prose.Narrative {
	if told := collection.ExplainElements(ops, essential, "enqueued"); told != nil {
		return told
	}
	return explainSkippedElement(essential, "which is smaller", func(enqueue, dequeue history.Op) bool {
		a, _ := inspect.ParseInt(enqueue.In.Value, math.MaxInt64)
		b, isNumber := inspect.ParseInt(dequeue.Out.Value, math.MaxInt64)
		return isNumber && a < b
	})
}

// ExplainUnordered puts a violation into words. It points out an element that is missing, was never enqueued, or was
// returned too often.
func ExplainUnordered(ops, essential []history.Op) *prose.Narrative {
	return collection.ExplainElements(ops, essential, "enqueued")
}

// ExplainStack puts a violation into words. It points out an element that is missing, was never pushed, or was
// returned too often.
func ExplainStack(ops, essential []history.Op) *prose.Narrative {
	return collection.ExplainElements(ops, essential, "pushed")
}

// explainSkippedElement explains a dequeue that skipped an element. essential must hold the enqueue of the
// skipped element, and then the dequeue.
//
// goesFirst is the queue's ordering rule. It reports whether the enqueued element should have left before the
// element that the dequeue returned. "why" puts the rule into words, such as "which is older".
func explainSkippedElement(
	essential []history.Op, why string, goesFirst func(enqueue, dequeue history.Op) bool,
) *prose.Narrative {
	if len(essential) != 2 {
		return nil
	}
	enqueue, dequeue := essential[0], essential[1]
	tookElement := inspect.IsRemoval(dequeue) && dequeue.Out.Value != history.Absent
	addedBefore := inspect.AddsElement(enqueue.In.F) && inspect.Precedes(enqueue, dequeue)
	if !tookElement || !addedBefore || !goesFirst(enqueue, dequeue) {
		return nil
	}
	return prose.Tell(fmt.Sprintf("%s's %s%s returned %s, but %s, %s, was in the queue: "+
		"%s had enqueued it%s %s the %s began, and nobody can have taken it",
		dequeue.ClientName(), dequeue.In.F.Noun(), dequeue.On(), dequeue.Out.Value, enqueue.In.Value, why,
		enqueue.ClientName(), enqueue.On(), textfmt.RelativeTime(dequeue.Start-enqueue.End, "before"),
		dequeue.In.F.Noun()))
}
