package growonly

import (
	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// PruneSet implements the Prune hint (see model.Hints). It simplifies the indeterminate adds, that is, the adds
// whose outcome is unknown.
//
// If no read returned the element, PruneSet drops the add. Such an add took effect after all reads or never, so
// it constrains nothing.
//
// If a read returned the element and no other operation added it, the add must have taken effect before that
// read ended. PruneSet then sets the add's Complete field to the earliest end of such a read.
func PruneSet(ops []history.Op) []history.Op {
	seen := firstReadTimes(ops)
	adders := map[history.Value]int{}
	for _, op := range ops {
		if op.In.F == history.Add {
			adders[op.In.Value]++
		}
	}
	var kept []history.Op
	for _, op := range ops {
		if op.In.F == history.Add && op.Outcome == history.Unknown {
			end, returned := seen[op.In.Value]
			if !returned {
				continue
			}
			// If this is the only add of the element, it must have taken effect by the time that a read first
			// returned the element, so use that time as its completion. The exception is a read that ended
			// before the add even began. That is a violation, which the search will find by itself.
			if adders[op.In.Value] == 1 && end > op.Invoke {
				op.Complete = end
			}
		}
		kept = append(kept, op)
	}
	return kept
}

// firstReadTimes maps each element to the earliest completion of a read that returned it.
func firstReadTimes(ops []history.Op) map[history.Value]int {
	seen := map[history.Value]int{}
	for _, op := range ops {
		if op.In.F != history.Read || !inspect.IsAcked(op) {
			continue
		}
		for v := range op.Out.Value.Elements() {
			if end, ok := seen[v]; !ok || op.Complete < end {
				seen[v] = op.Complete
			}
		}
	}
	return seen
}

// MarkRemovable marks the operations that no other result depends on, so that a legal history stays legal
// without them. These are the reads, and the insertions of elements that no read returned.
//
// Such an insertion cannot have affected any read. Elements are never removed, so a read that came after the
// insertion would have returned its element.
func MarkRemovable(ops []history.Op) []bool {
	seen := firstReadTimes(ops)
	return inspect.MarkIf(func(op *history.Op) bool {
		_, returned := seen[op.In.Value]
		return op.In.F == history.Read || !returned
	})(ops)
}
