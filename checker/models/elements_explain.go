package models

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"senkei/checker/model"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file puts violations of sets, lists, queues and stacks into words. Each Explain method receives the
// whole history (ops) and the few operations that contradict each other (essential). It returns one sentence,
// whose claim must follow from the operations that the sentence names. If the violation fits no known
// pattern, the method returns nil, and the caller uses a generic message.

// narrate puts a violation into words. It points out an element that is missing, was never added, or was
// returned too often.
func (Set) narrate(ops, essential []history.Op, _ history.Op) *narrative {
	return explainElements(ops, essential, "added")
}

// narrate puts a violation into words. It recognizes a read that lacks an element, shows elements in the
// wrong order, or returns an element more often than it was appended.
func (List) narrate(ops, essential []history.Op, _ history.Op) *narrative {
	if told := explainElements(ops, essential, "appended"); told != nil {
		return told
	}
	if len(essential) == 1 {
		places := map[history.Value]int{}
		for i, v := range returnedElements(essential[0]) {
			places[v] = i
		}
		return explainAppendOrder(ops, essential[0], places)
	}
	return explainDivergentReads(ops, essential)
}

// narrate puts a violation into words. It points out an element that is missing, was never enqueued, or was
// returned too often.
func (UnorderedQueue) narrate(ops, essential []history.Op, _ history.Op) *narrative {
	return explainElements(ops, essential, "enqueued")
}

// narrate puts a violation into words. It points out an element that is missing, was never enqueued, or was
// returned too often. It can also point out an older element that a dequeue skipped.
func (FIFOQueue) narrate(ops, essential []history.Op, _ history.Op) *narrative {
	if told := explainElements(ops, essential, "enqueued"); told != nil {
		return told
	}
	return explainSkippedElement(essential, "which is older", func(enqueue, dequeue history.Op) bool {
		return !slices.ContainsFunc(ops, func(op history.Op) bool {
			return addsElement(op.In.F) && op.In.Value == dequeue.Out.Value && !precedes(enqueue, op)
		})
	})
}

// narrate puts a violation into words. It recognizes a dequeue that returned an element although a smaller
// one was in the queue. It also recognizes a result that lacks an element, and an element that was returned
// more often than it was enqueued.
func (PriorityQueue) narrate(ops, essential []history.Op, _ history.Op) *narrative {
	if told := explainElements(ops, essential, "enqueued"); told != nil {
		return told
	}
	return explainSkippedElement(essential, "which is smaller", func(enqueue, dequeue history.Op) bool {
		a, _ := parseInt(enqueue.In.Value, math.MaxInt64)
		b, isNumber := parseInt(dequeue.Out.Value, math.MaxInt64)
		return isNumber && a < b
	})
}

// narrate puts a violation into words. It points out an element that is missing, was never pushed, or was
// returned too often.
func (Stack) narrate(ops, essential []history.Op, _ history.Op) *narrative {
	return explainElements(ops, essential, "pushed")
}

// explainSkippedElement explains a dequeue that skipped an element. essential must hold the enqueue of the
// skipped element, and then the dequeue.
//
// goesFirst is the queue's ordering rule. It reports whether the enqueued element should have left before the
// element that the dequeue returned. "why" puts the rule into words, such as "which is older".
func explainSkippedElement(
	essential []history.Op, why string, goesFirst func(enqueue, dequeue history.Op) bool,
) *narrative {
	if len(essential) != 2 {
		return nil
	}
	enqueue, dequeue := essential[0], essential[1]
	tookElement := isRemoval(dequeue) && dequeue.Out.Value != history.Absent
	addedBefore := addsElement(enqueue.In.F) && precedes(enqueue, dequeue)
	if !tookElement || !addedBefore || !goesFirst(enqueue, dequeue) {
		return nil
	}
	return tell(fmt.Sprintf("%s's %s%s returned %s, but %s, %s, was in the queue: "+
		"%s had enqueued it%s %s the %s began, and nobody can have taken it",
		clientName(dequeue), dequeue.In.F.Noun(), dequeue.On(), dequeue.Out.Value, enqueue.In.Value, why,
		clientName(enqueue), enqueue.On(), textfmt.RelativeTime(dequeue.Start-enqueue.End, "before"),
		dequeue.In.F.Noun()))
}

// addsElement reports whether operations of type f put an element into a collection.
func addsElement(f history.Func) bool {
	return f == history.Enqueue || f == history.Push || f == history.Add || f == history.Append
}

// returnedElements returns the elements that an operation returned.
func returnedElements(op history.Op) []history.Value {
	switch {
	case addsElement(op.In.F) || !isAcked(op) || op.Out.Value == history.Absent:
		return nil
	case isRemoval(op):
		return []history.Value{op.Out.Value}
	default:
		return slices.Collect(op.Out.Value.Elements())
	}
}

// explainElements explains the violations that do not depend on the order of elements:
//
//   - An element was returned more often than it was added.
//   - A result lacks an element, although another operation shows that the element was there.
//
// The argument put is the verb to use for adding an element, such as "enqueued".
func explainElements(ops, essential []history.Op, put string) *narrative {
	if told := explainDuplicate(ops, essential, put); told != nil {
		return told
	}
	if len(essential) == 1 {
		return explainMissingInitial(ops, essential[0])
	}
	if len(essential) == 2 && allHaveFunc(essential, history.Read) && !precedes(essential[0], essential[1]) {
		return explainIncomparableReads(essential[0], essential[1])
	}
	if len(essential) > 2 {
		return explainMissingElements(essential)
	}
	if !precedes(essential[0], essential[1]) || addsElement(essential[1].In.F) {
		return nil
	}
	before, read := essential[0], essential[1]
	found := returnedElements(read)
	when := textfmt.RelativeTime(read.Start-before.End, "before") + " the " + read.In.F.Noun() + " began"
	claim := fmt.Sprintf("%s's %s%s", clientName(read), read.In.F.Noun(), read.On())
	switch {
	case isRemoval(read) && len(found) > 0: // taking one element does not show that another is missing
		return nil
	case isRemoval(read) && addsElement(before.In.F):
		return tell(fmt.Sprintf("%s found nothing, but %s had %s %s%s %s, and nobody can have taken it",
			claim, clientName(before), put, before.In.Value, before.On(), when))
	case addsElement(before.In.F) && !slices.Contains(found, before.In.Value):
		return tell(fmt.Sprintf("%s lacks %s, which %s had %s%s %s",
			claim, before.In.Value, clientName(before), put, before.On(), when))
	case read.In.F == history.Read && before.In.F == history.Read:
		for _, v := range returnedElements(before) {
			if !slices.Contains(found, v) {
				return tell(fmt.Sprintf("%s lacks %s, which %s's read%s had returned %s",
					claim, v, clientName(before), before.On(), when))
			}
		}
	}
	return nil
}

// explainMissingInitial explains a read that lacks one of the initial elements.
func explainMissingInitial(ops []history.Op, read history.Op) *narrative {
	// The proof may have cut the result down to other elements.
	found := returnedElements(asRecorded(ops, read))
	tookElement := isRemoval(read) && len(found) > 0
	if addsElement(read.In.F) || tookElement {
		return nil
	}
	for _, op := range ops {
		if model.IsStep(op) && !slices.Contains(found, op.In.Value) {
			gone := ""
			if !read.In.F.Looks() {
				gone = ", and nobody can have taken it"
			}
			return tell(fmt.Sprintf("%s's %s%s lacks %s, which was there from the beginning%s",
				clientName(read), read.In.F.Noun(), read.On(), op.In.Value, gone))
		}
	}
	return nil
}

// explainDuplicate explains an element that was returned more often than it was added, or was never added at
// all. put is the verb for adding an element, such as "enqueued".
//
// Two removals that return the same element need it to have been added twice. Two reads do not, because a
// read leaves the element in place.
func explainDuplicate(ops, essential []history.Op, put string) *narrative {
	last := essential[len(essential)-1]
	for _, v := range returnedElements(last) {
		returned, added := 0, 0
		for _, op := range essential {
			if op.ID == last.ID || !op.In.F.Looks() {
				returned += countOf(returnedElements(op), v)
			}
			if op.ID != last.ID && !slices.Contains(returnedElements(op), v) {
				return nil // the violation involves other elements too
			}
		}
		for _, op := range ops {
			adds := addsElement(op.In.F) && op.In.Value == v
			if adds && op.Outcome != history.Failed && op.Invoke < last.Complete {
				added++
			}
		}
		claim := fmt.Sprintf("%s's %s%s returned %s", clientName(last), last.In.F.Noun(), last.On(), v)
		if last.In.F == history.Poll {
			claim = fmt.Sprintf("%s returned %s", last.Request(), v)
		}
		switch {
		case returned <= added:
		case last.In.F.Looks() && len(essential) > 1:
		case added == 0:
			unwritten := tell(fmt.Sprintf("%s, which nobody had %s%s", claim, put, underKey("to", last)))
			return cmp.Or(tellDenied(claim, ops, last, v), unwritten)
		case len(essential) == 1:
			return tell(fmt.Sprintf("%s %s, but it had been %s %s by then",
				claim, timesInWords(returned), put, timesInWords(added)))
		default:
			times := timesInWords(returned) + ", to " + listClients(essential)
			if allFromClient(clientName(last), essential) {
				times = "to " + clientName(last) + " " + timesInWords(returned)
			}
			return tell(fmt.Sprintf("%s was returned %s, but it had been %s %s by then", v, times, put, timesInWords(added)))
		}
	}
	return nil
}

func countOf(values []history.Value, v history.Value) (n int) {
	for _, other := range values {
		if other == v {
			n++
		}
	}
	return n
}

// timesInWords spells out a number of times, such as "twice".
func timesInWords(times int) string {
	words := []string{"never", "only once", "twice", "three times", "four times", "five times"}
	if times < len(words) {
		return words[times]
	}
	return fmt.Sprintf("%d times", times)
}
