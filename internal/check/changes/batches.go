package changes

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"

	"senkei/checker"
	"senkei/history"
)

// This file turns batches into entries. All changes of a batch have one revision, so the checks of watches and range
// reads then notice any part that is missing or that has moved.

func (s *scan) collectBatch(op history.Op) {
	for _, u := range ParseBatch(op.In.Value) {
		s.keys[u.Key] = true
		if op.Outcome != history.Failed {
			s.addAttempt(u, op.Invoke)
		}
	}
	if op.Outcome != history.Failed {
		s.batches = append(s.batches, op)
	}
}

// placeBatches adds the writes of each batch whose revision is known. It returns their deletes, which are changes only
// if they found their keys.
func (s *scan) placeBatches() (deletes []entry) {
	for i := range s.batches {
		op := &s.batches[i]
		updates := ParseBatch(op.In.Value)
		e, isPlaced := s.locate(op, updates)

		for _, u := range updates {
			e.Key, e.Value = u.Key, u.Value
			switch {
			case isPlaced && u.Value != history.Absent:
				s.addEntry(e)
			case isPlaced:
				deletes = append(deletes, e)
			case u.Value == history.Absent:
				s.hideDelete(u.Key, op.Invoke)
			}
		}
	}
	return deletes
}

// locate returns an entry with the revision of a batch, and the witness of that. If the batch has not returned its
// revision, any write that only this batch can have made reveals it.
func (s *scan) locate(batch *history.Op, updates []Update) (_ entry, found bool) {
	isUnique := func(u Update) bool { return u.Value != history.Absent && s.updates[u].total == 1 }
	hasWrite := slices.ContainsFunc(updates, func(u Update) bool { return u.Value != history.Absent })

	// Deletes alone may have changed nothing, and the revision is then another change's.
	if batch.Outcome == history.OK && batch.Out.Revision > 0 && hasWrite {
		return entry{Change: history.Change{Revision: batch.Out.Revision}, witness: batch}, true
	}
	for _, u := range updates {
		if isUnique(u) && s.updates[u].unused == 0 {
			e := s.updates[u].latest
			e.batch = batch
			return e, true
		}
	}
	return entry{}, false
}

// hideDelete notes that a delete of key may have happened at an unknown revision.
func (s *scan) hideDelete(key string, invoke int) {
	if earlier, ok := s.hiddenDeletes[key]; !ok || invoke < earlier {
		s.hiddenDeletes[key] = invoke
	}
}

// mayHideDelete reports whether the timeline of key may lack a delete that began before the given position.
func (s *scan) mayHideDelete(key string, before int) bool {
	invoke, ok := s.hiddenDeletes[key]
	return ok && invoke < before
}

// buildTimelines sorts the entries by key, and merges in the deletes of batches. A delete that certainly found its key
// becomes an entry too, so that the watches must deliver it.
func (s *scan) buildTimelines(deletes []entry) {
	s.timelines = map[string][]entry{}
	for _, revision := range slices.Sorted(maps.Keys(s.entries)) {
		for _, e := range s.entries[revision] {
			s.timelines[e.Key] = append(s.timelines[e.Key], e)
		}
	}

	slices.SortStableFunc(deletes, func(a, b entry) int { return cmp.Compare(a.Revision, b.Revision) })
	for _, e := range deletes {
		timeline := s.timelines[e.Key]
		i, isKnown := slices.BinarySearchFunc(timeline, e.Revision, compareRevision)
		if isKnown {
			continue
		}
		if i > 0 && timeline[i-1].Value != history.Absent && !s.mayHideDelete(e.Key, e.witness.Complete) {
			s.addEntry(e)
		}
		s.timelines[e.Key] = slices.Insert(timeline, i, e)
	}
}

func compareRevision(e entry, revision uint64) int { return cmp.Compare(e.Revision, revision) }

// ExcuseBatchKeys returns v, a verdict of [Registers], unless a batch has changed a key on which there are other
// operations too. That check ignores batches, so it may err either way, and the verdict is then Unknown. The workloads
// keep such keys apart, but a user's file need not.
func ExcuseBatchKeys(v checker.Verdict, keys iter.Seq2[string, []history.Op]) checker.Verdict {
	isRegister := map[string]bool{}
	var updates []Update
	for key, ops := range keys {
		for _, op := range ops {
			isRegister[key] = isRegister[key] || !op.In.F.SpansKeys()
			if op.In.F == history.Batch && op.Outcome != history.Failed {
				updates = append(updates, ParseBatch(op.In.Value)...)
			}
		}
	}

	i := slices.IndexFunc(updates, func(u Update) bool { return isRegister[u.Key] })
	if i < 0 {
		return v
	}
	return checker.Verdict{
		Property: v.Property, Kind: checker.NotUnderstood, Summary: checker.NothingProved,
		Reason: fmt.Sprintf("a batch changes %s, so only batches, range reads and watches may use that key",
			history.ShowKey(updates[i].Key)),
	}
}
