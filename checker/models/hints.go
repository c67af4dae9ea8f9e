package models

import (
	"slices"

	"senkei/checker/model"
	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// kindWithReads returns a function for model.Hints.Kind. That function classifies the operations listed in
// funcs as reads (model.Finds), and all others as general updates (model.Transforms).
func kindWithReads(funcs ...history.Func) func(op *history.Op) model.Kind {
	return func(op *history.Op) model.Kind {
		if slices.Contains(funcs, op.In.F) {
			return model.Finds
		}
		return model.Transforms
	}
}

// removableReads returns a Removable hint that marks every operation whose function is in funcs. The
// functions must be read-only, so that a legal history stays legal without those operations.
func removableReads(funcs ...history.Func) func(ops []history.Op) []bool {
	return inspect.MarkIf(func(op *history.Op) bool { return slices.Contains(funcs, op.In.F) })
}

// isEmptyRemoval reports whether op is a dequeue or pop that found the collection empty. Such an operation removes
// nothing, so a legal history stays legal without it.
func isEmptyRemoval(op *history.Op) bool {
	return inspect.IsRemoval(*op) && inspect.IsAcked(*op) && op.Out.Value == history.Absent
}

// removalKind tells the search which operations on a queue or stack are read-only (see model.Hints.Kind).
// These are the dequeues and pops that found nothing to remove.
func removalKind(op *history.Op) model.Kind {
	// A dequeue that finds nothing normally leaves the state unchanged. The exception is the last dequeue of a
	// client that empties the queue in a loop (a non-atomic drain), because the state records how far each such
	// loop has got. Those dequeues carry the drain's ID in In.Expect, so require that field to be unset.
	if isEmptyRemoval(op) && op.In.Expect == history.Absent {
		return model.Finds
	}
	return model.Transforms
}
