package minimize

import (
	"slices"

	"senkei/history"
)

// This file holds the helpers that cut a history down while it is minimized. To find the shortest illegal
// prefix, a caller:
//
//  1. lists the places where a prefix can end, with [Ends]
//  2. bisects that list with [FirstBad]
//  3. builds each prefix to test with [Prefix]
//
// A "position" is the index of an event in the history, as in Op.Invoke and Op.Complete.

// Prefix returns the history as it was known when the operation "last" completed. Operations that were
// invoked later are dropped, and operations that were still open get an unknown outcome. Failed operations
// are kept. ops must be sorted by Invoke.
func Prefix(ops []history.Op, last history.Op) []history.Op {
	return AppendPrefix(make([]history.Op, 0, len(ops)), ops, last)
}

// AppendPrefix appends Prefix(ops, last) to the slice cut, and returns the extended slice.
func AppendPrefix(cut, ops []history.Op, last history.Op) []history.Op {
	for i := range ops {
		op := &ops[i]
		if op.Invoke > last.Complete {
			break // ops are sorted by Invoke
		}
		cut = append(cut, *op)
		if op.Outcome == history.OK && op.Complete <= last.Complete {
			continue // fast path for the common case
		}
		known := &cut[len(cut)-1]
		*known, _ = op.KnownAt(last.Complete)
		if known.Complete != op.Complete {
			known.End = last.End
		}
	}
	return cut
}

// Ends returns the indices of the operations with outcome OK, sorted by completion. A history can stop being
// linearizable only at the completion of such an operation.
func Ends(ops []history.Op) []int {
	order := make([]int, 0, len(ops))
	for i := range ops {
		if ops[i].Outcome == history.OK {
			order = append(order, i)
		}
	}
	slices.SortFunc(order, func(a, b int) int { return ops[a].Complete - ops[b].Complete })
	return order
}

// EndAt finds the first operation that completes at or after the given position, and returns its index in
// ends. ends must be the result of Ends(ops).
func EndAt(ops []history.Op, ends []int, position int) int {
	i, _ := slices.BinarySearchFunc(ends, position, func(at, position int) int { return ops[at].Complete - position })
	return i
}

// IdsAt returns the IDs of the operations at the given indices.
func IdsAt(ops []history.Op, positions []int) []int {
	ids := make([]int, len(positions))
	for i, at := range positions {
		ids[i] = ops[at].ID
	}
	return ids
}

// Within restricts ops to the given parts of a composite object, and drops the operations that touch none of
// them. A part is, for example, one key of a store or one element of a set; see history.Op.Within.
func Within(ops []history.Op, parts []string) []history.Op {
	some := make([]history.Op, 0, len(ops))
	for _, op := range ops {
		if op, touches := op.Within(parts); touches {
			some = append(some, op)
		}
	}
	return some
}
