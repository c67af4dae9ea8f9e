package history

import (
	"iter"
	"slices"
	"strconv"
)

// Cursor is the argument of [Follow]: the position of one lasting watch.
//
// Follow returns the next changes of all keys that begin with the operation's key, as far as the node has sent them. It
// may return none, and says nothing about the node's health, because the changes may have arrived earlier. A client
// should keep its stream open for the next operation of the same watch.
type Cursor struct {
	Watch uint64 // tells the concurrent watches of a run apart
	After uint64 // the last revision that is not wanted
}

// Value encodes c as [watch, after].
func (c Cursor) Value() Value { return List(unsignedValue(c.Watch), unsignedValue(c.After)) }

// Cursor is the inverse of [Cursor.Value]. Malformed parts are 0.
func (v Value) Cursor() (c Cursor) {
	if parts := slices.Collect(v.Elements()); len(parts) == 2 {
		c.Watch, _ = strconv.ParseUint(string(parts[0]), 10, 64)
		c.After, _ = strconv.ParseUint(string(parts[1]), 10, 64)
	}
	return c
}

// Change is a write or a delete in a store that numbers the changes of all keys in one sequence.
type Change struct {
	Revision uint64
	Key      string
	Value    Value // Absent for a delete
}

// Changes encodes the result of [Follow] as a list of [revision, key, value] triples: [[5,"k1",1],[6,"k2",null]].
func Changes(of ...Change) Value {
	items := make([]Value, 0, len(of))
	for _, c := range of {
		items = append(items, List(unsignedValue(c.Revision), Text(c.Key), c.Value))
	}
	return List(items...)
}

// Changes is the inverse of the function [Changes]. A malformed element is yielded with the revision 0.
//
// The result of [Follow] may also hold progress notifications, such as [7]. Changes skips them.
func (v Value) Changes() iter.Seq[Change] {
	return func(yield func(Change) bool) {
		for item := range v.Elements() {
			if !isNotification(item) && !yield(parseChange(item)) {
				return
			}
		}
	}
}

// isNotification reports whether v is a list of one whole number.
func isNotification(v Value) bool { return len(v) > len("[]") && v[0] == '[' && IsWhole(v[1:len(v)-1]) }

func parseChange(v Value) Change {
	parts := slices.Collect(v.Elements())
	if len(parts) != 3 {
		return Change{}
	}
	revision, err := strconv.ParseUint(string(parts[0]), 10, 64)
	key, isText := parts[1].Text()
	if err != nil || !isText {
		return Change{}
	}
	return Change{revision, key, parts[2]}
}

func unsignedValue(n uint64) Value { return Value(strconv.FormatUint(n, 10)) }
