// Package changes checks a store that numbers the changes of all keys in one sequence of revisions.
//
// There is one model: the store's state at each revision. Acknowledged updates, the events of watches and the rows of
// range reads each reveal entries of the sequence, and must agree on them (sequence.go). Real time bounds the revision
// that the store can have had during an operation (clock.go). A watch must deliver an unbroken part of the sequence
// (watches.go), and every other answer must equal the state at a revision within its bounds (reads.go). A search is
// needed only for changes whose revision nobody saw (unseen.go).
//
// Revisions may skip numbers. One revision may change several keys, each of them once, as batches and group commits do.
// A watch may lag for any time, so a missing event shows only once the watch has passed its revision.
package changes

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"time"

	"senkei/checker"
	"senkei/checker/violation"
	"senkei/history"
	"senkei/internal/base/textfmt"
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
	readNotCurrent checker.Kind = "read-not-current"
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
	readNotCurrent: "a read did not return the current state",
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
	// ReadRevisions demands that reads, range reads and compare-and-sets find the state at the revision that they name,
	// and at a revision that was current while they ran.
	ReadRevisions bool
	// Lag allows stale reads, unless it is 0. The final range reads must show the acknowledged batches after this time.
	Lag time.Duration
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
func (l Log) Scan(keys iter.Seq2[string, []history.Op], faults []history.FaultInterval) checker.Verdict {
	s := l.searchUnseen(keys, faults)
	switch {
	case len(s.findings) > 0:
		return checker.Merge(l.Name(), l.verdicts(s.findings, faults)...)
	case s.malformed != nil:
		return checker.Verdict{
			Property: l.Name(), Kind: checker.NotUnderstood, Summary: checker.SummaryUnknown,
			Reason: s.malformed.Claim() + ", " + describeForm(s.malformed.In.F),
		}
	case s.doubt != "":
		return checker.Verdict{Property: l.Name(), Summary: checker.SummaryUnknown, Reason: s.doubt}
	case l.Watched && !s.delivered:
		return checker.Verdict{
			Property: l.Name(), Kind: checker.InsufficientCoverage, Summary: checker.SummaryUnknown,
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

// finding is one violation.
type finding struct {
	kind       checker.Kind
	core       *checker.Core
	completeAt int // the position at which its last operation completed
}

// verdicts returns a verdict for each finding, the earliest first.
func (l Log) verdicts(findings []finding, faults []history.FaultInterval) (all []checker.Verdict) {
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

// name returns a noun phrase for op.
func name(op *history.Op) string {
	if op.In.F == history.Follow {
		return fmt.Sprintf("watch %d%s", op.In.Value.Cursor().Watch, op.On())
	}
	return fmt.Sprintf("%s's %s%s", op.ClientName(), op.In, op.On())
}

// scan holds the state of one pass over a history.
type scan struct {
	Log
	sequence
	clock

	results   []*history.Op           // the successful operations that have something to check, by completion
	compacted []*history.Op           // the operations that were told "compacted"
	foreign   map[history.Change]bool // the events of watches whose keys no client uses
	delivered bool                    // some watch has delivered any other event
	malformed *history.Op             // an operation that could not be read
	findings  []finding               // the earliest violation of each kind so far
	doubt     string                  // why the answers prove nothing

	guesses []guess
	excuse  excuse // the first that needs a further guess
}

// newScan builds the model of a history, and reports the operations that disagree about an entry.
func newScan(l Log, keys iter.Seq2[string, []history.Op], guesses ...guess) *scan {
	s := &scan{Log: l, guesses: guesses, sequence: newSequence(), foreign: map[history.Change]bool{}}
	for _, ops := range keys {
		for _, op := range ops {
			if isMalformed(&op) {
				s.malformed = &op
				continue
			}

			s.addRequest(&op)
			if discardedRevision(&op) > 0 {
				s.compacted = append(s.compacted, &op)
			}
			saysMore := op.Out.Revision > 0 || op.In.F.SpansKeys() || s.isCheckedRead(&op)
			if op.Outcome == history.OK && saysMore {
				s.results = append(s.results, &op)
			}
		}
	}
	slices.SortFunc(s.results, func(a, b *history.Op) int { return cmp.Compare(a.Complete, b.Complete) })

	s.buildSequence()
	s.findWatchedSpans()
	s.clock = newClock(l.Rising, slices.Concat(s.entries, s.displaced))
	return s
}

// check compares the answers with the model. It reports whether the sequence is consistent. If that contradicts itself,
// the answers that contradict it are no further bug, and are left out.
func (s *scan) check(faults []history.FaultInterval) (isConsistent bool) {
	s.checkRising()
	s.checkWatches()

	isAnswer := func(f finding) bool { return f.kind == ProgressEarly || f.kind == watchSplit }
	if contradictions := slices.DeleteFunc(slices.Clone(s.findings), isAnswer); len(contradictions) > 0 {
		s.findings = contradictions
		return false
	}

	s.checkReads()
	s.checkCompactions()
	s.checkFinalReads(faults)
	return true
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
	return slices.ContainsFunc(listedChanges(op), func(c history.Change) bool { return c.Revision == 0 })
}

// listedChanges returns the events of a watch, or the rows of a range read. Other operations have none.
func listedChanges(op *history.Op) []history.Change {
	if op.In.F != history.Follow && op.In.F != history.Range {
		return nil
	}
	return slices.Collect(op.Out.Value.Changes())
}

// report records that culprit contradicts other, which may be the same operation.
func (s *scan) report(kind checker.Kind, culprit, other *history.Op, format string, args ...any) {
	s.reportAmong(kind, culprit, []*history.Op{other}, format, args...)
}

// reportAmong records that culprit contradicts the others together. Those may repeat, or be nil.
func (s *scan) reportAmong(kind checker.Kind, culprit *history.Op, others []*history.Op, format string, args ...any) {
	ops, completeAt := []history.Op{*culprit}, 0
	for _, op := range others {
		if op != nil && !slices.Contains(ops, *op) {
			ops = append(ops, *op)
		}
	}
	for _, op := range ops {
		if op.Complete != history.Never {
			completeAt = max(completeAt, op.Complete)
		}
	}

	isSameKind := func(f finding) bool { return f.kind == kind }
	if i := slices.IndexFunc(s.findings, isSameKind); i >= 0 && s.findings[i].completeAt <= completeAt {
		return
	}

	// The clause about a part of a batch names the batch too.
	for _, arg := range args {
		e, _ := arg.(*entry)
		if m, ok := arg.(*mismatch); ok {
			e = m.contrary
		}
		if e != nil && e.isImplied && !slices.Contains(ops, *e.request) {
			ops = append(ops, *e.request)
		}
	}

	slices.SortFunc(ops, func(a, b history.Op) int { return cmp.Compare(a.Invoke, b.Invoke) })
	core := &checker.Core{
		Key: culprit.In.Key, Culprit: *culprit, Ops: ops, Named: slices.Clone(ops),
		Sentences: []string{textfmt.Sentence(fmt.Sprintf(format, args...))},
	}
	s.findings = append(slices.DeleteFunc(s.findings, isSameKind), finding{kind, core, completeAt})
}
