package minimize

import (
	"slices"

	"senkei/history"
)

// Prefix returns the operations as they were known at the completion of last, and those that
// failed.
func Prefix(ops []history.Op, last history.Op) []history.Op {
	return AppendPrefix(make([]history.Op, 0, len(ops)), ops, last)
}

// AppendPrefix appends what Prefix returns.
func AppendPrefix(cut, ops []history.Op, last history.Op) []history.Op {
	for i := range ops {
		op := &ops[i]
		if op.Invoke > last.Complete {
			break // they come by Invoke
		}
		cut = append(cut, *op)
		if op.Outcome == history.OK && op.Complete <= last.Complete {
			continue // as most do; the others take longer
		}
		known := &cut[len(cut)-1]
		if *known, _ = op.KnownAt(last.Complete); known.Complete != op.Complete {
			known.End = last.End
		}
	}
	return cut
}

// Ends returns the positions, among ops, of those with a result, in the order of their ends.
// Only a result that constrains can make a prefix bad.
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

// EndAt returns the index of the first of some ends that is not before a position of the history.
func EndAt(ops []history.Op, ends []int, position int) int {
	i, _ := slices.BinarySearchFunc(ends, position, func(at, position int) int { return ops[at].Complete - position })
	return i
}

// IdsAt returns the IDs of the operations at some positions.
func IdsAt(ops []history.Op, positions []int) []int {
	ids := make([]int, len(positions))
	for i, at := range positions {
		ids[i] = ops[at].ID
	}
	return ids
}

// Within returns what ops did within some parts.
func Within(ops []history.Op, parts []string) []history.Op {
	some := make([]history.Op, 0, len(ops))
	for _, op := range ops {
		if op, touches := op.Within(parts); touches {
			some = append(some, op)
		}
	}
	return some
}
