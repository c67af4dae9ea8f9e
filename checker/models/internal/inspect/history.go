package inspect

import (
	"slices"

	"senkei/history"
)

// CountFunc returns the number of operations with function f that did not fail.
func CountFunc(ops []history.Op, f history.Func) int {
	n := 0
	for i := range ops {
		if ops[i].In.F == f && ops[i].Outcome != history.Failed {
			n++
		}
	}
	return n
}

// FilterByFunc returns the operations whose function is f.
func FilterByFunc(ops []history.Op, f history.Func) []history.Op {
	return slices.DeleteFunc(slices.Clone(ops), func(op history.Op) bool { return op.In.F != f })
}

// AllHaveFunc reports whether ops is non-empty and all its operations have the function f, such as
// history.Read.
func AllHaveFunc(ops []history.Op, f history.Func) bool {
	return len(ops) > 0 && !slices.ContainsFunc(ops, func(op history.Op) bool { return op.In.F != f })
}

// AllBefore reports whether every operation in ops had ended when the operation "last" began.
func AllBefore(ops []history.Op, last history.Op) bool {
	return !slices.ContainsFunc(ops, func(op history.Op) bool { return !Precedes(op, last) })
}

// FindOriginal returns op with the whole result that it has in ops.
func FindOriginal(ops []history.Op, op history.Op) history.Op {
	if i := slices.IndexFunc(ops, func(other history.Op) bool { return other.ID == op.ID }); i >= 0 {
		return ops[i]
	}
	return op
}

// MarkIf returns a Removable hint that marks each operation that satisfies the given predicate.
func MarkIf(holds func(op *history.Op) bool) func(ops []history.Op) []bool {
	return func(ops []history.Op) []bool {
		marked := make([]bool, len(ops))
		for i := range ops {
			marked[i] = holds(&ops[i])
		}
		return marked
	}
}
