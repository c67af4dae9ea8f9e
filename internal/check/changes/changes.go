// Package changes checks a store that numbers the changes of all keys in one sequence of revisions.
//
// Acknowledged updates and the events of lasting watches each reveal entries of that sequence. They must agree on every
// entry, and each watch must deliver an unbroken part of the sequence. No search is needed. Revisions may skip numbers,
// and a watch may lag for any time, so a missing event shows only once a later one has arrived.
//
// One revision may change several keys, each of them once. Transactions, group commits and expiring leases do that.
// So do batches, and a range read shows the state that the entries up to its revision have left.
package changes

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/internal/check/violation"
)

// The kinds of the violations.
const (
	revisionFell   checker.Kind = "revision-fell"
	revisionShared checker.Kind = "revision-shared"
	changeRepeated checker.Kind = "change-repeated"
	watchWentBack  checker.Kind = "watch-went-back"
	watchEarly     checker.Kind = "watch-early"
	watchInvented  checker.Kind = "watch-invented"
	watchSkipped   checker.Kind = "watch-skipped"
	watchWrongKey  checker.Kind = "watch-wrong-key"
	readMisdated   checker.Kind = "read-misdated"
	deleteMissed   checker.Kind = "delete-missed"
	ProgressEarly  checker.Kind = "progress-early"
	watchSplit     checker.Kind = "watch-split"
	RangeWrong     checker.Kind = "range-wrong"
	rangeFuture    checker.Kind = "range-future"
	notCompacted   checker.Kind = "not-compacted"
)

var summaries = map[checker.Kind]string{
	revisionFell:   "the store's revision fell",
	revisionShared: "two changes have one revision",
	changeRepeated: "a change has a second revision",
	watchWentBack:  "a watch went back",
	watchEarly:     "a watch began too early",
	watchInvented:  "a watch delivered a change that nobody made",
	watchSkipped:   "a watch skipped a change",
	watchWrongKey:  "a watch delivered a change under the wrong key",
	readMisdated:   "a read returned the wrong revision",
	deleteMissed:   "a delete did not find a key that was there",
	ProgressEarly:  "a watch announced progress too early",
	watchSplit:     "a watch delivered only part of a revision",
	RangeWrong:     "a range read does not match its revision",
	rangeFuture:    "a range read was served at a future revision",
	notCompacted:   "the store discarded a revision that nobody had compacted",
}

// Log is the [checker.Scanner] for revisions and lasting watches.
type Log struct {
	// Rising demands that a change gets a higher revision than any that a client had seen before it began.
	Rising bool
	// Watched makes the verdict Unknown unless some watch delivered a change.
	Watched bool
	// ReadRevisions demands that a read returns a revision at which its key held the value read, if it returns any.
	// It also demands that a range read returns the state at its revision.
	ReadRevisions bool
	// DeleteRevisions demands that a delete returns a revision if it finds its key. Updates must then be linearizable.
	DeleteRevisions bool
	// Atomic demands that one operation of a watch delivers all changes of a revision, or none.
	Atomic bool
	// KnowsCompactions demands that one of the Compactions explains each answer "compacted". A compaction discards only
	// revisions that the store had reached by the end of its period.
	KnowsCompactions bool
	Compactions      []history.Period
}

func (Log) Name() string { return "revisions" }

// Scan reports the first violation of each kind, so that one bug does not hide another.
func (l Log) Scan(keys iter.Seq2[string, []history.Op], faults []history.Span) checker.Verdict {
	s := scan{
		keys: map[string]bool{}, updates: map[Update]*attempts{}, entries: map[uint64][]entry{},
		positions: map[uint64]*position{}, hiddenDeletes: map[string]int{}, Log: l,
	}
	for _, ops := range keys {
		for _, op := range ops {
			s.collect(op)
		}
	}
	slices.SortFunc(s.results, byCompletion)

	if l.Rising {
		s.checkRising()
	}
	for i := range s.results {
		s.addEntries(&s.results[i])
	}
	s.buildTimelines(s.placeBatches())
	s.revisions = slices.Sorted(maps.Keys(s.entries))
	for i := range s.results {
		if op := &s.results[i]; op.In.F == history.Follow {
			s.checkWatch(op)
		}
	}

	// If the sequence contradicts itself, answers that contradict it are no further bug.
	isConsistent := len(s.findings) == 0
	if isConsistent {
		s.checkCompleteness()
	}
	if isConsistent && l.ReadRevisions {
		s.checkReads()
		s.checkRanges()
	}
	if isConsistent && l.KnowsCompactions {
		s.checkCompactions()
	}
	if isConsistent && l.DeleteRevisions {
		for _, ops := range keys {
			s.checkDeletes(ops)
		}
	}

	switch {
	case len(s.findings) > 0:
		return checker.Merge(l.Name(), l.verdicts(s.findings, faults)...)
	case s.malformed != nil:
		return checker.Verdict{
			Property: l.Name(), Kind: checker.NotUnderstood, Summary: checker.NothingProved,
			Reason: s.malformed.Claim() + ", " + describeForm(s.malformed.In.F),
		}
	case l.Watched && !s.delivered:
		return checker.Verdict{
			Property: l.Name(), Kind: checker.ThinEvidence, Summary: checker.NothingProved,
			Reason: "no watch delivered a change of the workload's keys",
		}
	}
	return checker.Verdict{Property: l.Name(), Status: checker.Valid}
}

// describeForm returns a clause that says what a malformed operation lacks.
func describeForm(f history.Func) string {
	switch f {
	case history.Batch:
		return "but a batch needs a list of [key, value], with each key once"
	case history.Range:
		return `but a range read needs [prefix, revision], and returns a list of [revision, key, value] or "compacted"`
	default:
		return "which is not a list of [revision, key, value]"
	}
}

func byCompletion(a, b history.Op) int { return cmp.Compare(a.Complete, b.Complete) }

// finding is one violation.
type finding struct {
	kind       checker.Kind
	core       *checker.Core
	completeAt int // the position at which its last operation completed
}

// verdicts returns a verdict for each finding, the earliest first.
func (l Log) verdicts(findings []finding, faults []history.Span) (all []checker.Verdict) {
	slices.SortStableFunc(findings, func(a, b finding) int { return cmp.Compare(a.completeAt, b.completeAt) })
	for _, f := range findings {
		during := history.History{Faults: faults}.During(f.core.Ops[0].Invoke, f.completeAt)
		f.core.Faults = violation.Touching(during, violation.Nodes(f.core))
		all = append(all, checker.Verdict{
			Property: l.Name(), Status: checker.Invalid, Kind: f.kind, Summary: summaries[f.kind],
			Reason: f.core.Sentences[0], Evidence: f.core,
		})
	}
	return all
}

// attempts counts the requests that may have made one update. Only deletes repeat in the built-in workloads.
type attempts struct {
	firstInvoke int
	total       int
	unused      int   // those that no entry needs yet
	latest      entry // the last entry that took one
}

// entry is a change, and the first operation that revealed it.
type entry struct {
	history.Change
	witness *history.Op
	// batch is set if the witness revealed another change of this batch, and so only implies this one.
	batch *history.Op
}

// String returns a clause that says what the witness revealed.
func (e entry) String() string {
	in := history.Input{F: history.Write, Key: e.Key, Value: e.Value}
	if e.Value == history.Absent {
		in.F = history.Delete
	}

	switch {
	case e.batch != nil:
		return fmt.Sprintf("%s has a %s, and %s showed that batch at revision %d",
			name(e.batch), in, name(e.witness), e.Revision)
	case e.witness.In.F == history.Follow:
		return fmt.Sprintf("%s delivered a %s at revision %d", name(e.witness), in, e.Revision)
	case e.witness.In.F == history.Range:
		return fmt.Sprintf("%s showed a %s at revision %d", name(e.witness), in, e.Revision)
	default:
		return fmt.Sprintf("%s got revision %d", name(e.witness), e.Revision)
	}
}

// name returns a noun phrase for op.
func name(op *history.Op) string {
	if op.In.F == history.Follow {
		return watchName(op)
	}
	return fmt.Sprintf("%s's %s%s", op.Who(), op.In, op.On())
}

func watchName(op *history.Op) string {
	return fmt.Sprintf("watch %d%s", op.In.Value.Cursor().Watch, op.On())
}

// scan holds the state of one call of [Log.Scan].
type scan struct {
	Log

	keys      map[string]bool // those of the history; a watch may also deliver changes of others
	updates   map[Update]*attempts
	results   []history.Op         // the operations that show a revision, and all watches and range reads, by completion
	entries   map[uint64][]entry   // by revision; each has another key
	revisions []uint64             // the keys of entries, ascending
	positions map[uint64]*position // by watch
	delivered bool                 // some watch has delivered a change of one of the keys
	malformed *history.Op          // an operation that could not be read
	findings  []finding            // the earliest violation of each kind so far

	batches []history.Op // those that may have taken effect
	// timelines holds the entries of each key in ascending order. It adds the deletes of batches that may have found
	// their key absent, and which a watch therefore need not deliver.
	timelines map[string][]entry
	// hiddenDeletes holds, by key, the earliest invocation of a delete that may be missing from the timeline.
	hiddenDeletes map[string]int
	floors        []entry // see [scan.lowestAfter]
}

func (s *scan) collect(op history.Op) {
	mayHaveChanged := op.Outcome != history.Failed && !op.Looked()
	switch {
	case op.In.F == history.Batch:
		s.collectBatch(op)
	case !op.In.F.SpansKeys():
		s.keys[op.In.Key] = true
		if mayHaveChanged {
			s.addAttempt(Update{op.In.Key, op.In.Value}, op.Invoke)
		}
		foundNothing := op.Outcome == history.OK && s.DeleteRevisions
		if mayHaveChanged && op.In.Value == history.Absent && op.Out.Revision == 0 && !foundNothing {
			s.hideDelete(op.In.Key, op.Invoke)
		}
	}

	switch {
	case isMalformed(&op):
		s.malformed = &op
	case op.Outcome != history.OK:
	case op.In.F == history.Follow, op.In.F == history.Range, op.Out.Revision > 0:
		s.results = append(s.results, op)
	}
}

func (s *scan) addAttempt(u Update, invoke int) {
	if s.updates[u] == nil {
		s.updates[u] = &attempts{firstInvoke: invoke}
	}
	s.updates[u].firstInvoke = min(s.updates[u].firstInvoke, invoke)
	s.updates[u].total++
	s.updates[u].unused++
}

// isMalformed reports whether the argument or the result of op lacks the form of its function.
func isMalformed(op *history.Op) bool {
	switch {
	case op.In.F == history.Batch:
		return len(ParseBatch(op.In.Value)) == 0
	case op.Outcome != history.OK:
		return false
	case op.In.F == history.Range:
		_, isQuery := ParseQuery(op.In.Value)
		if !isQuery || !op.Out.Value.IsList() && op.Out.Value != Compacted {
			return true
		}
		for e := range Events(op.Out.Value) {
			if e.IsProgress { // only a watch has notifications
				return true
			}
		}
	}
	return slices.ContainsFunc(changesOf(op), func(c history.Change) bool { return c.Revision == 0 })
}

// changesOf returns the changes that a successful operation reveals. A read reveals none, because in some stores its
// revision is not that of its key. [scan.placeBatches] takes care of batches.
func changesOf(op *history.Op) []history.Change {
	switch {
	case op.In.F == history.Follow, op.In.F == history.Range:
		return slices.Collect(op.Out.Value.Changes())
	case op.In.F != history.Batch && op.Changed() && op.Out.Revision > 0:
		return []history.Change{{Revision: op.Out.Revision, Key: op.In.Key, Value: op.In.Value}}
	}
	return nil
}

// newestRevision returns the highest revision that op shows the store to have reached, or 0.
func newestRevision(op *history.Op) (newest uint64) {
	if op.In.F != history.Follow && op.In.F != history.Range {
		return op.Out.Revision
	}
	for c := range op.Out.Value.Changes() {
		newest = max(newest, c.Revision)
	}
	return newest
}

// report records that culprit contradicts other, which may be the same operation.
func (s *scan) report(kind checker.Kind, culprit, other *history.Op, format string, args ...any) {
	completeAt := max(culprit.Complete, other.Complete)
	isSameKind := func(f finding) bool { return f.kind == kind }
	if i := slices.IndexFunc(s.findings, isSameKind); i >= 0 && s.findings[i].completeAt <= completeAt {
		return
	}
	ops := slices.Compact([]history.Op{*other, *culprit})
	slices.SortFunc(ops, func(a, b history.Op) int { return cmp.Compare(a.Invoke, b.Invoke) })
	core := &checker.Core{
		Key: culprit.In.Key, Culprit: *culprit, Ops: ops, Named: slices.Clone(ops),
		Sentences: []string{textfmt.Sentence(fmt.Sprintf(format, args...))},
	}
	s.findings = append(slices.DeleteFunc(s.findings, isSameKind), finding{kind, core, completeAt})
}

// checkRising compares the revision of each change with the highest one that had been seen before it began.
func (s *scan) checkRising() {
	var peaks []entry // each result that raised the highest revision
	for i := range s.results {
		op := &s.results[i]
		seen := entry{Change: history.Change{Revision: newestRevision(op)}, witness: op}
		n, _ := slices.BinarySearchFunc(peaks, op.Invoke, func(e entry, at int) int { return cmp.Compare(e.witness.Complete, at) })
		if op.Changed() && n > 0 && seen.Revision <= peaks[n-1].Revision {
			peak := peaks[n-1]
			s.report(revisionFell, op, peak.witness, "%s, but %s had returned revision %d %s it began", seen,
				peak.witness.Subject(), peak.Revision, textfmt.RelativeTime(op.Start-peak.witness.End, "before"))
			return
		}
		if len(peaks) == 0 || seen.Revision > peaks[len(peaks)-1].Revision {
			peaks = append(peaks, seen)
		}
	}
}

// addEntries records the changes that op reveals.
func (s *scan) addEntries(op *history.Op) {
	for _, c := range changesOf(op) {
		if s.keys[c.Key] {
			s.addEntry(entry{Change: c, witness: op})
		}
	}
}

// addEntry records a change. It must agree with the known entries, and have a request of its own.
func (s *scan) addEntry(e entry) {
	op, requests := e.witness, s.updates[Update{e.Key, e.Value}]
	requestedAt := op.Invoke
	if op.In.F.Looks() && requests != nil {
		requestedAt = requests.firstInvoke
	}

	// A change cannot join a revision that was complete before its request began.
	known := s.entries[e.Revision]
	isKnown := slices.ContainsFunc(known, func(k entry) bool { return k.Change == e.Change })
	rival := slices.IndexFunc(known, func(k entry) bool {
		return k.Change != e.Change && (k.Key == e.Key || k.witness.Complete < requestedAt)
	})

	switch {
	case rival >= 0:
		s.report(revisionShared, op, known[rival].witness, "%s, but %s", e, known[rival])
	case isKnown:
	case requests == nil || requests.firstInvoke > op.Complete:
		kind := watchInvented
		if op.In.F == history.Range {
			kind = RangeWrong
		}
		s.report(kind, op, op, "%s, but no request can have made that change", e)
	case requests.unused == 0:
		s.report(changeRepeated, op, requests.latest.witness, "%s, but %s, and no other request can have made that change",
			e, requests.latest)
	default:
		requests.unused--
		requests.latest, s.entries[e.Revision] = e, append(known, e)
	}
}
