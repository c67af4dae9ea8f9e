package harness

import (
	"iter"
	"slices"

	"senkei/checker"
	"senkei/harness/runner/loop"
	"senkei/history"
)

// This file keeps the faults that no probe has seen, such as a delay within a partition, from counting as tested. They
// stay in the history, because they may still explain a failure.

// recordUnseenFaults records the faults that others have hidden, and tells the user who asked for them.
func (r *run) recordUnseenFaults() {
	r.outcome.UnseenFaults = r.injector.Unseen()
	if r.test.WrittenSchedule {
		r.note(warningNote, r.injector.Hidden()...)
		return
	}

	// Random faults often hide each other, which matters only if that happens to all of one kind.
	severity := warningNote
	if r.test.drawsTargets() || r.test.Verbatim {
		severity = remarkNote
	}
	seen := r.injector.Seen().Kinds()
	for _, kind := range r.injector.Applied().Kinds() {
		if !slices.Contains(seen, kind) {
			r.notef(severity, "The %s fault does not count as tested: other faults hid it from the probes.", kind)
		}
	}
}

// uncountUnseenFaults takes the unseen faults out of the numbers of faults by kind.
func (t Test) uncountUnseenFaults(counts map[string]int) {
	for _, unseen := range t.UnseenFaults {
		counts[unseen.Kind]--
		if counts[unseen.Kind] <= 0 {
			delete(counts, unseen.Kind)
		}
	}
}

// withoutUnseenFaults keeps the unseen faults of a written schedule from a [checker.Coverage], so that the run is unknown
// if one kind has no others. Faults that were drawn overlap by chance, which leaves no run unknown.
func (t Test) withoutUnseenFaults(coverage checker.Property) checker.Property {
	scanned, ok := coverage.(checker.Scanned)
	if !ok || !t.WrittenSchedule {
		return coverage
	}
	return checker.Scanned{Scanner: unseenFaultFilter{scanned.Scanner, t.UnseenFaults}}
}

// unseenFaultFilter passes only the faults that were seen to its Scanner.
type unseenFaultFilter struct {
	checker.Scanner
	unseen []loop.UnseenFault
}

func (f unseenFaultFilter) Scan(keys iter.Seq2[string, []history.Op], faults []history.Span) checker.Verdict {
	seen := loop.WithoutUnseen(faults, f.unseen)
	for _, unseen := range f.unseen {
		if !slices.ContainsFunc(seen, func(s history.Span) bool { return s.Kind == unseen.Kind }) {
			v := unproved("no %s fault was seen in force", unseen.Kind)
			v.Property, v.Kind, v.Remedy = f.Name(), checker.ThinEvidence, checker.MoreSpacing
			return v
		}
	}
	return f.Scanner.Scan(keys, seen)
}
