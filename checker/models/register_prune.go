package models

import (
	"slices"

	"senkei/history"
)

// prune simplifies indeterminate writes and compare-and-sets, without changing the verdict (see
// model.Hints.Prune). Say that a write of 5 timed out.
//
// If it is the only write of 5 and a read returned 5, the write took effect before that read ended. prune
// makes that time the write's completion.
//
// If no operation returned 5 or may have found it in a compare-and-set, prune drops the write.
func (Register) prune(ops []history.Op) []history.Op {
	for {
		observed := observers(ops)
		// Dropping an unobserved write hides no violation, because the write need not have taken effect. Nor
		// does it create one, because no result depends on its value. Without the write, an indeterminate
		// compare-and-set might match the older value, but that operation need not take effect either.
		kept := slices.DeleteFunc(slices.Clone(ops), func(op history.Op) bool {
			v, ok := storedValue(op)
			_, needed := observed[v]
			return op.Outcome == history.Unknown && ok && !needed
		})
		if len(kept) == len(ops) {
			return endAtFirstObserver(kept, observed)
		}
		ops = kept // a dropped compare-and-set may have been the last observer of another value
	}
}

// observers maps each observed value to the earliest completion of an operation that observed the value. The entry is
// history.Never if the only observers are indeterminate compare-and-sets.
func observers(ops []history.Op) map[history.Value]int {
	observed := map[history.Value]int{}
	observe := func(v history.Value, end int) {
		if earlier, ok := observed[v]; !ok || end < earlier {
			observed[v] = end
		}
	}
	for _, op := range ops {
		if v, ok := observedValue(op); ok {
			observe(v, op.Complete)
		} else if op.In.F == history.CAS && op.Outcome == history.Unknown {
			observe(op.In.Expect, history.Never)
		}
	}
	return observed
}

// endAtFirstObserver gives deadlines to indeterminate writes, by setting their Complete field in place.
//
// Say that the only write of 5 timed out, and a read of 5 ended at time 10. The write must have taken effect
// by 10. With several writes of 5, there is no telling which one did. `observed` maps each value to the time
// when it was first seen; see observers.
func endAtFirstObserver(ops []history.Op, observed map[history.Value]int) []history.Op {
	stored := map[history.Value]int{}
	for _, op := range ops {
		if v, ok := storedValue(op); ok {
			stored[v]++
		}
	}
	for i, op := range ops {
		v, ok := storedValue(op)
		if !ok || op.Outcome != history.Unknown || stored[v] != 1 {
			continue
		}
		// The write must have taken effect by the end of the first operation that saw v. If that operation
		// ended before the write began, leave the violation for the search to report.
		if end, seen := observed[v]; seen && end > op.Invoke {
			ops[i].Complete = end
		}
	}
	return ops
}

// removable marks the operations that can be dropped from a history without creating a violation (see
// model.Hints.Removable). These are the reads, the refused compare-and-sets, and all writes of values that
// nobody observed. No other operation's result depends on them.
//
// Dropping them may hide a violation, which is allowed here. So unlike Register.prune, removable includes
// acknowledged operations.
func (Register) removable(ops []history.Op) []bool {
	observed := observers(ops)
	return markIf(func(op *history.Op) bool {
		v, ok := storedValue(*op)
		_, needed := observed[v]
		return !ok || !needed
	})(ops)
}
