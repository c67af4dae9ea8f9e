package changes

import (
	"cmp"
	"slices"
	"strings"

	"senkei/history"
)

// span is a range of revisions in which watches claim to have delivered every change of the keys with a prefix.
type span struct {
	prefix       string
	after, until uint64
}

// findWatchedSpans sets s.watched.
func (s *scan) findWatchedSpans() {
	var spans []span
	for _, op := range s.results {
		if op.In.F != history.Follow {
			continue
		}
		claim := span{prefix: op.In.Key, after: op.In.Value.Cursor().After}
		for e := range Events(op.Out.Value) {
			if !e.IsProgress && !s.Atomic {
				e.Revision-- // more of this revision may follow
			}
			claim.until = max(claim.until, e.Revision)
		}
		spans = append(spans, claim)
	}

	slices.SortStableFunc(spans, func(a, b span) int { return cmp.Compare(a.after, b.after) })
	for _, next := range spans {
		if n := len(s.watched) - 1; n >= 0 && s.watched[n].prefix == next.prefix && s.watched[n].until >= next.after {
			s.watched[n].until = max(s.watched[n].until, next.until)
		} else if next.until > next.after {
			s.watched = append(s.watched, next)
		}
	}
}

// firstUnwatched returns the lowest revision, from the given one on, at which no watch would have noticed a change of key.
func (s *sequence) firstUnwatched(key string, revision uint64) uint64 {
	for _, w := range s.watched {
		if w.after < revision && revision <= w.until && strings.HasPrefix(key, w.prefix) {
			revision = w.until + 1
		}
	}
	return revision
}

// position is the latest revision of which a watch has delivered events.
type position struct {
	revision uint64
	events   []history.Change
}

func (p position) has(key string) bool {
	return slices.ContainsFunc(p.events, func(c history.Change) bool { return c.Key == key })
}

func (s *scan) checkWatches() {
	positions := map[uint64]position{} // by watch
	for _, op := range s.results {
		if op.In.F != history.Follow {
			continue
		}
		cursor := op.In.Value.Cursor()
		at := positions[cursor.Watch]
		if at.revision != cursor.After {
			at = position{revision: cursor.After}
		}
		if at = s.checkWatch(op, at); len(at.events) > 0 {
			positions[cursor.Watch] = at
		}
	}
}

// checkWatch verifies that op delivered the entries after its cursor in order and without gaps. It returns the watch's
// new position.
//
// A cursor names only a revision, so it cannot tell which keys of that revision have arrived. Say that revision 7
// changes a and b, and an operation ends with the event of a. If the stream stays open, the next operation begins with
// the event of b, although its cursor says "after 7". If the stream breaks, the watch resumes after 7, and never gets b.
// Both are correct, unless watches are atomic.
func (s *scan) checkWatch(op *history.Op, at position) position {
	after := at.revision
	findMissing := func(until uint64) *entry { return s.findMissing(span{op.In.Key, after, until}, at) }

	var announced uint64
	for event := range Events(op.Out.Value) {
		if event.IsProgress {
			announced = max(announced, event.Revision)
			if missing := findMissing(event.Revision); missing != nil {
				s.report(ProgressEarly, op, missing.witness, "%s announced progress to revision %d, but had yet to deliver "+
					"a change: %s", name(op), event.Revision, missing)
			}
			continue
		}

		e := entry{Change: event.Change, witness: op}
		switch missing := findMissing(e.Revision - 1); {
		case missing != nil:
			s.reportSkipped(op, at, e.Revision, missing)
		case e.Revision <= at.revision && len(at.events) == 0:
			s.report(watchEarly, op, nil, "%s, but it had asked for the changes after revision %d", e, at.revision)
		case e.Revision < at.revision, e.Revision == at.revision && at.has(e.Key):
			s.report(watchWentBack, op, nil, "%s, but it had already delivered revision %d", e, at.revision)
		case e.Revision <= announced:
			s.report(ProgressEarly, op, nil, "%s, but it had already announced progress to revision %d", e, announced)
		}

		// An old event leaves the position as it is. Otherwise the changes that the watch has delivered since, or never
		// asked for, would seem to be skipped.
		if e.Revision > at.revision {
			at = position{revision: e.Revision}
		}
		if e.Revision == at.revision {
			at.events = append(at.events, e.Change)
		}

		if s.isUsed(e.Key) {
			s.delivered = true
		} else {
			s.foreign[e.Change] = true
		}
	}

	if missing := findMissing(at.revision); missing != nil && s.Atomic && announced < at.revision {
		s.report(watchSplit, op, missing.witness, "%s delivered revision %d without %s in the same message, but %s",
			name(op), at.revision, history.ShowKey(missing.Key), missing)
	}
	return at
}

// findMissing returns the first entry in a span that a watch at the given position has yet to deliver, or nil.
func (s *scan) findMissing(claim span, at position) *entry {
	if at.revision > claim.after {
		claim.after = at.revision - 1
	}
	for _, e := range s.entries[countUpTo(s.entries, claim.after):] {
		if e.Revision > claim.until {
			break
		}
		isDelivered := e.Revision == at.revision && at.has(e.Key)
		if !isDelivered && strings.HasPrefix(e.Key, claim.prefix) && !s.tryExcuse(e) {
			return e
		}
	}
	return nil
}

// tryExcuse reports whether a watch may lack e, because it is a batch's delete of a key that may have been absent.
func (s *scan) tryExcuse(e *entry) bool {
	return e.isImpliedDelete() && s.earliestMatch(history.Change{Key: e.Key}, e.Revision-1, e.Revision-1, e.witness) != never
}

// reportSkipped reports that op went from a position to the revision next without delivering an entry.
func (s *scan) reportSkipped(op *history.Op, at position, next uint64, missing *entry) {
	misnamed := slices.IndexFunc(at.events, func(c history.Change) bool { return c.Value == missing.Value && !s.isUsed(c.Key) })
	switch {
	case missing.Revision > at.revision:
		s.report(watchSkipped, op, missing.witness, "%s delivered revision %d as the next after revision %d, but %s",
			name(op), next, at.revision, missing)
	case misnamed >= 0:
		s.report(watchWrongKey, op, missing.witness, "%s delivered revision %d under the key %q, but %s",
			name(op), at.revision, at.events[misnamed].Key, missing)
	default:
		s.report(watchSkipped, op, missing.witness, "%s went on from revision %d to %d before it had delivered %s, but %s",
			name(op), at.revision, next, history.ShowKey(missing.Key), missing)
	}
}
