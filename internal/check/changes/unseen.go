package changes

import (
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

// searchResultsMax bounds the results that all scans of a search go through. After that, the excuses are believed.
const searchResultsMax = 50_000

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

// searchUnseen returns a checked scan. If no guesses explain all answers, it is the one whose violation comes last.
func (l Log) searchUnseen(keys iter.Seq2[string, []history.Op], faults []history.Span) *scan {
	first := newScan(l, keys)
	first.check(faults)
	if len(first.findings) > 0 || !l.ReadRevisions {
		return first
	}

	var best *scan
	budget := searchResultsMax
	var isExplained func(s *scan) bool
	isExplained = func(s *scan) bool {
		if s.excuse == nil {
			return true
		}
		for revision := range s.possibleRevisions(s.excuse) {
			budget -= len(s.results)
			if budget < 0 {
				return true
			}

			next := newScan(l, keys, append(slices.Clip(s.guesses), guess{s.excuse, revision})...)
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

	for _, f := range best.findings {
		f.core.Sentences[0] += " No other outcome of the updates without a known revision explains all answers either."
	}
	return best
}

// possibleRevisions yields 0, and then the unwatched revisions that a pending request may have got.
func (s *scan) possibleRevisions(request *history.Op) iter.Seq[uint64] {
	// Beyond the revisions that the history names, only the order of the pending requests matters.
	var top uint64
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
	top += uint64(len(s.guesses))

	return func(yield func(uint64) bool) {
		for revision := uint64(0); revision <= top && yield(revision); {
			next := uint64(never)
			for _, u := range updatesOf(request) {
				next = min(next, s.firstUnwatched(u.Key, max(revision, s.floor(u.Key, request).revision)+1))
			}
			revision = next
		}
	}
}
