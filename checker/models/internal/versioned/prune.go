package versioned

import (
	"slices"

	"senkei/checker/models/internal/inspect"
	"senkei/checker/models/internal/kv"
	"senkei/history"
)

// MarkRemovable is like kv.MarkRemovable, but never marks a delete. A delete of an absent key may return any revision,
// so one delete can be what makes the next one legal.
func MarkRemovable(ops []history.Op) []bool {
	marked := kv.MarkRemovable(ops)
	for i := range ops {
		marked[i] = marked[i] && ops[i].In.F != history.Delete
	}
	return marked
}

// PruneWatched drops the operations of unknown outcome that no result depends on (see model.Hints.Prune). A watch
// changes nothing, so it can always go. An update can go if nobody saw the written value, that is, if the value appears
// neither in a result nor as the expected value of a compare-and-set.
func PruneWatched(ops []history.Op) []history.Op {
	seen := map[history.Value]bool{}
	for _, op := range ops {
		seen[op.In.Expect] = true
		seen[op.Out.Value] = true
		if op.In.F == history.Watch {
			for e := range op.Out.Value.Versions() {
				seen[e.Value] = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(ops), func(op history.Op) bool {
		return op.Outcome == history.Unknown && (op.In.F == history.Watch || !seen[op.In.Value])
	})
}

// MarkRemovableWatched marks the operations that can be dropped from a history without creating a violation (see
// model.Hints.Removable). These are the watches, reads and refused compare-and-sets, which change nothing.
func MarkRemovableWatched(ops []history.Op) []bool {
	return inspect.MarkIf(func(op *history.Op) bool { return op.In.F == history.Watch || inspect.IsReadOnly(op) })(ops)
}
