package defects

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"senkei/checker/changes"
	"senkei/harness/cluster"
	"senkei/history"
)

// This file gives a [Store] batches, range reads and progress notifications.

var errFutureRevision = fmt.Errorf("the revision lies in the future: %w", cluster.ErrNoEffect)

// batch writes and deletes several keys at one revision.
func (s *Store) batch(r Request) history.Output {
	before := s.revision
	for i, u := range changes.ParseBatch(r.Value) {
		part := r
		part.Input = history.Input{F: history.Write, Key: u.Key, Value: u.Value}
		if u.Value == history.Absent {
			part.F = history.Delete
		}
		if s.defect != TearsBatches || i == 0 {
			s.revision = before
		}
		_, _ = s.step(part, false, map[string]*object{}) // a register refuses nothing
	}
	return history.Output{Revision: s.revision}
}

// readRange returns the keys with a prefix as they were at a revision.
func (s *Store) readRange(r Request) (history.Output, error) {
	q, _ := changes.ParseQuery(r.Value)
	newest := s.newestKnown(r)
	switch {
	case q.Revision > newest && s.defect != ServesFuture:
		return history.Output{}, errFutureRevision
	case q.Revision == 0, s.defect == ReadsNewest:
		q.Revision = newest
	case q.Revision < newest && s.defect == CompactsItself:
		return history.Output{Value: changes.Compacted}, nil
	}

	var found []history.Change
	for _, r.Key = range slices.Sorted(maps.Keys(s.changes)) {
		latest := history.Change{Key: r.Key}
		for _, v := range s.replay(r, true).versions {
			if v.Revision <= q.Revision {
				latest.Revision, latest.Value = v.Revision, v.Value
			}
		}
		if strings.HasPrefix(r.Key, q.Prefix) && latest.Value != history.Absent {
			found = append(found, latest)
		}
	}
	return history.Output{Value: history.Changes(found...), Revision: newest}, nil
}

// newestKnown returns the highest revision of a change that the node which serves r knows.
func (s *Store) newestKnown(r Request) (newest uint64) {
	for _, r.Key = range slices.Collect(maps.Keys(s.changes)) {
		newest = max(newest, s.replay(r, true).revision)
	}
	return newest
}

// deliver returns the result of a watch for which the given changes are due.
func (s *Store) deliver(r Request, due []history.Change) history.Value {
	var events []changes.Event
	for i, c := range due {
		if s.defect == SplitsRevisions && i > 0 && c.Revision == due[i-1].Revision {
			return changes.EventList(events...)
		}
		events = append(events, changes.Event{Change: c})
	}
	if !s.announcesProgress {
		return changes.EventList(events...)
	}

	at := len(events)
	if s.defect == AnnouncesEarly {
		at = 0
	}
	if newest := s.newestKnown(r); newest > 0 {
		events = slices.Insert(events, at, changes.Progress(newest))
	}
	return changes.EventList(events...)
}
