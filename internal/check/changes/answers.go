package changes

import (
	"slices"
	"sort"

	"senkei/history"
)

// This file checks the parts of answers that the model of a register ignores: the revision of a read, and whether a
// delete found its key.

// checkReads verifies that each read returned a revision at which its key held the value read. That admits both the
// revision of the key's last change and the revision of the whole store.
func (s *scan) checkReads() {
	successors := map[history.Change]entry{} // the next known change of the same key
	latest := map[string]history.Change{}
	for _, revision := range s.revisions {
		for _, e := range s.entries[revision] {
			if previous, ok := latest[e.Key]; ok {
				successors[previous] = e
			}
			latest[e.Key] = e.Change
		}
	}

	for i := range s.results {
		read := &s.results[i]
		if read.In.F != history.Read || read.Out.Value == history.Absent {
			continue
		}
		writes := s.updates[Update{read.In.Key, read.Out.Value}]
		if writes == nil || writes.total > 1 || writes.unused > 0 {
			continue // the value's revision is not known
		}

		contrary, isWrong := writes.latest, read.Out.Revision < writes.latest.Revision
		if next, ok := successors[writes.latest.Change]; ok && read.Out.Revision >= next.Revision {
			contrary, isWrong = next, true
		}
		if isWrong {
			s.report(readMisdated, read, contrary.witness, "%s found %s at revision %d, but %s",
				read.Subject(), read.Out.Value, read.Out.Revision, contrary)
		}
	}
}

// checkDeletes verifies that each delete without a revision may have found its key absent. ops holds the operations on
// one key, in the order in which they began.
//
// The key was certainly there if a write ended before the delete began, and every other delete that may have removed
// the key either ended before that write began, or began after this delete ended.
func (s *scan) checkDeletes(ops []history.Op) {
	var writes, misses []history.Op
	var removals []removal
	lastEnd := -1
	for _, op := range ops {
		switch {
		case op.Outcome == history.Failed || op.Looked() || op.In.F.SpansKeys():
		case op.In.F == history.Delete && op.Outcome == history.OK && op.Out.Revision == 0:
			misses = append(misses, op)
		case op.In.Value == history.Absent:
			lastEnd = max(lastEnd, op.Complete)
			removals = append(removals, removal{op.Invoke, lastEnd})
		case op.Changed():
			writes = append(writes, op)
		}
	}
	slices.SortFunc(writes, byCompletion)

	for _, miss := range misses {
		ended := sort.Search(len(writes), func(i int) bool { return writes[i].Complete > miss.Invoke })
		if ended == 0 {
			continue
		}
		write := writes[ended-1]
		begun := sort.Search(len(removals), func(i int) bool { return removals[i].invoke > miss.Complete })
		if begun == 0 || removals[begun-1].lastEnd < write.Invoke {
			s.report(deleteMissed, &miss, &write, "%s gave no revision, as if the key were absent, but %s had stored "+
				"%s, and no other delete can have removed it", miss.Subject(), write.Subject(), write.In.Value)
		}
	}
}

// removal is a delete that may have removed its key.
type removal struct {
	invoke  int
	lastEnd int // the latest completion of this removal and of those that began earlier
}
