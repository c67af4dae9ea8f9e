package history

import "slices"

// Initial holds the initial values of a history's objects. An object that has no initial value starts in the default
// state of its model, which is usually empty.
type Initial struct {
	Every Value            // initial value of every key that is not in Keys
	Keys  map[string]Value // initial values of individual keys
}

// Of returns the initial value of key, or Absent if none is specified.
func (i Initial) Of(key string) Value {
	if v, named := i.Keys[key]; named {
		return v
	}
	return i.Every
}

// Written turns the initial values into writes. It returns a copy of h in which an extra client writes each
// key's initial value before all other operations begin. A checker can then assume that all registers start
// empty.
func (i Initial) Written(h History) History {
	// Do not change which operations we add, or their order. Users have saved proofs of verdicts (certificates,
	// in format version 2) that refer to these operations by ID, so "senkei verify" must be able to rebuild
	// exactly the same ones.
	writer, ops := Process(0), []Op(nil)
	for _, op := range h.Ops {
		writer = max(writer, op.Process+1)
	}
	seen := map[string]bool{}
	for _, op := range h.Ops {
		key := op.In.Key
		if v := i.Of(key); !seen[key] && v != Absent {
			n := len(ops)
			ops = append(ops, Op{
				ID: n, Process: writer, In: Input{F: Write, Key: key, Value: v}, Outcome: OK, Invoke: 2 * n,
				Complete: 2*n + 1,
			})
		}
		seen[key] = true
	}
	if len(ops) == 0 {
		return h
	}
	offset := 2 * len(ops)
	for _, op := range h.Ops {
		op.ID = len(ops)
		op.Invoke += offset
		op.Complete = Shift(op.Complete, offset)
		ops = append(ops, op)
	}
	h.Ops = ops
	h.Faults = slices.Clone(h.Faults)
	h.Leaders = slices.Clone(h.Leaders)
	for i := range h.Faults {
		h.Faults[i] = h.Faults[i].Moved(offset)
	}
	for i := range h.Leaders {
		h.Leaders[i].Position += offset
	}
	return h
}

// Shift returns position shifted later by the given amount. Never is unchanged.
func Shift(position, by int) int {
	if position == Never {
		return Never
	}
	return position + by
}
