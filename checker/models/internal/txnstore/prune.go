package txnstore

import (
	"slices"

	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// This file implements the Prune and Removable hints of Store (see model.Hints), which shrink a history
// before it is searched. Both depend on which written values were ever read. The index of those values,
// valueIndex, also serves lookahead.go.

// cellValue is a key-value pair.
type cellValue struct {
	key   string
	value history.Value
}

// valueIndex indexes the values that transactions read and wrote.
type valueIndex struct {
	found  map[cellValue]int // earliest completion of a read of the value or list element
	stored map[cellValue]int // the number of writes of the value
	lists  map[string]bool   // keys that get an append, or a write of a list
}

func indexValues(ops []history.Op, cache Cache) valueIndex {
	s := valueIndex{found: map[cellValue]int{}, stored: map[cellValue]int{}, lists: map[string]bool{}}
	for i := range ops {
		for _, part := range cache.Micros(&ops[i]) {
			v := cellValue{part.Key, part.Value}
			switch {
			case part.F == history.Append:
				s.lists[part.Key] = true
			case part.F == history.Write:
				s.stored[v]++
				if part.Value.IsList() {
					s.lists[part.Key] = true
				}
			case !inspect.IsAcked(ops[i]):
			case part.Value == history.List():
				s.recordRead(v, ops[i].Complete)
				s.recordRead(cellValue{part.Key, history.Absent}, ops[i].Complete) // the key may have been absent
			default:
				s.recordRead(v, ops[i].Complete)
				for element := range part.Value.Elements() {
					s.recordRead(cellValue{part.Key, element}, ops[i].Complete)
				}
			}
		}
	}
	return s
}

// recordRead records a read that returned v. The argument "end" is the time at which the read completed. Only
// the earliest such time is kept.
func (i *valueIndex) recordRead(v cellValue, end int) {
	if first, seen := i.found[v]; !seen || end < first {
		i.found[v] = end
	}
}

// allUnobserved reports whether no result can depend on any write or append in micros.
func (i valueIndex) allUnobserved(micros []history.Micro) bool {
	return !slices.ContainsFunc(micros, i.mayBeObserved)
}

// mayBeObserved reports whether m is an update on which some result may depend.
//
// A read depends on the value that it returned, and on that value's elements. An append depends on the last
// write of its key, even if nobody read the written value: the append extends a written list, starts a new list
// after a delete, and fails after any other write.
func (i valueIndex) mayBeObserved(m history.Micro) bool {
	if m.F == history.Read {
		return false
	}
	_, seen := i.found[cellValue{m.Key, m.Value}]
	mayPrecedeAppend := m.Value == history.Absent && i.lists[m.Key]
	return seen || m.Value.IsList() || mayPrecedeAppend
}

// firstObservedAt returns the time by which the transaction with the given micro-operations must have taken
// effect. If the transaction is the only writer of a value, it took effect before any read of that value
// ended. The result is the earliest end of such a read, or history.Never if there is none.
func (i valueIndex) firstObservedAt(micros []history.Micro) int {
	end := history.Never
	for _, m := range micros {
		v := cellValue{m.Key, m.Value}
		first, seen := i.found[v]
		if m.F == history.Write && seen && i.hasSingleOrigin(v) {
			end = min(end, first)
		}
	}
	return end
}

// Prune simplifies indeterminate transactions in two ways, without changing the verdict (see
// model.Hints.Prune).
//
// If a read returned a value that only transaction T wrote, T must have taken effect by the end of that read.
// Prune makes that time T's completion.
//
// If nobody observed any of T's updates, Prune drops T. That hides no violation, because T need not have taken
// effect. Nor does it create one, because no read or append depends on T.
func Prune(ops []history.Op, cache Cache) []history.Op {
	s := indexValues(ops, cache)
	// An unread write of a number may be what made an append of unknown outcome fail. Dropping that write is
	// harmless, because we can assume that the append never ran.
	kept := slices.DeleteFunc(slices.Clone(ops), func(op history.Op) bool {
		return op.Outcome == history.Unknown && s.allUnobserved(cache.Micros(&op))
	})
	for i, op := range kept {
		if op.Outcome != history.Unknown {
			continue
		}
		// If a read saw a value that only op wrote, op must have taken effect by the end of that read, so use
		// that time as op's completion. The exception is a read that ended before op even began. That is a
		// violation, which the search will find by itself.
		if end := s.firstObservedAt(cache.Micros(&op)); end > op.Invoke {
			kept[i].Complete = end
		}
	}
	return kept
}

// MarkRemovable marks the transactions that no other transaction's result depends on (see model.Hints.Removable).
// These are the read-only transactions, and the transactions whose updates nobody observed. A legal history
// stays legal without them, which is not true of, say, a write whose value somebody read.
func MarkRemovable(ops []history.Op, cache Cache) []bool {
	s := indexValues(ops, cache)
	return inspect.MarkIf(func(op *history.Op) bool { return s.allUnobserved(cache.Micros(op)) })(ops)
}
