package linearizable

import (
	"context"
	"slices"

	"senkei/checker"
	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/internal/minimize"
	"senkei/checker/linearizable/internal/search"
	"senkei/checker/model"
	"senkei/history"
)

// This file checks each part of a composite object separately, such as each key of a store. A violation in
// one part is a violation of the whole object, and is much faster to find. But the whole can be illegal
// although every part is legal, so these checks never answer Legal.

// partChecker returns a checker for a single part of a composite object.
func partChecker(p model.Part, lim checker.Limits) linearizable {
	l := newProperty(p.Cell)
	l.limits, l.limits.Orders = lim, false
	return l
}

// splitByPart splits the history of a composite object into one history per part, such as one per key of a
// store. It returns nil if the model is not composite or memory is short.
func (p portfolio) splitByPart(ops []history.Op) []model.Part {
	d, ok := p.model.(composite)
	if !ok || search.TimelineBytes(len(ops)) > p.limits.MemoryBytes {
		return nil
	}
	return d.Divide(ops)
}

// isIllegalPart reports whether a short search proves that the operations on one part of an object, such as
// one key, are not linearizable.
func isIllegalPart(p model.Part, ctx context.Context, lim checker.Limits) bool {
	return partChecker(p, lim).decide(ctx, p.Ops, len(p.Ops)+partBacktrackSteps).Answer == engine.Illegal
}

// partBacktrackSteps limits the quick search that checks one key of a store, or another part of an object, on
// its own. The search gets one model step per operation, plus this many for backtracking. That is enough for a
// violation that involves only a few operations.
const partBacktrackSteps = 1 << 14

// decideByParts checks each part of a composite object, such as each key of a store, on its own. It answers
// Illegal if it finds a part whose history is not linearizable, and Undecided otherwise.
func (p portfolio) decideByParts(ctx context.Context, ops []history.Op) directResult {
	parts := p.splitByPart(ops)
	first := slices.IndexFunc(parts, func(part model.Part) bool { return isIllegalPart(part, ctx, p.limits) })
	if first < 0 {
		return directResult{}
	}
	return directResult{
		Answer: engine.Illegal,
		locate: func() finding { return p.locateByParts(ctx, ops, parts[first:]) },
	}
}

// locateByParts finds the operation whose completion first makes ops non-linearizable. It is for objects with
// several parts, such as a store with many keys, and parts holds the separate history of each part.
//
// The caller must already have found a violation in parts[0], which locateByParts takes on trust.
func (p portfolio) locateByParts(ctx context.Context, ops []history.Op, parts []model.Part) (f finding) {
	ends := minimize.Ends(ops)
	// Check each part, such as each key of a store, on its own. illegalAt starts at the end of the history,
	// and moves back to the earliest position at which one part is illegal. The whole history is illegal from
	// there on.
	illegalAt := ops[ends[len(ends)-1]].Complete
	for i, part := range parts {
		if i > 0 && !isIllegalPart(part, ctx, p.limits) {
			continue
		}
		if f := partChecker(part, p.limits).find(ctx, part.Ops); f.Answer == engine.Illegal {
			illegalAt = min(illegalAt, f.culprit.Complete)
		}
	}
	// illegalAt is where a single key first shows a violation, but a violation that spans several keys may come
	// earlier. A transaction can be non-atomic across x and y, for example, while x and y each look fine alone.
	// So test shorter prefixes of the whole history too.
	bad := minimize.EndAt(ops, ends, illegalAt)
	f.bad, f.culprit = p.shortestBadPrefix(ctx, ops, ends[:bad+1], minimize.Always, bad-1)
	return p.attributeToPart(ctx, ops, f)
}

// attributeToPart looks for a single part of the object, such as one key, that shows the violation by itself.
// It returns f, with f.part set if there is such a part.
func (p portfolio) attributeToPart(ctx context.Context, ops []history.Op, f finding) finding {
	for _, part := range p.splitByPart(ops) {
		at := slices.IndexFunc(part.Ops, func(op history.Op) bool { return op.ID == f.culprit.ID })
		if at < 0 {
			continue
		}
		bad, partProperty := minimize.Prefix(part.Ops, part.Ops[at]), partChecker(part, p.limits)
		partFinding, applies := partProperty.findDirectly(ctx, bad)
		if !applies {
			partFinding = finding{
				outcome: partProperty.search(ctx, bad, minimize.CoreSteps),
				bad:     bad,
				culprit: part.Ops[at],
			}
		}
		if partFinding.Answer == engine.Illegal {
			f.part = &culpritPart{Part: part, finding: partFinding}
			return f
		}
	}
	return f
}

// culpritPart is a part of a composite object, for example one key of a store, whose history is not
// linearizable even on its own. The embedded finding locates the violation in that history.
type culpritPart struct {
	model.Part
	finding
}

// explain describes the violation using only the operations on this part, such as one key of a store. Those
// operations may be fragments of larger ones, so the caller passes the operation to blame, culprit, in its
// complete form.
func (p culpritPart) explain(
	ctx context.Context, key string, h history.History, culprit history.Op, lim checker.Limits,
) *checker.Core {
	p.parts = []string{p.Name}
	e := partChecker(p.Part, lim).explain(ctx, key, history.History{Ops: p.Ops, Faults: h.Faults}, p.finding)
	e.Culprit = culprit
	return e
}
