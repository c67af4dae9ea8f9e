package defects

import (
	"maps"
	"slices"
	"strings"
	"time"

	"senkei/checker/changes"
	"senkei/history"
)

// This file gives a [GeneratedStore] batches and range reads. Both work on its log of changes.

// batch writes and deletes several keys at one revision.
func (s *GeneratedStore) batch(r Request) history.Output {
	before := s.latestChanges(s.revision)
	s.revision = s.nextRevision(r.Key)
	for _, u := range changes.ParseBatch(r.Value) {
		if u.Value != history.Absent || before[u.Key].Value != history.Absent {
			s.log = append(s.log, logEntry{history.Change{Revision: s.revision, Key: u.Key, Value: u.Value}, s.commitTime()})
		}
	}
	return history.Output{Revision: s.revision}
}

// readRange serves a range read from a store whose newest revision is the given one.
func (s *GeneratedStore) readRange(r Request, newest uint64) (history.Output, error) {
	q, _ := changes.ParseQuery(r.Value)
	switch {
	case q.Revision > newest:
		return history.Output{}, errFutureRevision
	case q.Revision == 0:
		q.Revision = newest
	}

	var rows []history.Change
	latest := s.latestChanges(q.Revision)
	for _, key := range slices.Sorted(maps.Keys(latest)) {
		if strings.HasPrefix(key, q.Prefix) && latest[key].Value != history.Absent {
			rows = append(rows, latest[key])
		}
	}
	return history.Output{Value: history.Changes(rows...), Revision: newest}, nil
}

// latestChanges returns the last change of each key up to a revision.
func (s *GeneratedStore) latestChanges(revision uint64) map[string]history.Change {
	latest := map[string]history.Change{}
	for _, e := range s.log {
		if e.Revision <= revision {
			latest[e.Key] = e.Change
		}
	}
	return latest
}

// revisionAt returns the newest revision that was committed at the given time, or 0 if there was none.
func (s *GeneratedStore) revisionAt(at time.Duration) (revision uint64) {
	for _, e := range s.log {
		if e.committedAt <= at {
			revision = e.Revision
		}
	}
	return revision
}

// falsifyRange serves a range read with one of the symptoms that give a wrong answer.
func (s *GeneratedStore) falsifyRange(c *Call) {
	right, err := s.readRange(c.Request, s.revision)
	c.Output, c.Err, c.departure = right, err, noDeparture
	rows := slices.Collect(right.Value.Changes())
	if len(rows) == 0 {
		return
	}

	switch s.design.Flaw.Symptom {
	case Empty:
		c.Output = history.Output{Value: history.Changes()} // without a revision, as from a status 404
	case Stale:
		if stale, err := s.readRange(c.Request, s.revisionAt(s.flaw.onset)); err == nil {
			c.Output = stale
		}
	case Garbled:
		rows[0].Value = alien
		c.Output.Value = history.Changes(rows...)
	case RepeatedRow:
		c.Output.Value = history.Changes(append(rows, rows[len(rows)-1])...)
	case ForeignRow:
		foreign := rows[0]
		foreign.Key = "scratch/" + foreign.Key
		c.Output.Value = history.Changes(append(rows, foreign)...)
	}
	if c.Output != right {
		c.departure = falsified
	}
}

// isWrongRange reports whether c is a range read with a row that cannot be, or one at the newest revision that misses an
// acknowledged batch.
func isWrongRange(c *Call, calls []*Call, promised contract) bool {
	if c.F != history.Range || c.Err != nil {
		return false
	}
	q, _ := changes.ParseQuery(c.Value)

	var newest uint64
	isSeen := map[string]bool{}
	for row := range c.Output.Value.Changes() {
		if isSeen[row.Key] || row.Value == alien || !strings.HasPrefix(row.Key, q.Prefix) {
			return true
		}
		isSeen[row.Key], newest = true, max(newest, row.Revision)
	}

	// Each batch writes a key of its group, so the group's newest row is never older than the batch.
	return q.Revision == 0 && !promised.readsMayLag && slices.ContainsFunc(calls, func(b *Call) bool {
		isAcknowledged := b.F == history.Batch && b.Err == nil && b.End < c.At
		return isAcknowledged && strings.HasPrefix(changes.ParseBatch(b.Value)[0].Key, q.Prefix) && b.Output.Revision > newest
	})
}
