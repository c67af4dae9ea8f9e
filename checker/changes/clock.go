package changes

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"senkei/history"
	"senkei/internal/base/textfmt"
)

const (
	never      = math.MaxUint64 // a revision above all others
	wholeStore = ""             // the scope of all keys
)

// clock relates revisions to real time. During an operation, the store is at or above every revision that was seen
// before, and below that of every change which begins afterwards.
//
// That holds within a scope: the whole store if its revisions rise, and otherwise each key.
type clock struct {
	isStoreWide bool
	floors      map[string][]sighting // by scope: each result that raised the highest revision, by completion
	ceilings    map[string][]*entry   // by scope: each change that is below all which began later, by invocation
}

// sighting says that the store had reached a revision when witness ended.
type sighting struct {
	revision uint64
	witness  *history.Op
}

// newClock returns a clock without floors. It reorders the entries.
func newClock(isStoreWide bool, entries []*entry) clock {
	c := clock{isStoreWide, map[string][]sighting{}, map[string][]*entry{}}
	slices.SortStableFunc(entries, func(a, b *entry) int { return cmp.Compare(a.request.Invoke, b.request.Invoke) })
	for _, e := range entries {
		earlier := c.ceilings[c.scope(e.Key)]
		c.ceilings[c.scope(e.Key)] = append(earlier[:countUpTo(earlier, e.Revision-1)], e)
	}
	return c
}

func (c clock) scope(key string) string {
	if c.isStoreWide {
		return wholeStore
	}
	return key
}

// raise records that key had reached a revision when op ended. Calls must come in the order of completion.
func (c clock) raise(key string, revision uint64, op *history.Op) {
	floors := c.floors[c.scope(key)]
	if len(floors) == 0 || revision > floors[len(floors)-1].revision {
		c.floors[c.scope(key)] = append(floors, sighting{revision, op})
	}
}

// floor returns the highest revision that key had reached before op began, or the zero value.
func (c clock) floor(key string, op *history.Op) sighting {
	floors := c.floors[c.scope(key)]
	n := sort.Search(len(floors), func(i int) bool { return floors[i].witness.Complete > op.Invoke })
	if n == 0 {
		return sighting{}
	}
	return floors[n-1]
}

// ceiling returns the lowest change in the scope of key that began after op had ended, or nil.
func (c clock) ceiling(key string, op *history.Op) *entry {
	return c.lowestAfter(key, func(request *history.Op) bool { return request.Invoke > op.Complete })
}

// lowestAfter is like [clock.ceiling] for any moment. isLater tells whether a request began after it.
func (c clock) lowestAfter(key string, isLater func(request *history.Op) bool) *entry {
	ceilings := c.ceilings[c.scope(key)]
	i := sort.Search(len(ceilings), func(i int) bool { return isLater(ceilings[i].request) })
	if i == len(ceilings) {
		return nil
	}
	return ceilings[i]
}

// revisionsShown returns the revisions that op shows keys to have reached.
func (s *scan) revisionsShown(op *history.Op) []history.Change {
	shown := listedChanges(op)
	if hasOwnRevision(op) || s.Rising { // otherwise it may be the revision of another key
		for _, u := range updatesOf(op) {
			shown = append(shown, history.Change{Revision: op.Out.Revision, Key: u.Key})
		}
	}
	return shown
}

// checkRising verifies that each change has a higher revision than all that were shown before it began.
func (s *scan) checkRising() {
	if !s.Rising && !s.ReadRevisions {
		return
	}
	for _, op := range s.results {
		for _, c := range slices.Backward(s.revisionsShown(op)) {
			if later := s.ceiling(c.Key, op); later != nil && later.Revision <= c.Revision {
				subject := "it"
				if later.request != later.witness {
					subject = name(later.request)
				}
				s.reportAmong(revisionFell, later.witness, []*history.Op{op, later.request},
					"%s, but %s had returned revision %d %s %s began",
					later, op.Subject(), c.Revision, textfmt.RelativeTime(later.request.Start-op.End, "before"), subject)
			}
		}
	}
}
