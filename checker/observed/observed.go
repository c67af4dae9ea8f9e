// Package observed relates results to writes without a model of the data type. It relies on the rule of all
// workloads that no value is written twice.
package observed

import (
	"slices"
	"strconv"
	"strings"

	"senkei/history"
)

// Written returns the values and elements that op may have stored.
func Written(op *history.Op) (all []history.Value) {
	switch {
	case op.In.F == history.Txn:
		for m := range op.In.Value.Micros() {
			if m.F != history.Read {
				all = append(all, m.Value)
			}
		}
	case !op.WasReadOnly() && op.In.Value != history.Absent:
		all = append(all, op.In.Value)
	}
	return all
}

// Found returns the values that a successful operation found in the store, and the elements of those values.
func Found(op *history.Op) (all []history.Value) {
	switch {
	case op.In.F == history.Txn:
		for m := range op.Out.Value.Micros() {
			if m.F == history.Read {
				all = appendParts(all, m.Value)
			}
		}
	case op.In.F.SpansKeys(): // its values belong to other keys
	case op.In.F == history.Watch:
		for v := range op.Out.Value.Versions() {
			all = append(all, v.Value)
		}
	case op.In.F == history.CAS && op.Out.Swapped:
		all = appendParts(all, op.In.Expect)
	case op.In.F == history.CAS || op.In.F.RequiresResult():
		all = appendParts(all, op.Out.Value)
	}
	return all
}

// appendParts appends v and its elements. The elements of a text are its words, each of which was appended with a
// leading space.
func appendParts(all []history.Value, v history.Value) []history.Value {
	if v == history.Absent {
		return all
	}
	all = slices.AppendSeq(append(all, v), v.Elements())
	if text, ok := v.Text(); ok && strings.Count(text, " ") > 1 {
		for word := range strings.FieldsSeq(text) {
			all = append(all, history.Text(" "+word))
		}
	}
	return all
}

// Page returns the offset that a poll asked for, and the entries that it got.
func Page(poll history.Op) (from int, entries []history.Value) {
	from, _ = strconv.Atoi(string(poll.In.Value))
	return from, slices.Collect(poll.Out.Value.Elements())
}

// PageEnd returns the offset after the last entry that a poll returned, or 0 if it returned none.
func PageEnd(poll history.Op) int64 {
	from, entries := Page(poll)
	if len(entries) == 0 {
		return 0
	}
	return int64(from + len(entries))
}
