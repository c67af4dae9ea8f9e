package register

import (
	"slices"

	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// Prune simplifies the writes and compare-and-sets of unknown outcome, without changing the verdict (see
// model.Hints.Prune). Say that a write of 5 timed out.
//
// If it is the only write of 5 and a read returned 5, the write took effect before that read ended. Prune makes
// that time the write's completion.
//
// If nobody can have observed the 5, Prune drops the write. Reads are not the only observers: a compare-and-set
// from 5 counts too, if it may have succeeded.
func Prune(ops []history.Op) []history.Op {
	for {
		observed := firstObservedTimes(ops)
		// Drop each write whose outcome is unknown and whose value nobody observed. This keeps the verdict.
		//
		// If the history is legal without the write, it is also legal with it, because the write may simply
		// never have taken effect.
		//
		// If the history is legal with the write, it stays legal without it, because no result depends on the
		// written value. The write may have been what stopped a compare-and-set of unknown outcome from
		// succeeding, but that compare-and-set can be assumed never to have run.
		isDispensable := func(op history.Op) bool {
			v, ok := inspect.StoredValue(op)
			_, needed := observed[v]
			return op.Outcome == history.Unknown && ok && !needed
		}
		if !slices.ContainsFunc(ops, isDispensable) {
			return endAtFirstObserver(ops, observed)
		}
		// Repeat, because a dropped compare-and-set may have been the last observer of another value.
		ops = slices.DeleteFunc(slices.Clone(ops), isDispensable)
	}
}

// firstObservedTimes returns, for each value that some operation observed, the time by which the register must
// have held it. That time is the earliest completion of such an operation.
//
// A compare-and-set of unknown outcome may or may not have observed the value that it expected. If nothing else
// observed that value, its time is history.Never.
func firstObservedTimes(ops []history.Op) map[history.Value]int {
	observed := map[history.Value]int{}
	observe := func(v history.Value, end int) {
		if earlier, ok := observed[v]; !ok || end < earlier {
			observed[v] = end
		}
	}
	for _, op := range ops {
		if v, ok := inspect.ObservedValue(op); ok {
			observe(v, op.Complete)
		} else if op.In.F == history.CAS && op.Outcome == history.Unknown {
			observe(op.In.Expect, history.Never)
		}
	}
	return observed
}

// endAtFirstObserver gives deadlines to indeterminate writes, by setting their Complete field. It returns a
// changed copy of ops, or ops itself if no write gets a deadline.
//
// Say that the only write of 5 timed out, and a read of 5 ended at time 10. The write must have taken effect by
// 10, so that becomes its deadline. If there are several writes of 5, none gets a deadline, because the read may
// have seen any of them.
//
// observed is the result of firstObservedTimes.
func endAtFirstObserver(ops []history.Op, observed map[history.Value]int) []history.Op {
	stored := map[history.Value]int{history.Absent: 1} // the register starts absent, as if by a write
	for _, op := range ops {
		if v, ok := inspect.StoredValue(op); ok {
			stored[v]++
		}
	}
	isCopy := false
	for i, op := range ops {
		v, ok := inspect.StoredValue(op)
		if !ok || op.Outcome != history.Unknown || stored[v] != 1 {
			continue
		}
		// The write must have taken effect by the end of the first operation that saw v. If that operation
		// ended before the write began, leave the violation for the search to report.
		end, seen := observed[v]
		if !seen || end <= op.Invoke {
			continue
		}
		if !isCopy {
			ops, isCopy = slices.Clone(ops), true
		}
		ops[i].Complete = end
	}
	return ops
}

// MarkRemovable marks the operations that can be dropped from a history without creating a violation (see
// model.Hints.Removable). These are the reads, the refused compare-and-sets, and all writes of values that nobody
// observed. No other operation's result depends on them.
//
// Even operations that succeeded are marked. Dropping one of those may hide a violation, but this hint only
// promises that a legal history stays legal.
func MarkRemovable(ops []history.Op) []bool {
	observed := firstObservedTimes(ops)
	return inspect.MarkIf(func(op *history.Op) bool {
		v, ok := inspect.StoredValue(*op)
		_, needed := observed[v]
		return !ok || !needed
	})(ops)
}
