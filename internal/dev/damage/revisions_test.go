package damage

import (
	"cmp"
	"maps"
	"slices"

	"senkei/checker"
	"senkei/checker/changes"
	"senkei/harness/record"
	"senkei/history"
	"senkei/workloads"
)

// This file specifies lasting-watch. It tries every sequence of changes that the store can have had.

func (r run) hasWatches() bool { return slices.Contains(r.workload.Functions, history.Follow) }
func (r run) mayLag() bool     { return r.test.StaleReads || r.isWeak() }

// mayRewrite reports whether the promise lets the store take back or reorder its changes.
func (r run) mayRewrite() bool { return r.isWeak() || r.test.Crash == record.KeepsAcknowledged }

// allowsForWatches is [run.allows] for lasting-watch. A run with a strict explanation must not be Invalid, and one
// without even a lenient one must not be Valid. They are the same for a linearizable store with store-wide revisions.
func (r run) allowsForWatches(verdict checker.Status) bool {
	registers := r.without(func(op history.Op) bool { return op.In.F.SpansKeys() })
	registers.workload = workloads.Delete()
	registers.test.StoreWideRevisions = false // the explanations cover that
	if r.inventsValue() || !registers.isLegal() {
		return verdict == checker.Invalid
	}

	periods := []run{r}
	if r.test.Crash == record.KeepsNothing {
		outage := r.Faults[0].From
		periods = []run{
			r.without(func(op history.Op) bool { return op.Invoke > outage }),
			r.without(func(op history.Op) bool { return op.Invoke < outage && isLookup(op) }),
		}
		periods[0].test.Crash = ""

		// The client of an open watch may still hold events that the outage has erased.
		if verdict == checker.Valid {
			periods[1] = periods[1].without(periods[0].hasOpenedWatchOf)
		}
	}

	unexplained := filter(periods, func(p run) bool { return !explanation{run: p}.exists() })
	if verdict == checker.Invalid {
		return len(unexplained) > 0 && !r.mayRewrite()
	}
	return !slices.ContainsFunc(unexplained, func(p run) bool { return !explanation{run: p, isLenient: true}.exists() })
}

func (r run) hasOpenedWatchOf(op history.Op) bool {
	return op.In.F == history.Follow && slices.ContainsFunc(r.Ops, func(earlier history.Op) bool {
		return earlier.In.F == history.Follow && succeeded(earlier) && earlier.In.Value.Cursor().Watch == op.In.Value.Cursor().Watch
	})
}

// without returns a copy of r that lacks some operations.
func (r run) without(isDropped func(history.Op) bool) run {
	r.Ops = slices.DeleteFunc(slices.Clone(r.Ops), isDropped)
	for i := range r.Ops {
		r.Ops[i].ID = i
	}
	return r
}

// inventsChange reports whether a watch or a range read lists a value that nobody had begun to write.
func (r run) inventsChange(lookup history.Op) bool {
	for c := range lookup.Out.Value.Changes() {
		isWriter := func(op history.Op) bool { return mayHaveUpdated(op) && !inRealTime(lookup, op) && asksFor(op, c) }
		if c.Value != history.Absent && !slices.ContainsFunc(r.Ops, isWriter) {
			return true
		}
	}
	return false
}

func asksFor(update history.Op, c history.Change) bool {
	return slices.Contains(updatesOf(update.In), changes.Update{Key: c.Key, Value: c.Value})
}

// explanation is a guess at what a store did.
type explanation struct {
	run
	// isLenient ignores real time unless revisions are store-wide. It lets an outage renumber the changes before it,
	// and a store with stale reads omit the revision of a delete.
	isLenient bool

	revisions  map[int]uint64 // of the updates that took effect, by ID
	top        uint64         // no higher revision needs trying
	journal    journal
	lastMisfit int // the operation that refuted the previous journal, and probably refutes the next
}

func (e *explanation) ignoresTime() bool { return e.isLenient && !e.test.StoreWideRevisions }

// exists reports whether any explanation fits the operations.
func (e explanation) exists() bool {
	e.Ops, e.revisions = slices.Clone(e.Ops), map[int]uint64{}
	var unknown []int
	for i, op := range e.Ops {
		e.top = max(e.top, op.Out.Revision, namedRevision(op))
		for event := range changes.Events(op.Out.Value) {
			e.top = max(e.top, event.Revision)
		}

		switch {
		case !mayHaveUpdated(op):
		case e.test.Crash == record.KeepsNothing && op.Invoke < e.Faults[0].From:
			e.Ops[i].Outcome, e.Ops[i].Complete = history.Unknown, history.Never
			unknown = append(unknown, i)
		case op.Out.Revision > 0:
			e.revisions[i] = op.Out.Revision
		case op.Outcome == history.Unknown, op.In.F != history.Delete, e.isLenient && e.mayLag():
			unknown = append(unknown, i)
		}
	}
	e.top += uint64(len(unknown))
	return e.tryRevisions(unknown)
}

// tryRevisions gives each update without a certain revision none, and then every one.
func (e *explanation) tryRevisions(unknown []int) bool {
	if len(unknown) == 0 {
		return e.tryJournal(slices.SortedFunc(maps.Keys(e.revisions), func(a, b int) int {
			return cmp.Or(cmp.Compare(e.revisions[a], e.revisions[b]), a-b)
		}))
	}

	op := e.Ops[unknown[0]]
	defer delete(e.revisions, op.ID)
	for _, revision := range e.candidates(op) {
		if revision > 0 {
			e.revisions[op.ID] = revision
		}
		if e.tryRevisions(unknown[1:]) {
			return true
		}
	}
	return false
}

// candidates returns the revisions that an update may have, in ascending order. 0 stands for none.
func (e *explanation) candidates(update history.Op) (all []uint64) {
	if update.Out.Revision > 0 && !e.isLenient {
		return []uint64{0, update.Out.Revision}
	}
	for _, op := range e.Ops {
		for c := range op.Out.Value.Changes() {
			if c.Value != history.Absent && asksFor(update, c) { // no value is written twice
				return []uint64{c.Revision}
			}
		}
	}

	// A watch that has passed a revision has delivered its change. Only a batch may also do nothing to a key.
	for revision := range e.top + 1 {
		isMissed := func(u changes.Update) bool {
			c := history.Change{Revision: revision, Key: u.Key, Value: u.Value}
			mustShow := update.In.F != history.Batch || u.Value != history.Absent
			return mustShow && slices.ContainsFunc(e.Ops, func(op history.Op) bool { return passesWithout(op, c) })
		}
		wasReached := func(op history.Op) bool { return inRealTime(op, update) && namedRevision(op) >= revision }
		isTooLow := revision > 0 && !e.ignoresTime() && slices.ContainsFunc(e.Ops, wasReached)
		if !isTooLow && !slices.ContainsFunc(updatesOf(update.In), isMissed) {
			all = append(all, revision)
		}
	}
	return all
}

// passesWithout reports whether op is a watch that goes beyond the revision of c without delivering it.
func passesWithout(op history.Op, c history.Change) bool {
	if op.In.F != history.Follow || op.In.Value.Cursor().After >= c.Revision {
		return false
	}
	events := slices.Collect(op.Out.Value.Changes())
	return len(events) > 0 && events[len(events)-1].Revision > c.Revision && !slices.Contains(events, c)
}

// tryJournal applies the updates in order. Several may share a revision if they leave one change of each key.
func (e *explanation) tryJournal(updates []int) bool {
	e.journal = nil
	for _, id := range updates {
		in, revision := e.Ops[id].In, e.revisions[id]
		if in.F == history.CAS && e.journal.get(in.Key, revision).Value != in.Expect {
			return false
		}
		for _, u := range updatesOf(in) {
			c := history.Change{Revision: revision, Key: u.Key, Value: u.Value}
			overwrites := func(other int) bool {
				isWrite := func(w changes.Update) bool { return w.Key == u.Key && w.Value != history.Absent }
				return e.revisions[other] == revision && slices.ContainsFunc(updatesOf(e.Ops[other].In), isWrite)
			}
			if in.F == history.Batch && u.Value == history.Absent && slices.ContainsFunc(updates, overwrites) {
				continue
			}
			for _, other := range e.journal.between(revision-1, revision) {
				if other.Key == c.Key && other != c {
					return false
				}
			}

			// A batch may or may not leave a tombstone for an absent key.
			isIdle := in.F == history.Batch && e.journal.get(u.Key, revision).Value == u.Value
			isDelivered := func(op history.Op) bool { return slices.Contains(slices.Collect(op.Out.Value.Changes()), c) }
			if !slices.Contains(e.journal, c) && (!isIdle || slices.ContainsFunc(e.Ops, isDelivered)) {
				e.journal = append(e.journal, c)
			}
		}
	}

	return slices.ContainsFunc(e.test.Nodes, e.tryFreshNode)
}

// tryFreshNode explains the answers by the journal. The final range reads of the given node must show all batches.
func (e *explanation) tryFreshNode(fresh history.NodeID) bool {
	momentOf := func(op history.Op, from uint64) (uint64, bool) {
		return e.earliestMoment(op, from, op.In.F == history.Range && op.Node == fresh && e.isFinal(op))
	}
	if _, ok := momentOf(e.Ops[e.lastMisfit], 0); !ok {
		return false
	}

	// The earliest moment of each operation leaves the most room for later ones.
	var shown []uint64
	for _, op := range e.Ops {
		from := e.lowerBound(op, shown)
		moment, ok := momentOf(op, from)
		if !ok || moment < from {
			e.lastMisfit = op.ID
			return false
		}
		shown = append(shown, max(moment, namedRevision(op)))
	}
	return true
}

// lowerBound returns the lowest revision that real time allows for op. shown holds those that earlier operations have shown.
func (e *explanation) lowerBound(op history.Op, shown []uint64) (reached uint64) {
	for i, revision := range shown {
		if inRealTime(e.Ops[i], op) && !e.ignoresTime() {
			reached = max(reached, revision)
		}
	}

	q, _ := changes.ParseQuery(op.In.Value)
	switch {
	case e.revisions[op.ID] > 0:
		return reached + 1
	case !succeeded(op), op.In.F == history.Follow, q.Revision > 0, e.mayLag():
		return 0
	default:
		return reached
	}
}

// namedRevision returns the revision that op says the store has reached, or 0.
func namedRevision(op history.Op) uint64 {
	if !succeeded(op) || op.In.F == history.Follow || op.Out.Value == changes.Compacted {
		return 0
	}
	q, _ := changes.ParseQuery(op.In.Value)
	return cmp.Or(q.Revision, op.Out.Revision)
}

// earliestMoment returns the revision at which op happened. If there is a choice, it is the lowest from the given one on.
func (e *explanation) earliestMoment(op history.Op, from uint64, showsBatches bool) (_ uint64, ok bool) {
	q, _ := changes.ParseQuery(op.In.Value)
	if op.Out.Value == changes.Compacted && !e.mayHaveDiscarded(op, q.Revision) {
		return 0, false
	}
	if op.Outcome != history.OK || e.revisions[op.ID] > 0 || op.Out.Value == changes.Compacted {
		return e.revisions[op.ID], true
	}
	if op.In.F == history.Follow {
		return e.watchMoment(op)
	}

	rows := slices.SortedFunc(op.Out.Value.Changes(), byKey)
	isState := func(revision uint64) bool {
		if op.In.F == history.Range {
			return slices.Equal(rows, e.journal.rows(q.Prefix, revision))
		}
		found := e.journal.get(op.In.Key, revision).Value
		return found == op.Out.Value && (op.In.F != history.CAS || found != op.In.Expect)
	}

	// The store has reached any revision that an answer names. Only for data must it also be that of the data.
	named := namedRevision(op)
	if named > 0 && op.In.F.IsRead() && op.Out.Value != history.Absent && !isState(named) {
		return 0, false
	}
	for revision := from; revision <= e.top; revision++ {
		missesBatch := func(o history.Op) bool { return o.In.F == history.Batch && succeeded(o) && o.Out.Revision > revision }
		if isState(revision) && (!showsBatches || !slices.ContainsFunc(e.Ops, missesBatch)) {
			return revision, true
		}
	}
	return 0, false
}

// watchMoment returns the revision of the last change that a watch delivered, or false if the watch is wrong.
func (e *explanation) watchMoment(op history.Op) (_ uint64, ok bool) {
	after := op.In.Value.Cursor().After
	if oldest := op.Out.Revision; oldest > 0 && !e.mayHaveDiscarded(op, max(after+1, oldest-1)) {
		return 0, false
	}

	due, last := e.journal.between(after, e.top), uint64(0)
	isDue := func(revision uint64) bool { return len(due) > 0 && due[0].Revision <= revision }
	for event := range changes.Events(op.Out.Value) {
		switch i := slices.Index(due, event.Change); {
		case event.IsProgress && !isDue(event.Revision):
		case i >= 0 && !isDue(event.Revision-1):
			due, last = slices.Delete(due, i, i+1), event.Revision
		default:
			return 0, false
		}
	}
	if e.test.AtomicWatches && isDue(last) {
		return 0, false
	}
	return last, true
}

// mayHaveDiscarded reports whether the store may tell op that a revision is compacted.
func (e *explanation) mayHaveDiscarded(op history.Op, revision uint64) bool {
	if !e.test.CompactsOnRequest || len(e.journal.between(0, revision)) == 0 {
		return true
	}
	return slices.ContainsFunc(e.test.Compactions, func(request history.Period) bool {
		cameLater := func(o history.Op) bool {
			return o.Start > request.To && e.revisions[o.ID] > 0 && e.revisions[o.ID] <= revision
		}
		return request.From <= op.End && (e.ignoresTime() || !slices.ContainsFunc(e.Ops, cameLater))
	})
}
