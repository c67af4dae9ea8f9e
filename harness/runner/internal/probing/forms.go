package probing

import (
	"slices"

	"senkei/checker/changes"
	"senkei/checker/observed"
	"senkei/history"
)

// form is a class of requests that take the same path through a store. One form of a function can fail for good while
// the others work.
type form struct {
	// function is that of the request, except that read-only transactions have their own: a store that has become
	// read-only still serves them.
	function history.Func
	// variant follows the function in a verdict. It is empty for the plain form.
	variant string
}

const readOnlyTxn history.Func = "read-only txn"

// The forms that are not plain.
var (
	creatingCAS   = form{history.CAS, "that creates a key"}
	deletingBatch = form{history.Batch, "with a delete"}
	pastRange     = form{history.Range, "at a given revision"}
	wideTxn       = form{history.Txn, "of several keys"}
	wideRead      = form{readOnlyTxn, "of several keys"}

	// Only their answers tell these from the plain forms.
	mismatchedCAS   = form{history.CAS, "that finds another value"}
	refusedCreation = form{history.CAS, "that expects no value and finds one"}
	emptyDelete     = form{history.Delete, "of an absent key"}
)

// The functions on single keys, by what they do. Within each list, a function needs only those before it.
var (
	reading = []history.Func{history.Read, history.Poll, readOnlyTxn}
	storing = []history.Func{
		history.Write, history.Append, history.Add, history.Enqueue, history.Push,
		history.Transfer, history.Txn, history.Generate, history.Acquire, history.CAS,
	}
	removing = []history.Func{history.Delete, history.Dequeue, history.Pop, history.Drain, history.Release}
)

func formOf(in history.Input) form {
	parts := partsOf(in)
	isWide := slices.ContainsFunc(parts, func(part history.Input) bool { return part.Key != parts[0].Key })
	isDelete := func(u changes.Update) bool { return u.Value == history.Absent }

	switch {
	case isWide && in.ReadOnly():
		return wideRead
	case isWide:
		return wideTxn
	case in.F == history.Txn && in.ReadOnly():
		return form{function: readOnlyTxn}
	case in.F == history.CAS && in.Expect == history.Absent:
		return creatingCAS
	case in.F == history.Batch && slices.ContainsFunc(changes.ParseBatch(in.Value), isDelete):
		return deletingBatch
	case in.F == history.Range && queryOf(in).Revision > 0:
		return pastRange
	default:
		return form{function: in.F}
	}
}

// stores reports whether a success shows that the store accepts updates. A removal does not, because it also succeeds
// if there is nothing to remove.
func (f form) stores() bool { return slices.Contains(storing, f.function) }

func (f form) isWatch() bool { return f.function == history.Watch || f.function == history.Follow }

func (f form) isReadOnly() bool {
	return f.isWatch() || f.function == history.Range || slices.Contains(reading, f.function)
}

// hadEffect reports whether op succeeded, and did the work of its function: a compare-and-set swapped, a dequeue
// returned an element, and a watch delivered a change.
func hadEffect(op history.Op) bool {
	if op.Outcome != history.OK {
		return false
	}
	switch op.In.F {
	case history.CAS:
		return op.Out.Swapped
	case history.Dequeue, history.Pop:
		return op.Out.Value != history.Absent
	case history.Watch:
		return op.Out.Value != history.Absent && op.Out.Value != history.List()
	case history.Follow:
		for range op.Out.Value.Changes() {
			return true
		}
		return false
	case history.Batch:
		return len(changes.ParseBatch(op.In.Value)) > 0
	case history.Range:
		return op.Out.Value != changes.Compacted
	default:
		return true
	}
}

// isRoutineRefusal reports whether op failed as it may in any store: a lock was held, a transaction conflicted with
// another, or an account lacked the funds.
func isRoutineRefusal(op history.Op) bool {
	f := op.In.F
	return op.Outcome == history.Failed && (f == history.Acquire || f == history.Txn || f == history.Transfer)
}

// partsOf returns the steps of a transaction as requests, or else in itself.
func partsOf(in history.Input) (parts []history.Input) {
	if in.F != history.Txn {
		return []history.Input{in}
	}
	for m := range in.Value.Micros() {
		parts = append(parts, history.Input{F: m.F, Key: m.Key, Value: m.Value})
	}
	return parts
}

func queryOf(rangeRead history.Input) changes.Query {
	q, _ := changes.ParseQuery(rangeRead.Value) // the checker reports a malformed one
	return q
}

// nextPage returns the offset at which a log of the given length continues after a successful poll. It returns 0 if the
// poll has reached the end.
func nextPage(poll history.Op, length int64) int64 {
	next := observed.PageEnd(poll)
	if next >= length {
		return 0
	}
	return next
}

// cursorAfter returns the position at which a lasting watch continues after its operation op.
func cursorAfter(op history.Op) history.Cursor {
	cursor := op.In.Value.Cursor()
	for change := range op.Out.Value.Changes() {
		cursor.After = max(cursor.After, change.Revision)
	}
	if oldest := op.Out.Revision; oldest > cursor.After+1 { // the store has compacted the changes in between
		cursor.After = oldest - 1
	}
	return cursor
}
