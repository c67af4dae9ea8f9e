package changes

import (
	"iter"
	"slices"
	"strconv"

	"senkei/history"
)

// This file encodes the arguments and results of batches, range reads and progress notifications.

// Update is a change without its revision.
type Update struct {
	Key   string
	Value history.Value // Absent for a delete
}

// Batch encodes the argument of [history.Batch]: [["ka",7],["kb",null]].
func Batch(updates ...Update) history.Value {
	items := make([]history.Value, 0, len(updates))
	for _, u := range updates {
		items = append(items, history.List(history.Text(u.Key), u.Value))
	}
	return history.List(items...)
}

// ParseBatch is the inverse of [Batch]. It returns nil if v is malformed, or repeats a key.
func ParseBatch(v history.Value) (updates []Update) {
	for item := range v.Elements() {
		key, value, ok := parsePair(item)
		if !ok || slices.ContainsFunc(updates, func(u Update) bool { return u.Key == key }) {
			return nil
		}
		updates = append(updates, Update{key, value})
	}
	return updates
}

// Query is the argument of [history.Range].
type Query struct {
	Prefix   string
	Revision uint64 // 0 for the newest
}

// Value encodes q as [prefix, revision].
func (q Query) Value() history.Value {
	return history.List(history.Text(q.Prefix), revisionValue(q.Revision))
}

// ParseQuery is the inverse of [Query.Value].
func ParseQuery(v history.Value) (_ Query, ok bool) {
	prefix, number, ok := parsePair(v)
	revision, err := strconv.ParseUint(string(number), 10, 64)
	return Query{prefix, revision}, ok && err == nil
}

// Compacted is the result of a range read whose revision the store has discarded.
const Compacted history.Value = `"compacted"`

// Event is an element of the result of [history.Follow]: a change, or a progress notification. A notification has only
// a revision, and says that the watch has delivered every change up to that.
type Event struct {
	history.Change
	IsProgress bool
}

// Progress returns the notification for a revision.
func Progress(revision uint64) Event { return Event{history.Change{Revision: revision}, true} }

// EventList encodes events as [history.Changes] does, with [revision] for each notification.
func EventList(events ...Event) history.Value {
	items := make([]history.Value, 0, len(events))
	for _, e := range events {
		if e.IsProgress {
			items = append(items, history.List(revisionValue(e.Revision)))
		} else {
			items = append(items, history.List(revisionValue(e.Revision), history.Text(e.Key), e.Value))
		}
	}
	return history.List(items...)
}

// Events is the inverse of [EventList]. A malformed element is yielded with the revision 0.
func Events(v history.Value) iter.Seq[Event] {
	return func(yield func(Event) bool) {
		for item := range v.Elements() {
			if !yield(parseEvent(item)) {
				return
			}
		}
	}
}

func parseEvent(item history.Value) Event {
	for c := range history.List(item).Changes() {
		return Event{Change: c}
	}
	revision, _ := strconv.ParseUint(string(item[1:len(item)-1]), 10, 64) // Changes skips only notifications
	return Progress(revision)
}

// parsePair reads a list of a string and a value.
func parsePair(v history.Value) (text string, value history.Value, ok bool) {
	parts := slices.Collect(v.Elements())
	if len(parts) != 2 {
		return "", history.Absent, false
	}
	text, ok = parts[0].Text()
	return text, parts[1], ok
}

func revisionValue(n uint64) history.Value { return history.Value(strconv.FormatUint(n, 10)) }
