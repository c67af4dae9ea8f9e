package violation

import (
	"slices"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file accounts for the values that the operations of a picture read. Each gets its write, or a note.

const (
	originsMax     = 3 // writes that are added to a picture
	notedValuesMax = 4 // values that a note lists
)

// An item is a value or an element under a key.
type item struct {
	key   string
	value history.Value
}

// elements returns the elements of a list, or nothing for any other value.
func (it item) elements() (items []item) {
	if it.value.IsList() {
		for element := range it.value.Elements() {
			items = append(items, item{it.key, element})
		}
	}
	return items
}

// name returns the value, with its key unless that is the key of the whole picture.
func (it item) name(pictureKey string) string {
	if it.key == pictureKey {
		return it.value.String()
	}
	return it.value.String() + " in " + history.ShowKey(it.key)
}

// addOrigins adds to p the writes of the first few values that it reads. It leaves out those of a collection's elements.
// recorded holds all operations on the keys of p.
func addOrigins(p *checker.Picture, recorded []history.Op) {
	writers := findWriters(p.Ops, recorded)
	accumulates := slices.ContainsFunc(recorded, isPartialChange)
	for _, reader := range p.Ops {
		if reader.In.F == history.Txn || accumulates && reader.In.F == history.Read {
			continue
		}
		for _, it := range readItems(reader) {
			if len(p.Origins) < originsMax && len(writers[it]) > 0 && !drawnItems(p)[it] {
				p.Origins = append(p.Origins, *chooseOrigin(writers[it], reader))
			}
		}
	}
}

// findMisplacedWrite looks for the source of a value that was never written to its key, if the explanation is about
// nothing but the operation that found it. It returns a write of that value to another key, and that key's operations. It
// returns nil if several keys got the value, because the workload then repeats its values.
func findMisplacedWrite(
	shown *checker.Core, recorded []history.Op, allKeys []string, lookup func(key string) ([]history.Op, error),
) (write *history.Op, ofItsKey []history.Op) {
	value := findUnwrittenValue(shown, recorded)
	if value == history.Absent {
		return nil, nil
	}

	for _, key := range allKeys {
		ops, err := lookup(key)
		if err != nil {
			return nil, nil
		}
		i := slices.IndexFunc(ops, func(op history.Op) bool {
			return op.In.Value == value && op.In.Key != "" && mayHaveStored(op, shown.Culprit)
		})
		switch {
		case i < 0:
		case write != nil:
			return nil, nil
		default:
			write, ofItsKey = &ops[i], ops
		}
	}
	return write, ofItsKey
}

// findUnwrittenValue returns the value or the element that the culprit found although nobody wrote it to its key. It
// returns Absent if there is not just one, or if the explanation names other operations.
func findUnwrittenValue(shown *checker.Core, recorded []history.Op) history.Value {
	reader, _ := shown.Culprit.Within(shown.Parts)
	namesOthers := slices.ContainsFunc(shown.Named, func(op history.Op) bool { return op.ID != reader.ID })
	if namesOthers || shown.Key == "" || reader.In.F == history.Txn {
		return history.Absent
	}

	writers := findWriters([]history.Op{reader}, recorded)
	accumulates := slices.ContainsFunc(recorded, isPartialChange)

	var unwritten []history.Value
	for _, whole := range readItems(reader) {
		items := []item{whole}
		switch {
		case len(writers[whole]) > 0, accumulates && !whole.value.IsList(): // a sum is no value that was written
			continue
		case whole.value.IsList():
			items = whole.elements()
		}
		for _, it := range items {
			if len(writers[it]) == 0 {
				unwritten = append(unwritten, it.value)
			}
		}
	}
	if len(unwritten) != 1 {
		return history.Absent
	}
	return unwritten[0]
}

// mayHaveStored reports whether op may have stored its value before reader ended.
func mayHaveStored(op, reader history.Op) bool {
	return op.Invoke < reader.Complete && op.Outcome != history.Failed && !op.In.ReadOnly() && !op.WasReadOnly()
}

// MayLackInitialValue reports whether the violation in c may only show that a key did not begin empty. That is so if an
// operation found a value that nobody had stored, before any write to the key was acknowledged. lookup returns the
// operations on a key.
func MayLackInitialValue(c *checker.Core, lookup func(key string) ([]history.Op, error)) bool {
	shown := Shown(c)
	for _, reader := range Distinct(append(slices.Clone(shown.Named), shown.Culprit)...) {
		if f := reader.In.F; f != history.Read && f != history.CAS && f != history.Txn {
			continue
		}
		recorded, err := lookup(reader.In.Key)
		if err != nil || slices.ContainsFunc(recorded, isPartialChange) {
			continue
		}

		for _, found := range readItems(reader) {
			isAppendedTo := reader.In.F == history.Txn && found.value.IsList()
			hides := func(op history.Op) bool { return hidesInitial(op, reader, found) }
			if !isAppendedTo && !slices.ContainsFunc(recorded, hides) {
				return true
			}
		}
	}
	return false
}

// hidesInitial reports whether op may have stored the item that reader found, or had overwritten its key by then.
func hidesInitial(op, reader history.Op, found item) bool {
	hasPreceded := op.Changed() && op.Complete < reader.Invoke
	if hasPreceded && op.In.F != history.Txn {
		return true
	}
	return op.ID != reader.ID && slices.ContainsFunc(writtenItems(&op), func(it item) bool {
		return it.key == found.key && hasPreceded || it == found && mayHaveStored(op, reader)
	})
}

// describeValues returns notes on the values that p reads, but does not write. shown is the result of [Shown].
func describeValues(p *checker.Picture, shown *checker.Core, recorded []history.Op) (notes []string) {
	readers := slices.Concat(p.Ops, p.Origins)
	writers := findWriters(readers, recorded)
	accumulates := slices.ContainsFunc(recorded, isPartialChange)

	known := drawnItems(p)
	var undrawn, unwritten []string
	var hasTotal, hasEvents bool
	for _, reader := range readers {
		hasEvents = hasEvents || reader.In.F == history.Follow && reader.Outcome == history.OK
		if reader.In.F != history.Txn { // those have been cut down already
			reader, _ = reader.Within(shown.Parts)
		}
		for _, whole := range readItems(reader) {
			// A counter, a text or a map of several logs does not tell its parts.
			isTotal := !whole.value.IsList() && (reader.In.F == history.Read || reader.In.F == history.Poll)
			if accumulates && isTotal {
				hasTotal = true
				continue
			}

			items := []item{whole}
			if whole.value.IsList() && len(writers[whole]) == 0 { // a register may hold a list too
				items = whole.elements()
			}
			for _, it := range items {
				switch {
				case known[it]:
				case len(writers[it]) == 0:
					unwritten = append(unwritten, it.name("")) // another key may have got it
				default:
					undrawn = append(undrawn, it.name(shown.Key))
				}
				known[it] = true
			}
		}
	}

	if len(unwritten) > 0 {
		notes = append(notes, "No operation wrote "+textfmt.JoinFirst(unwritten, notedValuesMax)+".")
	}
	switch {
	case len(undrawn) == 1:
		notes = append(notes, "The write of "+undrawn[0]+" is not shown.")
	case len(undrawn) > 1:
		notes = append(notes, "The writes of "+textfmt.JoinFirst(undrawn, notedValuesMax)+" are not shown.")
	}
	if hasTotal {
		notes = append(notes, "A read returns the result of all earlier changes, including any that are not shown.")
	}
	if hasEvents {
		notes = append(notes, "A watch reports the changes of all keys, including any that are not shown.")
	}
	return notes
}

// isPartialChange reports whether op changes an object without replacing its value.
func isPartialChange(op history.Op) bool {
	return op.In.F == history.Add || op.In.F == history.Append || op.In.F == history.Transfer
}

// drawnItems returns the items that the operations of p write.
func drawnItems(p *checker.Picture) map[item]bool {
	drawn := map[item]bool{}
	for _, op := range slices.Concat(p.Ops, p.Origins) {
		for _, it := range writtenItems(&op) {
			drawn[it] = true
		}
	}
	return drawn
}

// findWriters returns the operations that tried to store each item that readers found, or one of its elements.
func findWriters(readers, recorded []history.Op) map[item][]*history.Op {
	writers := map[item][]*history.Op{}
	for _, reader := range readers {
		for _, whole := range readItems(reader) {
			for _, it := range append(whole.elements(), whole) {
				writers[it] = nil
			}
		}
	}

	for i := range recorded {
		for _, it := range writtenItems(&recorded[i]) {
			if earlier, isRead := writers[it]; isRead {
				writers[it] = append(earlier, &recorded[i])
			}
		}
	}
	return writers
}

// chooseOrigin returns the writer that best explains why reader found its value. It prefers one that may have taken
// effect in time, and of those the latest.
func chooseOrigin(writers []*history.Op, reader history.Op) *history.Op {
	for _, op := range slices.Backward(writers) {
		if mayHaveStored(*op, reader) {
			return op
		}
	}
	return writers[0]
}

// writtenItems returns the items that op asked to store.
func writtenItems(op *history.Op) (items []item) {
	switch {
	case op.In.F == history.Txn:
		for m := range op.In.Value.Micros() {
			if m.F != history.Read {
				items = append(items, item{m.Key, m.Value})
			}
		}
	case !op.In.F.IsRead() && op.In.Value != history.Absent:
		items = append(items, item{op.In.Key, op.In.Value})
	}
	return items
}

// readItems returns the values that op found. It does not split lists into their elements.
func readItems(op history.Op) (items []item) {
	if op.Outcome != history.OK {
		return nil
	}
	switch op.In.F {
	case history.Txn:
		for m := range op.Out.Value.Micros() {
			if m.F == history.Read {
				items = append(items, item{m.Key, m.Value})
			}
		}
	case history.Watch:
		for version := range op.Out.Value.Versions() {
			items = append(items, item{op.In.Key, version.Value})
		}
	case history.CAS:
		items = []item{{op.In.Key, op.Out.Value}}
		if op.Out.Swapped {
			items[0].value = op.In.Expect
		}
	case history.Read, history.Poll, history.Dequeue, history.Drain, history.Pop:
		items = []item{{op.In.Key, op.Out.Value}}
	}
	return slices.DeleteFunc(items, func(it item) bool { return it.value == history.Absent })
}
