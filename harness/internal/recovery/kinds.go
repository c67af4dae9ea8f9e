package recovery

import (
	"slices"

	"senkei/history"
	"senkei/internal/check/changes"
)

// kind is a kind of operation. It is the operation's function, except that read-only transactions are a kind of their
// own: a store that has become read-only still serves them.
type kind history.Func

const readOnlyTxn kind = "read-only txn"

// The kinds by what they do to a key. Within each list, a kind needs only those before it.
var (
	readingKinds = []kind{kind(history.Read), kind(history.Poll), readOnlyTxn}
	storingKinds = []kind{
		kind(history.Write), kind(history.Append), kind(history.Add), kind(history.Enqueue), kind(history.Push),
		kind(history.Transfer), kind(history.Txn), kind(history.Generate), kind(history.Acquire), kind(history.CAS),
	}
	removingKinds = []kind{
		kind(history.Delete), kind(history.Dequeue), kind(history.Pop), kind(history.Drain), kind(history.Release),
	}
)

func kindOf(in history.Input) kind {
	if in.F == history.Txn && in.ReadOnly() {
		return readOnlyTxn
	}
	return kind(in.F)
}

func (k kind) is(f history.Func) bool { return k == kind(f) }

// stores reports whether a success shows that the store accepts updates. A removal does not, because it also succeeds
// if there is nothing to remove.
func (k kind) stores() bool { return slices.Contains(storingKinds, k) }

func (k kind) isWatch() bool { return k.is(history.Watch) || k.is(history.Follow) }

func (k kind) isReadOnly() bool {
	return k.isWatch() || k.is(history.Range) || slices.Contains(readingKinds, k)
}

// hadEffect reports whether op succeeded, and did the work of its kind: a compare-and-set swapped, a dequeue returned
// an element, and a watch delivered a change.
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

// isRoutineRefusal reports whether op failed as it may in any store: a lock was held, or a transaction conflicted with
// another.
func isRoutineRefusal(op history.Op) bool {
	return op.Outcome == history.Failed && (op.In.F == history.Acquire || op.In.F == history.Txn)
}

// partsOf returns the requests on single keys of which in consists.
func partsOf(in history.Input) (parts []history.Input) {
	if in.F != history.Txn {
		return []history.Input{in}
	}
	for m := range in.Value.Micros() {
		parts = append(parts, history.Input{F: m.F, Key: m.Key, Value: m.Value})
	}
	return parts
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
