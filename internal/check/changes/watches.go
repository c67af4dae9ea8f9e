package changes

import (
	"maps"
	"slices"
	"strings"

	"senkei/history"
)

// position is the latest revision of which a watch has delivered events.
type position struct {
	revision uint64
	events   map[string]history.Value // those events, by key
}

// checkWatch verifies that op delivered the entries after its cursor in order and without gaps.
//
// A cursor names only a revision, so it cannot tell which keys of that revision have arrived. Say that revision 7
// changes a and b, and an operation ends with the event of a. If the stream stays open, the next operation begins with
// the event of b, although its cursor says "after 7". If the stream breaks, the watch resumes after 7, and never gets b.
// Both are correct. So a revision must be complete only if one operation delivers its first event and a later revision.
func (s *scan) checkWatch(op *history.Op) {
	cursor := op.In.Value.Cursor()
	at := s.positions[cursor.Watch]
	if at == nil || at.revision != cursor.After {
		at = &position{revision: cursor.After}
	}

	for c := range op.Out.Value.Changes() {
		e := entry{Change: c, witness: op}
		_, isRepeated := at.events[c.Key]
		switch {
		case c.Revision > at.revision:
			if at.revision > cursor.After {
				s.checkRevisionIsComplete(op, at)
			}
			s.checkGap(op, at.revision, c.Revision)
		case len(at.events) == 0:
			s.report(watchEarly, op, op, "%s, but it had asked for the changes after revision %d", e, at.revision)
		case c.Revision < at.revision || isRepeated:
			s.report(watchWentBack, op, op, "%s, but it had already delivered revision %d", e, at.revision)
		}

		if c.Revision != at.revision || at.events == nil {
			at = &position{revision: c.Revision, events: map[string]history.Value{}}
		}
		at.events[c.Key] = c.Value
		s.positions[cursor.Watch] = at
		s.delivered = s.delivered || s.keys[c.Key]
	}
}

// checkGap verifies that no watched key changed between two revisions that op delivered one after the other.
func (s *scan) checkGap(op *history.Op, last, next uint64) {
	if skipped, found := s.findEntry(op.In.Key, last, next-1); found {
		s.report(watchSkipped, op, skipped.witness, "%s delivered revision %d as the next after revision %d, but %s",
			watchName(op), next, last, skipped)
	}
}

// findEntry returns the first entry of a key with the given prefix whose revision is above after, and at most until.
func (s *scan) findEntry(prefix string, after, until uint64) (_ entry, found bool) {
	i, _ := slices.BinarySearch(s.revisions, after+1)
	for ; i < len(s.revisions) && s.revisions[i] <= until; i++ {
		for _, e := range s.entries[s.revisions[i]] {
			if strings.HasPrefix(e.Key, prefix) {
				return e, true
			}
		}
	}
	return entry{}, false
}

// checkRevisionIsComplete verifies that op delivered an event for each watched key that changed at its position.
func (s *scan) checkRevisionIsComplete(op *history.Op, at *position) {
	for _, known := range s.entries[at.revision] {
		if _, isDelivered := at.events[known.Key]; isDelivered || !strings.HasPrefix(known.Key, op.In.Key) {
			continue
		}

		if key, found := s.findUnusedKey(at, known.Value); found {
			s.report(watchWrongKey, op, known.witness, "%s delivered revision %d under the key %q, but %s",
				watchName(op), at.revision, key, known)
		} else {
			s.report(watchSkipped, op, known.witness, "%s delivered revision %d without %s, but %s",
				watchName(op), at.revision, history.ShowKey(known.Key), known)
		}
	}
}

// findUnusedKey returns a key that no client has used, and for which the position has an event with the value v.
func (s *scan) findUnusedKey(at *position, v history.Value) (key string, found bool) {
	for _, key := range slices.Sorted(maps.Keys(at.events)) {
		if at.events[key] == v && !s.keys[key] {
			return key, true
		}
	}
	return "", false
}
