package damage

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"senkei/checker/changes"
	"senkei/history"
)

// This file adds batches, range reads and lasting watches to the store. It takes only their encoding from package changes.

// compactionKey names the object whose number is the oldest revision that the store still has.
const compactionKey = ""

// journal holds every change of a store, oldest first.
type journal []history.Change

// rows returns the keys with a prefix as they were at a revision, sorted.
func (j journal) rows(prefix string, revision uint64) (rows []history.Change) {
	for _, c := range j {
		if c.Revision <= revision && strings.HasPrefix(c.Key, prefix) {
			rows = slices.DeleteFunc(rows, func(row history.Change) bool { return row.Key == c.Key })
			if c.Value != history.Absent {
				rows = append(rows, c)
			}
		}
	}
	slices.SortFunc(rows, byKey)
	return rows
}

func byKey(a, b history.Change) int { return cmp.Compare(a.Key, b.Key) }

func (j journal) get(key string, revision uint64) (last history.Change) {
	for _, c := range j {
		if c.Key == key && c.Revision <= revision {
			last = c
		}
	}
	return last
}

func (j journal) between(after, until uint64) journal {
	return slices.DeleteFunc(slices.Clone(j), func(c history.Change) bool { return c.Revision <= after || c.Revision > until })
}

func updatesOf(in history.Input) []changes.Update {
	if in.F == history.Batch {
		return changes.ParseBatch(in.Value)
	}
	return []changes.Update{{Key: in.Key, Value: in.Value}}
}

// journal returns the changes of all keys, and the newest revision.
func (s state) journal() (j journal, newest uint64) {
	for _, key := range slices.Sorted(maps.Keys(s)) {
		for _, v := range s[key].versions {
			j = append(j, history.Change{Revision: v.Revision, Key: key, Value: v.Value})
			newest = max(newest, v.Revision)
		}
	}
	slices.SortStableFunc(j, func(a, b history.Change) int { return cmp.Compare(a.Revision, b.Revision) })
	return j, newest
}

// compacted returns s without its past revisions.
func (s state) compacted() state {
	_, newest := s.journal()
	next := maps.Clone(s)
	next[compactionKey] = object{number: int64(newest)}
	return next
}

func executeBatch(s state, in history.Input, revision int64) result {
	for _, u := range updatesOf(in) {
		update := history.Input{F: history.Write, Key: u.Key, Value: u.Value}
		if u.Value == history.Absent {
			update.F = history.Delete
		}
		s = execute(history.OnRegister, s, update, revision).next
	}
	return result{next: s, out: history.Output{Revision: uint64(revision)}}
}

// executeRange names the store's revision if the choice is even.
func executeRange(s state, in history.Input, choice int64) result {
	j, newest := s.journal()
	q, _ := changes.ParseQuery(in.Value)
	switch {
	case q.Revision > newest:
		return result{next: s, isRefused: true}
	case q.Revision > 0 && q.Revision < uint64(s[compactionKey].number):
		return result{next: s, out: history.Output{Value: changes.Compacted}}
	}

	out := history.Output{Value: history.Changes(j.rows(q.Prefix, cmp.Or(q.Revision, newest))...)}
	if choice%2 == 0 {
		out.Revision = newest
	}
	return result{next: s, out: out}
}

// executeFollow ends with a progress notification if the choice is even.
func executeFollow(s state, in history.Input, choice int64) result {
	j, newest := s.journal()
	after, oldest := in.Value.Cursor().After, uint64(s[compactionKey].number)
	if after+1 < oldest {
		return result{next: s, out: history.Output{Value: history.List(), Revision: oldest}}
	}

	var events []changes.Event
	for _, c := range j.between(after, newest) {
		events = append(events, changes.Event{Change: c})
	}
	if choice%2 == 0 && newest > 0 {
		events = append(events, changes.Progress(newest))
	}
	return result{next: s, out: history.Output{Value: changes.EventList(events...)}}
}
