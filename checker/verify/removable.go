package verify

import (
	"cmp"
	"slices"

	"senkei/history"
)

// Removable returns a predicate that reports whether the proof of a violation may leave out an operation.
// `core` holds the operations that the proof keeps, sorted by Invoke. `model` is the model's ID.
//
// The proof shows that `core` has no legal order. That carries over to the whole history only if the operations
// that were left out could not have helped. So an operation is removable only if deleting it from a legal order
// is sure to leave a legal order. In short, the operation must either change nothing, or change only values
// that `core` cannot have observed.
func Removable(model string, core []history.Op) func(history.Op) bool {
	observesAll := false
	// since[v] is set for each value v that an operation in `core` observes. A write of v that ended at or
	// before the time since[v] was overwritten before any of those operations began, so none of them can have
	// seen it.
	since := map[history.Value]int{}
	for _, r := range core {
		sees, _, known := effectOf(model, r)
		// An append to a string creates a value that no operation mentions, so we cannot tell which earlier
		// writes it depends on. Play safe, and count it as observing every value. Do the same for a transaction
		// that writes a whole list.
		appendsToString := r.In.F == history.Append && model == "key-value"
		writesList := r.In.F == history.Txn && !known
		observesAll = observesAll || appendsToString || writesList
		for _, v := range sees {
			if _, later := since[v]; !later {
				since[v] = lastOverwriteStart(model, core, v, r.Invoke)
			}
		}
	}
	// Here is why the test below is safe for each kind of model. (In all of them, deleting operations may
	// change what an operation of unknown outcome would do. That is harmless, because such an operation can be
	// left out of the order altogether.)
	//
	// Register or other single value: a write of v can go if the core never observes v, or if v was overwritten
	// before the core first observes it. If the model numbers its revisions, the remaining writes still have
	// increasing numbers. A delete can never go, because deleting an absent value may return any revision.
	//
	// Set or list: an add of x can go if no read in the core returned x. A read after the add would have
	// returned x, so the add came after all those reads, and did not affect them.
	//
	// Queue or stack: inserting or taking x can go if the core never mentions x, because the other elements
	// keep their order. A dequeue of unknown outcome can never go, because it could have taken any element.
	//
	// Store: a transaction can go if the core reads nothing that it wrote or appended. The exception is a write
	// of a whole list, because a later append may need that list.
	return func(op history.Op) bool {
		_, changes, known := effectOf(model, op)
		return known && !slices.ContainsFunc(changes, func(v history.Value) bool {
			latest, seen := since[v]
			mayBeObserved := seen && latest < op.Complete
			return observesAll || mayBeObserved
		})
	}
}

// lastOverwriteStart helps to rule out old writes as the source of a read. The read began at `position` and
// returned v. It cannot have seen a write of v that ended before the time that lastOverwriteStart returns.
//
// That time is the start of the latest operation in `core` that completed before the read, and that proves
// earlier writes of v to be gone. Such an operation is either a write, or a read that returned another value:
//
//	write v   |--|
//	write 2         |--|
//	read = v                   |--|
//	                ^ result   ^ position
//
// The result is -1 if there is no such operation. It is also -1 for a model such as a set, in which a write
// does not replace the earlier ones.
func lastOverwriteStart(model string, core []history.Op, v history.Value, position int) int {
	for _, op := range slices.Backward(core) {
		isRefused := op.In.F == history.CAS && !op.Out.Swapped
		foundV := (op.In.F == history.Read || isRefused) && op.Out.Value == v
		if holdsSingleValue[model] && op.Complete < position && !foundV {
			return op.Invoke
		}
	}
	return -1
}

// holdsSingleValue maps a model's ID to whether the model is like a register: an object with one value, which
// each write replaces.
//
// Having an entry at all, true or false, also allows proofs for that model to leave out operations. So before
// you add a model, make sure that the reasoning inside the function Removable holds for it.
var holdsSingleValue = map[string]bool{
	"register": true, "key-value": true, "versioned-register": true, "store": false, "counter": false,
	"set": false, "list": false, "fifo-queue": false, "unordered-queue": false, "log": false,
	"priority-queue": false, "stack": false,
}

// effectOf describes what op does in the model with the given ID:
//
//   - `sees` holds the values that op observes.
//   - `changes` holds the values that op may write, add to a collection or remove from one. It is empty if op
//     never changes the state.
//   - `known` is false if op may have effects that `changes` does not list. A proof must not leave out such an
//     op.
func effectOf(model string, op history.Op) (sees, changes []history.Value, known bool) {
	_, hasRules := holdsSingleValue[model]
	succeeded := op.Outcome == history.OK
	refused := succeeded && !op.Out.Swapped // meaningful for a compare-and-set only
	input := op.In.Value
	found := slices.Collect(op.Out.Value.Elements())
	switch f := op.In.F; {
	case f == history.Read, f == history.Poll, f == history.CAS && refused && op.Out.Value != op.In.Expect:
		return append(found, op.Out.Value), nil, hasRules
	case f == history.CAS && !refused:
		return []history.Value{op.In.Expect}, []history.Value{input}, hasRules
	case f == history.CAS: // refused although it found the expected value, which is never legal
		return nil, nil, hasRules
	case f == history.Txn:
		known = hasRules
		for m := range cmp.Or(op.Out.Value, input).Micros() {
			if m.F != history.Read {
				changes = append(changes, history.List(history.Text(m.Key), m.Value))
				known = known && !m.Value.IsList()
				continue
			}
			for _, v := range append(slices.Collect(m.Value.Elements()), m.Value) {
				sees = append(sees, history.List(history.Text(m.Key), v))
			}
		}
		return sees, changes, known
	case f == history.Enqueue || f == history.Push:
		return []history.Value{input}, []history.Value{input}, hasRules
	case (f == history.Dequeue || f == history.Pop) && op.Out.Value != history.Absent:
		return []history.Value{op.Out.Value}, []history.Value{op.Out.Value}, hasRules && succeeded
	case f == history.Dequeue || f == history.Drain || f == history.Pop:
		return found, found, hasRules && succeeded
	default: // the other updates; the effect of a delete, a string append or a lock is not known
		isWrite := f == history.Write && hasRules
		return nil, []history.Value{input}, isWrite || model == "set" || model == "list"
	}
}
