// Package changes checks a store that numbers the changes of all keys in one sequence of revisions.
//
// Acknowledged updates and the events of lasting watches each reveal entries of that sequence. They must agree on every
// entry, and each watch must deliver an unbroken part of the sequence. No search is needed. Revisions may skip numbers,
// and a watch may lag for any time, so a missing event shows only once a later one has arrived.
//
// One revision may change several keys, each of them once. Transactions, group commits and expiring leases do that.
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
}

// Log is the [checker.Scanner] for revisions and lasting watches.
type Log struct {
	// Rising demands that a change gets a higher revision than any that a client had seen before it began.
	Rising bool
	// Watched makes the verdict Unknown unless some watch delivered a change.
	Watched bool
	// ReadRevisions demands that a read returns a revision at which its key held the value read, if it returns any.
	ReadRevisions bool
	// DeleteRevisions demands that a delete returns a revision if it finds its key. Updates must then be linearizable.
	DeleteRevisions bool
}

func (Log) Name() string { return "revisions" }

// Scan reports the first violation of each kind, so that one bug does not hide another.
func (l Log) Scan(keys iter.Seq2[string, []history.Op], faults []history.Span) checker.Verdict {
	s := scan{
		keys: map[string]bool{}, updates: map[update]*attempts{}, entries: map[uint64][]entry{},
		positions: map[uint64]*position{},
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
	s.revisions = slices.Sorted(maps.Keys(s.entries))
	for i := range s.results {
		if op := &s.results[i]; op.In.F == history.Follow {
			s.checkWatch(op)
		}
	}

	// If the sequence contradicts itself, answers that contradict it are no further bug.
	isConsistent := len(s.findings) == 0
	if isConsistent && l.ReadRevisions {
		s.checkReads()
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
			Reason: s.malformed.Claim() + ", which is not a list of [revision, key, value]",
		}
	case l.Watched && !s.delivered:
		return checker.Verdict{
			Property: l.Name(), Kind: checker.ThinEvidence, Summary: checker.NothingProved,
			Reason: "no watch delivered a change of the workload's keys",
		}
	}
	return checker.Verdict{Property: l.Name(), Status: checker.Valid}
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

// update is a change without its revision.
type update struct {
	key   string
	value history.Value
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
}

// String returns a clause that says what the witness revealed.
func (e entry) String() string {
	if e.witness.In.F != history.Follow {
		return fmt.Sprintf("%s's %s%s got revision %d", e.witness.Who(), e.witness.In, e.witness.On(), e.Revision)
	}
	in := history.Input{F: history.Write, Key: e.Key, Value: e.Value}
	if e.Value == history.Absent {
		in.F = history.Delete
	}
	return fmt.Sprintf("%s delivered a %s at revision %d", watchName(e.witness), in, e.Revision)
}

func watchName(op *history.Op) string {
	return fmt.Sprintf("watch %d%s", op.In.Value.Cursor().Watch, op.On())
}

// scan holds the state of one call of [Log.Scan].
type scan struct {
	keys      map[string]bool // those of the history; a watch may also deliver changes of others
	updates   map[update]*attempts
	results   []history.Op         // the operations that show a revision, by completion
	entries   map[uint64][]entry   // by revision; each has another key
	revisions []uint64             // the keys of entries, ascending
	positions map[uint64]*position // by watch
	delivered bool                 // some watch has delivered a change of one of the keys
	malformed *history.Op          // a watch whose result could not be read
	findings  []finding            // the earliest violation of each kind so far
}

func (s *scan) collect(op history.Op) {
	if op.In.F != history.Follow { // its key is a prefix
		s.keys[op.In.Key] = true
	}
	if op.Outcome != history.Failed && !op.Looked() {
		u := update{op.In.Key, op.In.Value}
		if s.updates[u] == nil {
			s.updates[u] = &attempts{firstInvoke: op.Invoke}
		}
		s.updates[u].total++
		s.updates[u].unused++
	}
	isMalformed := func(c history.Change) bool { return c.Revision == 0 }
	switch {
	case op.Outcome != history.OK:
	case slices.ContainsFunc(changesOf(&op), isMalformed):
		s.malformed = &op
	case newestRevision(&op) > 0:
		s.results = append(s.results, op)
	}
}

// changesOf returns the changes that a successful operation reveals. A read reveals none, because in some stores its
// revision is not that of its key.
func changesOf(op *history.Op) []history.Change {
	switch {
	case op.In.F == history.Follow:
		return slices.Collect(op.Out.Value.Changes())
	case op.Changed() && op.Out.Revision > 0:
		return []history.Change{{Revision: op.Out.Revision, Key: op.In.Key, Value: op.In.Value}}
	}
	return nil
}

// newestRevision returns the highest revision that op shows the store to have reached, or 0.
func newestRevision(op *history.Op) (newest uint64) {
	if op.In.F != history.Follow {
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
		seen := entry{history.Change{Revision: newestRevision(op)}, op}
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

// addEntries records the changes that op reveals. Each must agree with the known entries, and have a request of its own.
func (s *scan) addEntries(op *history.Op) {
	for _, c := range changesOf(op) {
		if !s.keys[c.Key] {
			continue
		}

		e, requests := entry{c, op}, s.updates[update{c.Key, c.Value}]
		requestedAt := op.Invoke
		if op.In.F == history.Follow && requests != nil {
			requestedAt = requests.firstInvoke
		}

		// A change cannot join a revision that was complete before its request began.
		known := s.entries[c.Revision]
		isKnown := slices.ContainsFunc(known, func(k entry) bool { return k.Change == c })
		rival := slices.IndexFunc(known, func(k entry) bool {
			return k.Change != c && (k.Key == c.Key || k.witness.Complete < requestedAt)
		})

		switch {
		case rival >= 0:
			s.report(revisionShared, op, known[rival].witness, "%s, but %s", e, known[rival])
		case isKnown:
		case requests == nil || requests.firstInvoke > op.Complete:
			s.report(watchInvented, op, op, "%s, but no request can have made that change", e)
		case requests.unused == 0:
			s.report(changeRepeated, op, requests.latest.witness, "%s, but %s, and no other request can have made that change",
				e, requests.latest)
		default:
			requests.unused--
			requests.latest, s.entries[c.Revision] = e, append(known, e)
		}
	}
}
