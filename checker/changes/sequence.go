package changes

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sort"

	"senkei/history"
)

// sequence is the known part of the store's sequence of changes.
type sequence struct {
	entries    []*entry // by revision
	displaced  []*entry // left out of entries, because another change has their place
	byRevision map[uint64][]*entry
	timelines  map[string][]*entry // the entries of every key that a client uses, by revision
	keys       []string            // those of timelines, sorted

	// pending holds the requests that may have made an update at an unknown revision, by invocation. claimed counts the
	// entries that one of them has made, although nobody knows which. Only deletes repeat in the built-in workloads.
	pending map[Update][]*history.Op
	claimed map[Update]int
	// failed holds the first failed request for each write. It only serves explanations.
	failed  map[Update]*history.Op
	watched []span // by their first revision
}

func newSequence() sequence {
	return sequence{
		byRevision: map[uint64][]*entry{}, timelines: map[string][]*entry{},
		pending: map[Update][]*history.Op{}, claimed: map[Update]int{}, failed: map[Update]*history.Op{},
	}
}

// entry is a change, and the operations that tell of it.
type entry struct {
	history.Change
	witness *history.Op // revealed the revision
	// request made the change. If isAmbiguous is set, another may have made it, but not before this one began.
	request     *history.Op
	isAmbiguous bool
	// isImplied marks a part of a batch that no answer lists. If it is a delete, it may have found no key to remove.
	isImplied bool
}

// String returns a clause that says what the witness revealed.
func (e entry) String() string {
	in := history.Input{F: history.Write, Key: e.Key, Value: e.Value}
	if e.Value == history.Absent {
		in.F = history.Delete
	}

	switch {
	case e.witness == e.request && e.request.Out.Revision != e.Revision:
		return fmt.Sprintf("%s fits best at revision %d", name(e.request), e.Revision)
	case e.witness == e.request:
		return fmt.Sprintf("%s got revision %d", name(e.witness), e.Revision)
	case e.isImplied:
		return fmt.Sprintf("%s has a %s, and %s showed that batch at revision %d",
			name(e.request), in, name(e.witness), e.Revision)
	case e.witness.In.F == history.Follow:
		return fmt.Sprintf("%s delivered a %s at revision %d", name(e.witness), in, e.Revision)
	default:
		return fmt.Sprintf("%s showed a %s at revision %d", name(e.witness), in, e.Revision)
	}
}

func (e entry) isImpliedDelete() bool { return e.isImplied && e.Value == history.Absent }

// countUpTo returns how many of the sorted entries have at most the given revision.
func countUpTo(entries []*entry, revision uint64) int {
	return sort.Search(len(entries), func(i int) bool { return entries[i].Revision > revision })
}

// isUsed reports whether a client uses key. Others may share the store, and change their own keys at will.
func (s *sequence) isUsed(key string) bool {
	_, ok := s.timelines[key]
	return ok
}

// updatesOf returns the updates that op asks for, if it is an update. For a read of one key, only that key is set.
func updatesOf(op *history.Op) []Update {
	switch {
	case op.In.F == history.Batch:
		return ParseBatch(op.In.Value)
	case op.In.F.SpansKeys():
		return nil
	default:
		return []Update{{op.In.Key, op.In.Value}}
	}
}

// hasOwnRevision reports whether op is an update that returned the revision of its changes. A batch of deletes alone may
// have changed nothing, and its revision is then another change's.
func hasOwnRevision(op *history.Op) bool {
	isWrite := func(u Update) bool { return u.Value != history.Absent }
	return op.Changed() && op.Out.Revision > 0 && (op.In.F != history.Batch || slices.ContainsFunc(updatesOf(op), isWrite))
}

// addRequest notes the keys of op, and the updates that it may have made without returning their revision.
func (s *scan) addRequest(op *history.Op) {
	isPending := op.Outcome != history.Failed && !op.WasReadOnly() && !s.isMissedDelete(op) && !hasOwnRevision(op)
	for _, u := range updatesOf(op) {
		s.timelines[u.Key] = nil
		if isPending {
			s.pending[u] = append(s.pending[u], op)
		}
		if op.Outcome == history.Failed && u.Value != history.Absent && !op.In.ReadOnly() && s.failed[u] == nil {
			s.failed[u] = op
		}
	}
}

// buildSequence enters every change whose revision a result reveals.
func (s *scan) buildSequence() {
	s.keys = slices.Sorted(maps.Keys(s.timelines))
	for _, requests := range s.pending {
		slices.SortFunc(requests, func(a, b *history.Op) int { return cmp.Compare(a.Invoke, b.Invoke) })
	}

	for _, g := range s.guesses {
		if g.revision > 0 {
			s.place(g.request, g.revision, g.request)
		}
	}

	var listed []*entry
	isListed := map[history.Change]bool{}
	for _, op := range s.results {
		if hasOwnRevision(op) {
			s.place(op, op.Out.Revision, op)
		}
		for _, c := range listedChanges(op) {
			if s.isUsed(c.Key) && !isListed[c] {
				listed, isListed[c] = append(listed, &entry{Change: c, witness: op}), true
			}
		}
	}

	// The writes go first, because their values tell which batch made the deletes of the same revision.
	byRevision := func(a, b *entry) int { return cmp.Compare(a.Revision, b.Revision) }
	slices.SortStableFunc(listed, byRevision)
	for _, isDelete := range []bool{false, true} {
		for _, e := range listed {
			if (e.Value == history.Absent) == isDelete {
				s.attribute(e)
			}
		}
	}
	slices.SortStableFunc(s.entries, byRevision)
}

// place enters all updates of a request at the revision that witness revealed.
func (s *scan) place(request *history.Op, revision uint64, witness *history.Op) {
	for _, u := range updatesOf(request) {
		if !hasOwnRevision(request) {
			s.pending[u] = slices.DeleteFunc(s.pending[u], func(op *history.Op) bool { return op.Invoke == request.Invoke })
		}
		c := history.Change{Revision: revision, Key: u.Key, Value: u.Value}
		if known := s.find(c); known != nil && known.isAmbiguous {
			known.request, known.isAmbiguous = request, false
			s.claimed[u]--
		}
		s.add(entry{Change: c, witness: witness, request: request, isImplied: request.In.F == history.Batch})
	}
}

// attribute finds the request behind a change that a watch or a range read lists.
func (s *scan) attribute(e *entry) {
	u := Update{e.Key, e.Value}
	requests, claimed := s.pending[u], s.claimed[u]
	begun := sort.Search(len(requests), func(i int) bool { return requests[i].Invoke > e.witness.Complete })
	switch {
	case s.find(e.Change) != nil, begun <= claimed:
	case begun == 1:
		s.place(requests[0], e.Revision, e.witness)
	default:
		// The n-th of these changes cannot have happened before n requests had begun.
		e.request, e.isAmbiguous = requests[claimed], true
		s.claimed[u]++
		s.add(*e)
	}

	known := s.find(e.Change)
	if known != nil && known.request.Invoke < e.witness.Complete {
		known.isImplied = false
		if known.witness != known.request {
			known.witness = e.witness
		}
	} else if known != nil || begun <= claimed {
		s.reportUnrequested(e)
	}
}

// reportUnrequested reports a listed change for which no request is left.
func (s *scan) reportUnrequested(e *entry) {
	var twin *entry
	for _, other := range s.timelines[e.Key] {
		if other.Value == e.Value && other.request.Invoke < e.witness.Complete {
			twin, e.request = other, cmp.Or(e.request, other.request)
		}
	}

	kind := watchInvented
	if e.witness.In.F == history.Range {
		kind = RangeWrong
	}

	switch rival, failed := s.findRival(e), s.failed[Update{e.Key, e.Value}]; {
	case rival != nil:
		s.report(revisionShared, e.witness, rival.witness, "%s, but %s", e, rival)
	case twin != nil:
		s.report(changeRepeated, e.witness, twin.witness, "%s, but %s, and no other request can have made that change", e, twin)
	case failed != nil && failed.Invoke < e.witness.Complete:
		s.report(kind, e.witness, failed, "%s, although %s failed", e, name(failed))
	default:
		s.report(kind, e.witness, nil, "%s, but no request can have made that change", e)
	}
}

// find returns the entry of a change, or nil.
func (s *sequence) find(c history.Change) *entry {
	for _, e := range s.byRevision[c.Revision] {
		if e.Change == c {
			return e
		}
	}
	return nil
}

// findRival returns an entry that cannot share its revision with e, or nil. A revision changes a key only once, and a
// request cannot join a revision that was seen before it began.
func (s *sequence) findRival(e *entry) *entry {
	began := cmp.Or(e.request, e.witness).Invoke
	for _, other := range s.byRevision[e.Revision] {
		isApart := other.witness.Complete < began || e.witness.Complete < other.request.Invoke
		isSameKey := other.Key == e.Key && !other.isImpliedDelete() && !e.isImpliedDelete()
		if other.Change != e.Change && (isSameKey || isApart) {
			return other
		}
	}
	return nil
}

func (s *scan) add(e entry) {
	rival := s.findRival(&e)
	if rival != nil {
		s.report(revisionShared, e.witness, rival.witness, "%s, but %s", e, rival)
	}

	// A revision has one entry for a key. In a group commit, a write may supersede the delete of another batch.
	known, _ := s.stateAt(e.Key, e.Revision)
	if known.Revision == e.Revision && known.isImpliedDelete() && rival == nil {
		*known, e = e, *known
	}
	if known.Revision == e.Revision || rival != nil {
		s.displaced = append(s.displaced, &e)
		return
	}

	timeline := s.timelines[e.Key]
	s.timelines[e.Key] = slices.Insert(timeline, countUpTo(timeline, e.Revision), &e)
	s.byRevision[e.Revision] = append(s.byRevision[e.Revision], &e)
	s.entries = append(s.entries, &e)
}

// stateAt returns the last entry of key up to a revision, and the revision of the next, or never. Before the first
// entry, the key is absent, and the result has no witness.
func (s *sequence) stateAt(key string, revision uint64) (last *entry, next uint64) {
	timeline := s.timelines[key]
	n := countUpTo(timeline, revision)
	next = never
	if n < len(timeline) {
		next = timeline[n].Revision
	}
	if n == 0 {
		return &entry{Change: history.Change{Key: key}}, next
	}
	return timeline[n-1], next
}
