package damage

import (
	"slices"

	"senkei/checker/changes"
	"senkei/history"
)

// This file lists the clauses about revisions, watches and range reads. reader_test.go explains their form.

func showsRevision(c claim) bool { return slices.Contains(revisionsOf(c.last()), c.n[0]) }

var revisionClauses = []clause{
	{" <got|made> revision {n}", func(c claim) bool { return c.last().Changed() && int64(c.last().Out.Revision) == c.n[0] }},
	{" <returned|had returned|showed|delivered> revision {n}", showsRevision},
	{" had shown that the store had reached revision {n}", func(c claim) bool {
		// An answer without a revision shows one by what it finds, such as that a delete has taken effect.
		isKnown := func(op history.Op) bool { return slices.Contains(revisionsOf(op), c.n[0]) }

		// If nobody knows the revision of that delete, it is still later than that of the write which it removed.
		isRemoved := func(op history.Op) bool {
			isEarlierWrite := op.In.Key == c.last().In.Key && op.Changed() && op.In.Value != history.Absent && inRealTime(op, c.last())
			return isEarlierWrite && int64(op.Out.Revision) == c.n[0]-1 && sees(c.last(), history.Absent)
		}
		return showsRevision(c) || isLookup(c.last()) && (slices.ContainsFunc(c.Ops, isKnown) || slices.ContainsFunc(c.Ops, isRemoved))
	}},
	{", of revision {n}", showsRevision},
	{" at revision {n}<,|>", func(c claim) bool {
		if c.last().In.F == history.Watch {
			return hasVersion(c.last(), c.topic, c.n[0])
		}
		return showsRevision(c)
	}},
	{",< |> {d} before the {noun} began", func(c claim) bool { return isGap(c.d[0], c.last(), c.subject()) }},
	{" {d} before <it|{op}> began", func(c claim) bool {
		return slices.ContainsFunc(c.ops, func(early history.Op) bool {
			return isGap(c.d[0], early, c.subject()) || isGap(c.d[0], early, c.last())
		})
	}},
	{"<each change of a key has to get a greater revision than all before|a read must return the revision of the key's last change>", nil},
	{"two changes got revision {n}: {op} and {op}", func(c claim) bool {
		return c.subject() != c.last() && every(c.ops, func(op history.Op) bool {
			return op.Changed() && int64(op.Out.Revision) == c.n[0]
		})
	}},
	{"revision {n} was two values", nil}, // the clauses that follow name both

	// Watches of one key.
	{" ended with revision {n}", func(c claim) bool {
		return slices.Max(append(revisionsOf(c.last()), integer(c.last().In.Value))) == c.n[0]
	}},
	{" returned revision {n}, which is not later", func(c claim) bool {
		return showsRevision(c) && c.n[0] <= integer(c.last().In.Value)
	}},
	{" returned revision {n} twice", func(c claim) bool {
		return count(revisionsOf(c.last()), func(n int64) bool { return n == c.n[0] }) > 1
	}},
	{" returned revision {n} after revision {n}", func(c claim) bool {
		all := revisionsOf(c.last())
		return slices.Contains(all, c.n[1]) && slices.Contains(all[slices.Index(all, c.n[1]):], c.n[0])
	}},
	{" and skipped revision {n}", func(c claim) bool { return !showsRevision(c) && c.n[0] > integer(c.last().In.Value) }},
	{" for revision {n}", func(c claim) bool { return hasVersion(c.last(), c.topic, c.n[0]) }},
	{" at revisions {n} and {n}, but it had been written {n} by then", func(c claim) bool {
		hasBoth := hasVersion(c.last(), c.topic, c.n[0]) && hasVersion(c.last(), c.topic, c.n[1])
		return hasBoth && int64(len(begunBy(c.last(), c.storers(c.topic)))) == c.n[2]
	}},
	{"nobody had written {v} to {k}", func(c claim) bool { return len(begunBy(c.subject(), c.requests(c.v[0]))) == 0 }},

	// The reasons of the models' fast checks. They name no client.
	{"{topic} was seen at <revision {n}{some}|revisions {n}{some} and {n}{some}>", func(c claim) bool {
		return hasVersion(c.subject(), c.topic, c.n[0]) && hasVersion(c.last(), c.topic, c.n[len(c.n)-1])
	}},
	{"revision {n} was seen with two values, {some}{v} and {some}{v}", func(c claim) bool {
		return hasVersion(c.subject(), c.v[0], c.n[0]) && hasVersion(c.last(), c.v[1], c.n[0])
	}},
	{", which leaves none for the initial value", func(c claim) bool {
		return slices.ContainsFunc(c.initial, func(op history.Op) bool { return op.In.Key == c.key })
	}},
	{"two changes were given revision {n}", func(c claim) bool {
		return count(c.onKey(), func(op history.Op) bool { return op.Changed() && int64(op.Out.Revision) == c.n[0] }) > 1
	}},
	{"revision {n} was returned {some}after revision {n}, by a later operation", func(c claim) bool {
		isNewer := func(op history.Op) bool { return inRealTime(op, c.last()) && slices.Contains(revisionsOf(op), c.n[1]) }
		return showsRevision(c) && slices.ContainsFunc(c.onKey(), isNewer)
	}},
	{"a read {some}found nothing although revision {n} was known", func(c claim) bool {
		isKnown := func(op history.Op) bool { return inRealTime(op, c.last()) && slices.Contains(revisionsOf(op), c.n[0]) }
		return sees(c.last(), history.Absent) && slices.ContainsFunc(c.onKey(), isKnown)
	}},
	{"a compare-and-set {some}found {v} where there was {v}", func(c claim) bool {
		return c.hasSwapped(c.last(), c.v[0]) && (c.v[1] == history.Absent || len(c.storers(c.v[1])) > 0) && isProved(c)
	}},
	{"it had been written only once by then", func(c claim) bool { return c.isStoredOnce(c.topic) }},
	{"no write can have stored it there", isProved},
	{"a watch {some}after revision {n} did not return every later revision in order", func(c claim) bool {
		return c.last().In.F == history.Watch && integer(c.last().In.Value) == c.n[0] && isProved(c)
	}},
	{"an old revision was returned, or given to a change, although a newer one was known", isProved},

	// Lasting watches and range reads.
	{" <delivered|showed> a <write of {topic} to|delete of> {k} at revision {n}", func(c claim) bool {
		return slices.ContainsFunc(changesOf(c.last()), func(row history.Change) bool {
			return row.Key == c.key && int64(row.Revision) == c.n[0] && (row.Value == c.topic || row.Value == history.Absent)
		})
	}},
	{"no request can have made that change", func(c claim) bool {
		change := c.namedChange()
		return !slices.ContainsFunc(begunBy(c.subject(), c.requests(change.Value)), func(op history.Op) bool {
			return op.Out.Revision == 0 && !isLookup(op) && (change.Value != history.Absent || mayHaveUpdated(op) && !succeeded(op))
		})
	}},
	{"no other request can have made that change", func(c claim) bool {
		change := c.namedChange()
		return change.Value == history.Absent || len(begunBy(c.subject(), c.storers(change.Value))) == 1
	}},
	{" has a <write of {v} to|delete of> {k}, and {op} showed that batch at revision {n}", func(c claim) bool {
		return asksToStore(c.back(2), c.key, append(c.v, history.Absent)[0]) && showsRevision(c)
	}},
	{" fits best at revision {n}", func(c claim) bool {
		// An outage that may erase all data also voids the revisions before it.
		isVoid := len(c.test.Outages) > 0 && c.last().Invoke < c.Faults[0].To
		return mayHaveUpdated(c.last()) && (c.last().Out.Revision == 0 || isVoid)
	}},
	{" went on from revision {n} to {n} before it had delivered {k}", func(c claim) bool {
		rows := changesOf(c.last())
		next := slices.IndexFunc(rows, func(row history.Change) bool { return int64(row.Revision) == c.n[1] })
		isIt := func(row history.Change) bool { return row.Key == c.key && int64(row.Revision) == c.n[0] }
		return next >= 0 && !slices.ContainsFunc(rows[:next], isIt)
	}},
	{" as the next after revision {n}", func(c claim) bool {
		return showsRevision(c) || int64(c.last().In.Value.Cursor().After) == c.n[0]
	}},
	{" delivered revision {n} without {k} in the same message", func(c claim) bool {
		return !slices.ContainsFunc(changesOf(c.last()), func(row history.Change) bool {
			return row.Key == c.key && int64(row.Revision) == c.n[0]
		})
	}},
	{"it had asked for the changes after revision {n}", func(c claim) bool {
		return int64(c.last().In.Value.Cursor().After) == c.n[0]
	}},
	{"it had already delivered revision {n}", func(c claim) bool {
		return showsRevision(c) || int64(c.last().In.Value.Cursor().After) == c.n[0]
	}},
	{"< announced|it had already announced> progress to revision {n}", func(c claim) bool {
		return slices.Contains(slices.Collect(changes.Events(c.last().Out.Value)), changes.Progress(uint64(c.n[0])))
	}},
	{"had yet to deliver a change", nil}, // the clause that follows names it
	{"had already listed that key, at revision {n}", func(c claim) bool {
		return showsRevision(c) && count(changesOf(c.last()), func(row history.Change) bool { return row.Key == c.key }) > 1
	}},
	{"that key is outside its range", func(c claim) bool {
		q, _ := changes.ParseQuery(c.last().In.Value)
		return len(journal{{Key: c.key, Value: "0"}}.rows(q.Prefix, 0)) == 0
	}},
	{", which is after the revision {n} that it read", func(c claim) bool { return c.readsAt(c.last(), c.n[0]) }},
	{" found {topic} in {k}< at revision {n}|>", func(c claim) bool {
		return c.seesIn(c.last(), c.key, c.topic) && (len(c.n) == 0 || c.readsAt(c.last(), c.n[0]))
	}},
	{" did not find {k}< at revision {n}|>", func(c claim) bool {
		isListed := slices.ContainsFunc(changesOf(c.last()), func(row history.Change) bool { return row.Key == c.key })
		isEmpty := c.last().In.F == history.Range || c.last().In.F == history.Delete || sees(c.last(), history.Absent)
		return isEmpty && !isListed
	}},
	{"so just before that, {op}", func(c claim) bool { return c.last().In.F == history.CAS }},
	{"before it began, {op}", func(c claim) bool { return inRealTime(c.last(), c.subject()) }},
	{"that change began only after the answer", func(c claim) bool {
		return slices.ContainsFunc(c.ops, func(op history.Op) bool { return inRealTime(c.subject(), op) })
	}},
	{" was told that revision {n} is compacted", func(c claim) bool {
		return c.last().Out.Value == changes.Compacted || c.last().Out.Revision > 0
	}},
	{"the store promises to compact only on request, and there had been none", func(c claim) bool {
		return !slices.ContainsFunc(c.test.Compactions, func(p history.Period) bool { return p.From <= c.last().End })
	}},
	{"began after the last request to compact had ended", func(c claim) bool {
		return !slices.ContainsFunc(c.test.Compactions, func(p history.Period) bool {
			return p.From <= c.subject().End && p.To > c.last().Start
		})
	}},
	{"no node's final read showed all acknowledged batches, for which replicas have {d}", func(c claim) bool {
		return !c.isMain(c.subject()) && isLapse(c.d[0], recoverTime)
	}},

	// These restate the verdict, which the test of verdicts compares with every sequence of changes.
	{"no other change can explain the difference", nil},
	{"the updates and watches leave no revision for such a change", nil},
	{"no other outcome of the updates without a known revision explains all answers either", nil},
}

// hasVersion reports whether op shows that its key had the value v at a revision.
func hasVersion(op history.Op, v history.Value, revision int64) bool {
	if op.In.F == history.Watch {
		return slices.Contains(slices.Collect(op.Out.Value.Versions()), history.Version{Revision: uint64(revision), Value: v})
	}
	return succeeded(op) && holdsAfter(op) == v && int64(op.Out.Revision) == revision
}

// namedChange returns the change that the subject was said to deliver or show.
func (c claim) namedChange() history.Change {
	if c.seesIn(c.subject(), c.key, c.topic) {
		return history.Change{Key: c.key, Value: c.topic}
	}
	return history.Change{Key: c.key}
}

// readsAt reports whether op can have read the state at a revision: it names that one, or the store was at it while op ran.
func (c claim) readsAt(op history.Op, revision int64) bool {
	q, _ := changes.ParseQuery(op.In.Value)
	if op.In.F == history.Range && q.Revision > 0 {
		return int64(q.Revision) == revision
	}
	return op.Out.Revision == 0 || op.Out.Swapped || int64(op.Out.Revision) <= revision
}
