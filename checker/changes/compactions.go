package changes

import (
	"time"

	"senkei/history"
)

// checkCompactions verifies that a compaction can explain each answer "compacted".
//
// The history does not say which revision a compaction named. But the store had reached that revision when the request
// ended, so every change that began later has a higher one.
func (s *scan) checkCompactions() {
	if !s.KnowsCompactions || len(s.entries) == 0 {
		return
	}
	for _, op := range s.compacted {
		revision := discardedRevision(op)
		if revision < s.entries[0].Revision { // it may have been compacted before the run
			continue
		}

		lastEnd := time.Duration(-1)
		for _, request := range s.Compactions {
			if request.From <= op.End {
				lastEnd = max(lastEnd, request.To)
			}
		}
		if lastEnd < 0 {
			s.report(notCompacted, op, op, "%s was told that revision %d is compacted, but the store promises to compact "+
				"only on request, and there had been none", name(op), revision)
			continue
		}

		later := s.lowestAfter(wholeStore, func(change *history.Op) bool { return change.Start > lastEnd })
		if s.Rising && later != nil && later.Revision <= revision {
			s.report(notCompacted, op, later.witness, "%s was told that revision %d is compacted, but %s, and began after "+
				"the last request to compact had ended", name(op), revision, later)
		}
	}
}

// discardedRevision returns the highest revision that op says is compacted, or 0.
func discardedRevision(op *history.Op) uint64 {
	switch {
	case op.In.F == history.Follow && op.Out.Revision > 0:
		return max(op.In.Value.Cursor().After+1, op.Out.Revision-1)
	case op.In.F == history.Follow && op.EndedWith(history.Compacted):
		return op.In.Value.Cursor().After + 1
	case op.In.F == history.Range && op.Out.Value == Compacted:
		q, _ := ParseQuery(op.In.Value)
		return q.Revision
	default:
		return 0
	}
}
