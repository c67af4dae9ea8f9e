package verdict

import (
	"iter"
	"slices"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/history"
	"senkei/nemesis"
)

// This file keeps the faults that no probe has seen, such as a delay within a partition, from counting as tested. They
// stay in the history, because they may still explain a failure.

// uncountUnseenFaults takes the unseen faults out of the numbers of faults by kind.
func uncountUnseenFaults(t record.Record, counts map[string]int) {
	for _, unseen := range t.UnseenFaults {
		counts[unseen.Kind]--
		if counts[unseen.Kind] <= 0 {
			delete(counts, unseen.Kind)
		}
	}
}

// withoutUnseenFaults keeps the unseen faults of a written schedule from a [checker.Coverage], so that the run is unknown
// if one kind has no others. Faults that were drawn overlap by chance, which leaves no run unknown.
func withoutUnseenFaults(t record.Record, coverage checker.Property) checker.Property {
	scanned, ok := coverage.(checker.Scanned)
	if !ok || !t.WrittenSchedule {
		return coverage
	}
	return checker.Scanned{Scanner: unseenFaultFilter{scanned.Scanner, t.UnseenFaults}}
}

// unseenFaultFilter passes only the faults that were seen to its Scanner.
type unseenFaultFilter struct {
	checker.Scanner
	unseen []nemesis.UnseenFault
}

func (f unseenFaultFilter) Scan(keys iter.Seq2[string, []history.Op], faults []history.FaultInterval) checker.Verdict {
	seen := nemesis.WithoutUnseen(faults, f.unseen)
	for _, unseen := range f.unseen {
		if !slices.ContainsFunc(seen, func(s history.FaultInterval) bool { return s.Kind == unseen.Kind }) {
			v := unproved("no %s fault was seen in force", unseen.Kind)
			v.Property, v.Kind, v.Remedy = f.Name(), checker.InsufficientCoverage, checker.MoreSpacing
			return v
		}
	}
	return f.Scanner.Scan(keys, seen)
}
