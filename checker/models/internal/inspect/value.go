package inspect

import (
	"math"
	"slices"
	"strconv"

	"senkei/history"
)

// ParseInt parses v as an integer. ok is false unless the integer lies in [-most, most].
func ParseInt(v history.Value, most int64) (n int64, ok bool) {
	n, err := strconv.ParseInt(string(v), 10, 64)
	return n, err == nil && -most <= n && n <= most
}

// ParseCounter parses the result of a counter read. Absent counts as 0.
func ParseCounter(v history.Value) (n int64, isNumber bool) {
	if v == history.Absent {
		return 0, true
	}
	return ParseInt(v, math.MaxInt64)
}

// IsListOrAbsent reports whether v is a list, or Absent, which stands for an empty collection.
func IsListOrAbsent(v history.Value) bool { return v.IsList() || v == history.Absent }

// ObservedValue returns the value that op observed, if its result reveals one.
func ObservedValue(op history.Op) (history.Value, bool) {
	switch {
	case op.Outcome != history.OK, op.In.F != history.Read && op.In.F != history.CAS:
		return history.Absent, false
	case op.Out.Swapped:
		return op.In.Expect, true
	default:
		return op.Out.Value, true
	}
}

// StoredValue returns the value that op may have stored. The result is false if op failed or is read-only.
// For a delete the value is Absent, and for an append it is only the appended text.
func StoredValue(op history.Op) (history.Value, bool) {
	if IsReadOnly(&op) || op.In.F == history.Watch || op.Outcome == history.Failed {
		return history.Absent, false
	}
	if op.In.F == history.Delete {
		return history.Absent, true
	}
	return op.In.Value, true
}

// ValueAfter returns the register's value just after op, if op's result reveals it.
func ValueAfter(op history.Op) (history.Value, bool) {
	if v, ok := StoredValue(op); ok {
		return v, op.Outcome == history.OK
	}
	return ObservedValue(op)
}

// ReturnedElements returns the elements that an operation returned.
func ReturnedElements(op history.Op) []history.Value {
	switch {
	case AddsElement(op.In.F) || !IsAcked(op) || op.Out.Value == history.Absent:
		return nil
	case IsRemoval(op):
		return []history.Value{op.Out.Value}
	default:
		return slices.Collect(op.Out.Value.Elements())
	}
}

// MissingElement returns an element that the first read returned and the second did not. It returns Absent if
// there is no such element.
func MissingElement(one, other history.Op) history.Value {
	has := map[history.Value]bool{}
	for v := range other.Out.Value.Elements() {
		has[v] = true
	}
	for v := range one.Out.Value.Elements() {
		if !has[v] {
			return v
		}
	}
	return history.Absent
}
