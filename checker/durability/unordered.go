package durability

import (
	"slices"
	"strconv"

	"senkei/checker"
	"senkei/checker/observed"
	"senkei/history"
)

// This file finds lost writes in a store that need not order the writes of different clients by real time. The object's
// own checker is of no use there, because it would take every other order for a loss. So each read is asked directly
// whether it lacks a write.

// ignoresModel reports whether the object's checker must not be used. It is safe for sums, whose order does not matter.
func (l *lossFinder) ignoresModel() bool { return l.Unordered && !l.isSum() }

// isSum reports whether a read of the object returns a sum of the writes.
func (l *lossFinder) isSum() bool {
	return l.property != nil && (l.property.Model() == "counter" || l.property.Model() == "bank")
}

// findUnordered is [lossFinder.find] for [Replicas.Unordered].
func (l *lossFinder) findUnordered() *checker.Core {
	lost := l.acked
	for _, read := range append([]history.Op{l.finalRead}, l.otherReads...) {
		lacks := l.lacks(read)
		lost = slices.DeleteFunc(slices.Clone(lost), func(write history.Op) bool { return !lacks(write) })
		if len(lost) == 0 {
			return nil
		}
	}
	l.lost = lost
	return l.explain(&checker.Core{Key: l.key, Culprit: l.finalRead, Ops: []history.Op{lost[0], l.finalRead}})
}

// lacks returns a function that reports whether the read certainly lacks a write, in whatever order the store has put
// the writes.
func (l *lossFinder) lacks(read history.Op) func(write history.Op) bool {
	found := map[history.Value]bool{}
	for _, v := range observed.Found(&read) {
		found[v] = true
	}
	var writers []history.Op // of the value that a register's read returned
	for _, op := range l.history.Ops {
		if !op.WasReadOnly() && op.Outcome != history.Failed && op.In.Value == read.Out.Value {
			writers = append(writers, op)
		}
	}
	isOverwritten := l.isOverwritten(read.Out.Value, writers)
	from, entries := observed.Page(read)
	return func(write history.Op) bool {
		switch {
		case found[write.In.Value]:
			return false
		case replacesValue(write):
			isFollowed := func(writer history.Op) bool { return alwaysFollows(write, writer) }
			return isOverwritten && (len(writers) == 0 || slices.ContainsFunc(writers, isFollowed))
		case read.In.F == history.Poll: // a poll may stop early
			offset, err := strconv.Atoi(string(write.Out.Value))
			if err != nil {
				return from == 0 && len(entries) == 0
			}
			return from <= offset && (len(entries) == 0 || offset < from+len(entries))
		default:
			return read.In.F == history.Read
		}
	}
}

// isOverwritten reports whether no order of the writes ends with the value v. writers holds the operations that may have
// stored v, which are the deletes if v is Absent.
func (l *lossFinder) isOverwritten(v history.Value, writers []history.Op) bool {
	for _, writer := range writers {
		if !slices.ContainsFunc(l.acked, func(write history.Op) bool { return alwaysFollows(write, writer) }) {
			return false
		}
	}
	// A value that nobody wrote is no loss, and a compare-and-set does not say which copy of a value it replaced.
	return len(writers) == 1 || v == history.Absent
}

// alwaysFollows reports whether a write comes after an earlier one of another value in every order.
//
// Say that process 1 writes 1, and process 2 later writes 2. The store may order the write of 2 first, and end with 1.
// It may not if process 1 wrote both, or if the 2 came from a compare-and-set that expected the 1.
func alwaysFollows(write, earlier history.Op) bool {
	v := earlier.In.Value
	isOwn := earlier.Process == write.Process && earlier.Complete < write.Invoke
	replacesIt := write.In.F == history.CAS && write.In.Expect == v && v != history.Absent
	return write.In.Value != v && (isOwn || replacesIt)
}
