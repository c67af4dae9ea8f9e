package queue

import (
	"slices"

	"senkei/history"
)

// suffixMinTree answers the question "what is the earliest end among the operations that start at time t or
// later?" Its keys are start times, and its values are end times.
//
// It is a binary indexed tree (Fenwick, "A new data structure for cumulative frequency tables", Software:
// Practice and Experience 24, 1994).
type suffixMinTree []int

func newSuffixMinTree(moments int) suffixMinTree {
	return slices.Repeat(suffixMinTree{history.Never}, moments+1)
}

// add records an operation's start and end, for later calls of earliestEndFrom. start is an index in
// the history, and stands for the time when ops[start] began. "end" is a completion time.
func (t suffixMinTree) add(start, end int) {
	for i := len(t) - 1 - start; i < len(t); i += i & -i {
		t[i] = min(t[i], end)
	}
}

// earliestEndFrom returns the earliest end among the operations that start at the given moment or later. It returns
// history.Never if there are none.
func (t suffixMinTree) earliestEndFrom(moment int) int {
	found := history.Never
	for i := len(t) - 1 - moment; i > 0; i -= i & -i {
		found = min(found, t[i])
	}
	return found
}
