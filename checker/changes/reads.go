package changes

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"senkei/checker"
	"senkei/history"
)

// view is the state of some keys, as one operation found it.
type view struct {
	op *history.Op
	// rows has an element for each key, even an absent one. Its revision is that of the key's last change, or 0 if the
	// answer does not give that.
	rows []history.Change
	// revision is the one that the request or the answer names, or 0. isPast is set if it need not be current.
	revision uint64
	isPast   bool
}

// isMissedDelete reports whether op is a delete that says that its key was absent.
func (s *scan) isMissedDelete(op *history.Op) bool {
	return s.DeleteRevisions && op.In.F == history.Delete && op.Outcome == history.OK && op.Out.Revision == 0
}

// isCheckedRead reports whether the successful operation op has a view to check.
func (s *scan) isCheckedRead(op *history.Op) bool {
	switch op.In.F {
	case history.Read, history.CAS:
		return s.ReadRevisions && op.WasReadOnly()
	case history.Range:
		return s.ReadRevisions && op.Out.Value != Compacted
	default:
		return s.isMissedDelete(op)
	}
}

// viewOf returns the view of a checked read. It reports the rows that are wrong at any revision.
func (s *scan) viewOf(op *history.Op) view {
	if op.In.F != history.Range {
		v := view{op: op, rows: []history.Change{{Key: op.In.Key}}}
		if op.WasReadOnly() {
			v.rows[0].Value = op.Out.Value
		}
		if op.In.F == history.Read && op.Out.Value != history.Absent {
			v.revision = op.Out.Revision // of the key's last change, or of the whole store
		}
		return v
	}

	q, _ := ParseQuery(op.In.Value)
	v := view{op: op, revision: cmp.Or(q.Revision, op.Out.Revision), isPast: q.Revision > 0}
	shown := map[string]history.Change{}
	for c := range op.Out.Value.Changes() {
		e := entry{Change: c, witness: op}
		switch earlier, isRepeated := shown[c.Key]; {
		case !strings.HasPrefix(c.Key, q.Prefix):
			s.report(RangeWrong, op, nil, "%s, but that key is outside its range", e)
		case isRepeated:
			s.report(RangeWrong, op, nil, "%s, but had already listed that key, at revision %d", e, earlier.Revision)
		case c.Revision > cmp.Or(v.revision, never):
			s.report(RangeWrong, op, nil, "%s, which is after the revision %d that it read", e, v.revision)
		case !s.isUsed(c.Key) && !s.foreign[c] && s.firstUnwatched(c.Key, c.Revision) > c.Revision:
			s.report(RangeWrong, op, nil, "%s, but no client uses that key, and a watch passed that revision without it", e)
		}
		shown[c.Key] = c
	}

	first, _ := slices.BinarySearch(s.keys, q.Prefix)
	for _, key := range s.keys[first:] {
		if !strings.HasPrefix(key, q.Prefix) {
			break
		}
		v.rows = append(v.rows, cmp.Or(shown[key], history.Change{Key: key}))
	}
	return v
}

// checkReads compares each view with the sequence. It goes by completion, so that each answer binds those after it.
func (s *scan) checkReads() {
	for _, op := range s.results {
		if s.isCheckedRead(op) {
			s.checkView(s.viewOf(op))
		}
		for _, c := range s.revisionsShown(op) {
			s.raise(c.Key, c.Revision, op)
		}
	}

	// A compare-and-set has read the revision before its own.
	for _, e := range s.entries {
		if !s.ReadRevisions || e.request.In.F != history.CAS || e.isAmbiguous {
			continue
		}
		expected := view{op: e.witness, rows: []history.Change{{Key: e.Key, Value: e.request.In.Expect}}}
		if _, m := s.match(expected, e.Revision-1, e.Revision-1); m != nil {
			s.reportAmong(readMisdated, e.witness, []*history.Op{e.request, m.contrary.witness},
				"%s, so just before that, %s %s", e, e.request.Subject(), m)
		}
	}
}

// checkView verifies that v is the state at the revision that it names, and at one that real time allows. The two may
// differ, because some stores name the last change of the keys that were read.
func (s *scan) checkView(v view) {
	op := v.op
	wrong, notCurrent := violationsOf(op.In.F)
	if later := s.ceiling(wholeStore, op); s.Rising && later != nil && later.Revision <= v.revision {
		s.report(rangeFuture, op, later.witness, "%s showed revision %d, but %s, and that change began only after "+
			"the answer", name(op), v.revision, later)
		return
	}

	floor, high := sighting{}, uint64(never)
	for _, row := range v.rows {
		if seen := s.floor(row.Key, op); seen.revision > floor.revision {
			floor = seen
		}
		if later := s.ceiling(row.Key, op); later != nil {
			high = min(high, later.Revision-1)
		}
	}

	if v.isPast || s.Lag > 0 && op.WasReadOnly() {
		floor = sighting{} // it may be stale
	}

	low := max(v.revision, floor.revision)
	revision, outdated := s.match(v, low, max(low, high))
	if v.revision > 0 || outdated != nil {
		if _, m := s.match(v, v.revision, cmp.Or(v.revision, high)); m != nil {
			s.report(wrong, op, m.contrary.witness, "%s %s", name(op), m)
			return
		}
	}
	if outdated != nil {
		s.reportAmong(notCurrent, op, []*history.Op{outdated.contrary.witness, floor.witness},
			"%s %s. Before it began, %s had shown that the store had reached revision %d",
			name(op), outdated, name(floor.witness), floor.revision)
		return
	}

	if s.Rising {
		s.raise(wholeStore, revision, op)
	}
	for _, row := range v.rows {
		last, _ := s.stateAt(row.Key, revision)
		s.raise(row.Key, last.Revision, op)
	}
}

// violationsOf returns the kinds for an answer that does not match its revision, and for one that is merely outdated.
func violationsOf(f history.Func) (wrong, notCurrent checker.Kind) {
	switch f {
	case history.Range:
		return RangeWrong, readNotCurrent
	case history.Delete:
		return deleteMissed, deleteMissed
	default:
		return readMisdated, readNotCurrent
	}
}

// mismatch is a row that differs from the state of its key.
type mismatch struct {
	row      history.Change
	contrary *entry // has no witness if no entry tells against the row
	revision uint64 // the only one that the row can be from, or 0
}

// newMismatch explains why row fits no revision from low to high.
func (s *scan) newMismatch(row history.Change, low, high uint64) *mismatch {
	m := &mismatch{row: row}
	if low == high {
		m.revision = low
	}

	// If the value is too new, its own entry says more than the state that it has yet to replace.
	m.contrary, _ = s.stateAt(row.Key, low)
	for _, e := range s.timelines[row.Key] {
		if e.Revision > high && e.Value == row.Value && e.Value != history.Absent {
			m.contrary = e
		}
	}
	return m
}

// String returns a predicate for the operation that found the row.
func (m *mismatch) String() string {
	key := history.ShowKey(m.row.Key)
	found := fmt.Sprintf("found %s in %s", m.row.Value, key)
	if m.row.Value == history.Absent {
		found = "did not find " + key
	}
	if m.revision > 0 {
		found += fmt.Sprintf(" at revision %d", m.revision)
	}

	if m.contrary.witness == nil {
		return found + ", but the updates and watches leave no revision for such a change"
	}
	return fmt.Sprintf("%s, but %s, and no other change can explain the difference", found, m.contrary)
}

// match returns the lowest revision from low to high at which the store may have had the state v. The lowest leaves the
// most room for later reads.
//
// Say that a is written at 2 and 6 and deleted at 4 and 8, and b is written at 7. A view has b, but not a. From revision
// 3, a moves the candidate to 4, and b moves it to 7. There a exists again, and moves it to 8, where both rows match.
func (s *scan) match(v view, low, high uint64) (uint64, *mismatch) {
	for hasMoved := true; hasMoved; {
		hasMoved = false
		for _, row := range v.rows {
			revision := s.earliestMatch(row, low, high, v.op)
			if revision == never {
				return 0, s.newMismatch(row, low, high)
			}
			hasMoved = hasMoved || revision > low
			low = revision
		}
	}
	return low, nil
}

// earliestMatch returns the lowest revision from low to high at which observer may have found row, or never. If
// that takes an unseen change, it notes the excuse.
func (s *scan) earliestMatch(row history.Change, low, high uint64, observer *history.Op) uint64 {
	for low = max(low, row.Revision); low <= high && low != never; {
		state, next := s.stateAt(row.Key, low)
		switch {
		case state.Change == row, row.Revision == 0 && state.Value == row.Value:
			return low
		case row.Revision > 0:
			return never
		}

		if unseen, request := s.earliestUnseen(state, row.Value, observer); unseen < next && unseen <= high {
			s.noteExcuse(excuse{request, unseen, max(low, unseen)}, observer)
			return max(low, unseen)
		}
		low = next
	}
	return never
}
