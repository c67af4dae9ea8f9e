package changes

import (
	"fmt"
	"iter"
	"slices"

	"senkei/history"
)

// An update of unknown outcome may have taken effect at a revision that no watch passed. A scan lets each row assume
// whatever suits it about such a request. That never accuses a correct store, but the assumptions may contradict each
// other.
//
// Say that a is written at revision 2, and a batch that deletes a and writes b gets no answer. A range read at revision
// 3 finds neither key. The batch excuses the absence of a, so the search scans again with each guess about it. If it
// took effect at 3, b is missing. If it did so later or never, a is missing. So the read is wrong.

// A search makes as many scans as go through searchResults results in all, within these bounds. Then it gives up.
const (
	searchResults  = 2_000_000
	searchScansMin = 50
	searchScansMax = 5_000
)

// excuse says that an answer is right if a pending request took effect at a revision from low to high.
type excuse struct {
	request   *history.Op
	low, high uint64
}

// guess says that a pending request took effect at an unwatched revision, or at none of those if revision is 0.
type guess struct {
	request  *history.Op
	revision uint64
}

// earliestUnseen returns the lowest revision at which a pending request may have replaced last by value, before
// observer ended and without any watch noticing. It returns never if there is none.
func (s *scan) earliestUnseen(last *entry, value history.Value, observer *history.Op) (uint64, *history.Op) {
	u := Update{last.Key, value}
	if len(s.pending[u]) <= s.claimed[u] {
		return never, nil
	}
	for _, request := range s.pending[u] {
		wasOver := last.request != nil && request.Complete < last.request.Invoke
		isGuessed := slices.ContainsFunc(s.guesses, func(g guess) bool { return g.request.Invoke == request.Invoke })
		if !wasOver && !isGuessed && request.Invoke < observer.Complete {
			return s.firstUnwatched(u.Key, max(last.Revision, s.floor(u.Key, request).revision)+1), request
		}
	}
	return never, nil
}

// noteExcuse records the first excuse that the search must confirm.
//
// If deletes return no revisions, every one is pending, and there are too many to try. So an answer that gives only the
// value of one register is then left to [Registers], which finds one order of its updates for all such answers.
func (s *scan) noteExcuse(e excuse, observer *history.Op) {
	isDated := observer.In.F == history.Read && observer.Out.Value != history.Absent && observer.Out.Revision > 0
	if isDated {
		e.high = min(e.high, observer.Out.Revision)
	}

	needsSearch := s.DeleteRevisions || isDated || observer.In.F.SpansKeys()
	if needsSearch && s.excuse.request == nil {
		s.excuse = e
	}
}

// searchUnseen returns a checked scan. If no guesses explain all answers, it is the one whose violation comes last. If
// the search gives up, the scan has a doubt.
func (l Log) searchUnseen(keys iter.Seq2[string, []history.Op], faults []history.FaultInterval) *scan {
	first := newScan(l, keys)
	first.check(faults)
	if len(first.findings) > 0 || !l.ReadRevisions {
		return first
	}

	var best *scan
	budget := min(max(searchResults/(len(first.results)+1), searchScansMin), searchScansMax)
	var isExplained func(s *scan) bool
	isExplained = func(s *scan) bool {
		if s.excuse.request == nil {
			return true
		}
		for revision := range s.possibleRevisions(s.excuse) {
			budget--
			if budget < 0 {
				return false
			}

			next := newScan(l, keys, append(slices.Clip(s.guesses), guess{s.excuse.request, revision})...)
			isConsistent := next.check(faults)
			switch {
			case len(next.findings) == 0:
				if isExplained(next) {
					return true
				}
			case best == nil, isConsistent && next.findings[0].completeAt > best.findings[0].completeAt:
				best = next
			}
		}
		return false
	}
	if isExplained(first) {
		return first
	}
	if budget < 0 {
		first.doubt = fmt.Sprintf("no watch passed the revisions of some updates, such as %s, and there were too many "+
			"ways to try in which they may explain the answers", name(first.excuse.request))
		return first
	}

	for _, f := range best.findings {
		f.core.Sentences[0] += " No other outcome of the updates without a known revision explains all answers either."
	}
	return best
}

// possibleRevisions yields 0, and the unwatched revisions that the request of e may have got. The ends of the excuse
// come first: a change usually happens just before it is seen, or as soon as it is requested.
func (s *scan) possibleRevisions(e excuse) iter.Seq[uint64] {
	next := func(revision uint64) uint64 {
		lowest := uint64(never)
		for _, u := range updatesOf(e.request) {
			lowest = min(lowest, s.firstUnwatched(u.Key, max(revision, s.floor(u.Key, e.request).revision)+1))
		}
		return lowest
	}

	return func(yield func(uint64) bool) {
		likely := slices.Compact([]uint64{e.high, e.low, 0})
		for _, revision := range likely {
			isPossible := revision == 0 || next(revision-1) == revision
			if isPossible && !yield(revision) {
				return
			}
		}

		for _, part := range []span{{after: e.low, until: s.topRevision()}, {until: e.low}} {
			for revision := next(part.after); revision <= part.until; revision = next(revision) {
				if !slices.Contains(likely, revision) && !yield(revision) {
					return
				}
			}
		}
	}
}

// topRevision returns the highest revision that is worth a guess. Beyond those that the history names, only the order of
// the pending requests matters.
func (s *scan) topRevision() (top uint64) {
	for _, op := range s.results {
		top = max(top, op.Out.Revision)
		if q, _ := ParseQuery(op.In.Value); op.In.F == history.Range {
			top = max(top, q.Revision)
		}
		for e := range Events(op.Out.Value) {
			top = max(top, e.Revision)
		}
	}
	for _, requests := range s.pending {
		top += uint64(len(requests))
	}
	return top + uint64(len(s.guesses))
}
