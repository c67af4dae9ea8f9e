package collection

import (
	"cmp"
	"fmt"
	"slices"

	"senkei/checker/model"
	"senkei/checker/models/internal/inspect"
	"senkei/checker/models/internal/prose"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// ExplainElements explains the violations that do not depend on the order of elements:
//
//   - An element was returned more often than it was added.
//   - A result lacks an element, although another operation shows that the element was there.
//
// The argument put is the verb to use for adding an element, such as "enqueued".
func ExplainElements(ops, essential []history.Op, put string) *prose.Narrative {
	if told := ExplainDuplicate(ops, essential, put); told != nil {
		return told
	}
	if len(essential) == 1 {
		return explainMissingInitial(ops, essential[0])
	}
	areTwoReads := len(essential) == 2 && inspect.AllHaveFunc(essential, history.Read)
	if areTwoReads && !inspect.Precedes(essential[0], essential[1]) {
		return explainIncomparableReads(essential[0], essential[1])
	}
	if len(essential) > 2 {
		return explainMissingElements(essential)
	}
	if !inspect.Precedes(essential[0], essential[1]) || inspect.AddsElement(essential[1].In.F) {
		return nil
	}
	before, read := essential[0], essential[1]
	found := inspect.ReturnedElements(read)
	when := textfmt.RelativeTime(read.Start-before.End, "before") + " the " + read.In.F.Noun() + " began"
	claim := fmt.Sprintf("%s's %s%s", read.ClientName(), read.In.F.Noun(), read.On())
	switch {
	case inspect.IsRemoval(read) && len(found) > 0: // taking one element does not show that another is missing
		return nil
	case inspect.IsRemoval(read) && inspect.AddsElement(before.In.F):
		return prose.Tell(fmt.Sprintf("%s found nothing, but %s had %s %s%s %s, and nobody can have taken it",
			claim, before.ClientName(), put, before.In.Value, before.On(), when))
	case inspect.AddsElement(before.In.F) && !slices.Contains(found, before.In.Value):
		return prose.Tell(fmt.Sprintf("%s lacks %s, which %s had %s%s %s",
			claim, before.In.Value, before.ClientName(), put, before.On(), when))
	case read.In.F == history.Read && before.In.F == history.Read:
		for _, v := range inspect.ReturnedElements(before) {
			if !slices.Contains(found, v) {
				return prose.Tell(fmt.Sprintf("%s lacks %s, which %s's read%s had returned %s",
					claim, v, before.ClientName(), before.On(), when))
			}
		}
	}
	return nil
}

// explainMissingInitial explains a read that lacks one of the initial elements.
func explainMissingInitial(ops []history.Op, read history.Op) *prose.Narrative {
	// The proof may have cut the result down to other elements.
	found := inspect.ReturnedElements(inspect.FindOriginal(ops, read))
	tookElement := inspect.IsRemoval(read) && len(found) > 0
	if inspect.AddsElement(read.In.F) || tookElement {
		return nil
	}
	for _, op := range ops {
		if model.IsStep(op) && !slices.Contains(found, op.In.Value) {
			gone := ""
			if !read.In.F.IsRead() {
				gone = ", and nobody can have taken it"
			}
			return prose.Tell(fmt.Sprintf("%s's %s%s lacks %s, which was there from the beginning%s",
				read.ClientName(), read.In.F.Noun(), read.On(), op.In.Value, gone))
		}
	}
	return nil
}

// ExplainDuplicate explains an element that was returned more often than it was added, or was never added at
// all. put is the verb for adding an element, such as "enqueued".
//
// Two removals that return the same element need it to have been added twice. Two reads do not, because a
// read leaves the element in place.
func ExplainDuplicate(ops, essential []history.Op, put string) *prose.Narrative {
	last := essential[len(essential)-1]
	for _, v := range inspect.ReturnedElements(last) {
		returned, added := 0, 0
		for _, op := range essential {
			if op.ID == last.ID || !op.In.F.IsRead() {
				returned += countOf(inspect.ReturnedElements(op), v)
			}
			if op.ID != last.ID && !slices.Contains(inspect.ReturnedElements(op), v) {
				return nil // the violation involves other elements too
			}
		}
		for _, op := range ops {
			adds := inspect.AddsElement(op.In.F) && op.In.Value == v
			if adds && op.Outcome != history.Failed && op.Invoke < last.Complete {
				added++
			}
		}
		claim := fmt.Sprintf("%s's %s%s returned %s", last.ClientName(), last.In.F.Noun(), last.On(), v)
		if last.In.F == history.Poll {
			claim = fmt.Sprintf("%s returned %s", last.Request(), v)
		}
		switch {
		case returned <= added:
		case last.In.F.IsRead() && len(essential) > 1:
		case added == 0:
			unwritten := prose.Tell(fmt.Sprintf("%s, which nobody had %s%s", claim, put, prose.KeyPhrase("to", last)))
			return cmp.Or(prose.ExplainFailedWrite(claim, ops, last, v), unwritten)
		case len(essential) == 1:
			return prose.Tell(fmt.Sprintf("%s %s, but it had been %s %s by then",
				claim, prose.FormatTimes(returned), put, prose.FormatTimes(added)))
		default:
			times := prose.FormatTimes(returned) + ", to " + prose.ListClients(essential)
			if allFromClient(last.ClientName(), essential) {
				times = "to " + last.ClientName() + " " + prose.FormatTimes(returned)
			}
			return prose.Tell(fmt.Sprintf("%s was returned %s, but it had been %s %s by then",
				v, times, put, prose.FormatTimes(added)))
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

// allFromClient reports whether the named client issued all the operations.
func allFromClient(name string, ops []history.Op) bool {
	return !slices.ContainsFunc(ops, func(op history.Op) bool { return op.ClientName() != name })
}
