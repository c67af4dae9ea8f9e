package verify

import (
	"cmp"
	"slices"

	"senkei/history"
)

// Removable returns a predicate that reports whether the proof of a violation may leave out an operation.
// `core` holds the operations that the proof keeps, sorted by Invoke. `model` is the model's ID.
//
// A proof shows that `core` has no legal order, but leaving out the wrong operation could make any history look
// like that. For example, a read of 1 is illegal once the write of 1 is left out. So an operation is removable
// only if taking it out of a legal order is sure to leave a legal order. In short, it must either change
// nothing, or change only values that `core` cannot have observed.
func Removable(model string, core []history.Op) func(history.Op) bool {
	observesAll := false
	// staleUntil has an entry for each value that an operation in `core` observes. The entry is a position in
	// the history. If a write of that value had ended by then, it was overwritten too early for `core` to have
	// seen it.
	staleUntil := map[history.Value]int{}
	for _, r := range core {
		sees, _, known := effectOf(model, r)
		// Normally an operation's result tells us which writes it depends on. That is not true of an append to
		// a string, which builds on whatever the string held before. To be safe, assume that such an append
		// depends on every write. Assume the same of a transaction that writes a whole list.
		appendsToString := r.In.F == history.Append && model == "key-value"
		writesList := r.In.F == history.Txn && !known
		observesAll = observesAll || appendsToString || writesList
		for _, v := range sees {
			if _, later := staleUntil[v]; !later {
				staleUntil[v] = lastOverwriteStart(model, core, v, r.Invoke)
			}
		}
	}
	// The predicate lets a proof leave out an operation if the operations that it keeps (`core`) observe none
	// of the values that the operation changes. Here is why a legal order stays legal without it:
	//
	//   - Register: nobody in `core` read the written value, or it was overwritten before they did. So no result
	//     changes. If the model numbers its revisions, the remaining writes still have increasing numbers.
	//   - Set or list: a read after the add of x would have returned x. No read in `core` did, so the add came
	//     after all of them, and did not affect them.
	//   - Queue or stack: if `core` never mentions x, inserting or taking x does not affect it, because the
	//     other elements keep their order.
	//   - Multi-key store: nobody in `core` read what the transaction wrote or appended.
	//
	// An operation of unknown outcome might behave differently in the shorter order. That is harmless, because
	// such an operation need not be in the order at all.
	return func(op history.Op) bool {
		_, changes, known := effectOf(model, op)
		return known && !slices.ContainsFunc(changes, func(v history.Value) bool {
			latest, seen := staleUntil[v]
			mayBeObserved := seen && latest < op.Complete
			return observesAll || mayBeObserved
		})
	}
}

// lastOverwriteStart finds out which writes are too old to explain a read. The read began at `position`, and
// returned v. It cannot have seen a write of v that ended before the position that lastOverwriteStart returns.
//
// In this example, the second write hides the first from the read, so the result is the start of the second
// write:
//
//	write v   |--|
//	write 2         |--|
//	read = v                   |--|
//	                ^ result   ^ position
//
// A read of 2 in place of the second write would do as well, because it also shows that v was gone.
// lastOverwriteStart picks the latest such operation in `core`.
//
// The result is -1 if there is none. It is also -1 for a model such as a set, in which a write does not replace
// the earlier ones.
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

// holdsSingleValue holds the IDs of the models that are like a register: an object with one value, which each
// write replaces.
var holdsSingleValue = map[string]bool{
	"register": true, "key-value": true, "versioned-register": true,
}

// allowsRemoval holds the IDs of the models for which the proof of a violation may leave out operations. Before
// you add a model, make sure that the reasoning inside the function Removable holds for it.
var allowsRemoval = map[string]bool{
	"register": true, "key-value": true, "versioned-register": true, "store": true, "counter": true,
	"set": true, "list": true, "fifo-queue": true, "unordered-queue": true, "log": true,
	"priority-queue": true, "stack": true,
}

// effectOf describes what op does in the model with the given ID:
//
//   - `sees` holds the values that op observes.
//   - `changes` holds the values that op may write, add to a collection or remove from one. It is empty if op
//     never changes the state.
//   - `known` is false if op may have effects that `changes` does not list. A proof must not leave out such an
//     op.
func effectOf(model string, op history.Op) (sees, changes []history.Value, known bool) {
	hasRules := allowsRemoval[model]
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
				// A proof must keep a write of a whole list, because a later append may need that list.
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
		// A proof must keep a dequeue of unknown outcome, because it could have taken any element.
		return []history.Value{op.Out.Value}, []history.Value{op.Out.Value}, hasRules && succeeded
	case f == history.Dequeue || f == history.Drain || f == history.Pop:
		return found, found, hasRules && succeeded
	default: // the other updates; the effect of a delete, a string append or a lock is not known
		// A proof must keep every delete, because a delete of an absent value may return any revision.
		isWrite := f == history.Write && hasRules
		return nil, []history.Value{input}, isWrite || model == "set" || model == "list"
	}
}
