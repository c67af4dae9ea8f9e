package changes

import (
	"slices"
	"strings"

	"senkei/history"
)

// This file checks the points at which a watch claims to be complete: its progress notifications and, if watches are
// atomic, the end of each operation.

func (s *scan) checkCompleteness() {
	for i := range s.results {
		if op := &s.results[i]; op.In.F == history.Follow {
			s.checkClaims(op)
		}
	}
}

// checkClaims verifies the claims of one operation. A notification does not move the watch's cursor. So a change that
// arrives in a later operation, although the notification covered it, shows here as an entry that is missing.
func (s *scan) checkClaims(op *history.Op) {
	after := op.In.Value.Cursor().After
	last := after     // the revision of the latest change
	var keys []string // those that op has delivered at that revision
	var announced uint64

	for e := range Events(op.Out.Value) {
		if e.IsProgress {
			announced = max(announced, e.Revision)
			missing, found := s.findEntry(op.In.Key, last, e.Revision)
			if !found && last > after && e.Revision >= last {
				missing, found = s.findUndelivered(op, last, keys)
			}
			if found {
				s.report(ProgressEarly, op, missing.witness, "%s announced progress to revision %d, but had yet to deliver "+
					"a change: %s", watchName(op), e.Revision, missing)
			}
			continue
		}

		if e.Revision <= announced {
			s.report(ProgressEarly, op, op, "%s, but it had already announced progress to revision %d",
				entry{Change: e.Change, witness: op}, announced)
		}
		if e.Revision != last {
			last, keys = e.Revision, keys[:0]
		}
		keys = append(keys, e.Key)
	}

	if !s.Atomic || last <= after || announced >= last {
		return
	}
	if missing, found := s.findUndelivered(op, last, keys); found {
		s.report(watchSplit, op, missing.witness, "%s delivered revision %d without %s in the same message, but %s",
			watchName(op), last, history.ShowKey(missing.Key), missing)
	}
}

// findUndelivered returns an entry of a revision whose key op watches, and which is not among keys.
func (s *scan) findUndelivered(op *history.Op, revision uint64, keys []string) (_ entry, found bool) {
	for _, e := range s.entries[revision] {
		if strings.HasPrefix(e.Key, op.In.Key) && !slices.Contains(keys, e.Key) {
			return e, true
		}
	}
	return entry{}, false
}
