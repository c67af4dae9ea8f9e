package linearizable

import (
	"context"

	"senkei/checker"
	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/internal/minimize"
	"senkei/checker/linearizable/internal/relax"
	"senkei/checker/linearizable/internal/search"
	"senkei/history"
)

// shortestBadPrefix finds the point at which ops stops being linearizable. It returns the history up to that
// point (the "bad" prefix), and the operation that completes there. If a budget runs out, the prefix is still
// not linearizable, but a shorter one may exist.
//
// ends lists the points to consider, as the indices of operations in order of completion. Pass
// minimize.Ends(ops), or a leading part of it that reaches far enough to include a violation.
//
// good and try are optional hints, given as indices into ends, or -1 for no hint. The history is known to
// be linearizable up to good, and try is the point to test first.
func (p portfolio) shortestBadPrefix(
	ctx context.Context, ops []history.Op, ends []int, good, try int,
) ([]history.Op, history.Op) {
	bad := minimize.FirstBad(good, len(ends)-1, try, func(at int) (engine.Answer, int) {
		cut := minimize.Prefix(ops, ops[ends[at]])
		a := p.refuteByWindows(ctx, cut, ends[:at+1])
		if a == engine.Undecided {
			a = p.decide(ctx, cut, 0).Answer
		}
		return a, minimize.Always
	})
	culprit := ops[ends[bad]]
	return minimize.Prefix(ops, culprit), culprit
}

// windowCompletionsMax limits how far back refuteByWindows looks for a violation. It searches only the end of
// a history, going back by at most this many completed operations.
const windowCompletionsMax = 1 << 8

// refuteByWindows looks for a violation near the end of ops, without searching the whole history. It searches
// only a window, which is the stretch that covers the last few completions, and then tries ever longer
// windows (see package relax).
//
// It returns Illegal or Undecided, because a legal window does not prove the history legal. ends must be
// minimize.Ends(ops).
func (p portfolio) refuteByWindows(ctx context.Context, ops []history.Op, ends []int) engine.Answer {
	memory := p.limits.MemoryBytes - search.TimelineBytes(2*len(ops))
	if !p.uses(checker.Windows) || memory < 0 || !p.Supports(ops) {
		return engine.Undecided
	}
	last := len(ends) - 1
	whole, culprit := ops, ops[ends[last]]
	ops = p.searchableOps(ops)
	for _, open := range p.cell.windowOpeners(ops) {
		for back := relax.First; back <= min(windowCompletionsMax, last); back *= relax.Growth {
			w := open(&culprit, whole[ends[last-back]].Complete, culprit.Complete)
			if w == nil {
				break
			}
			a := w.Turn(ctx, turnSteps, memory)
			if a == engine.Illegal {
				return engine.Illegal
			}
			if a != engine.Legal {
				break
			}
		}
	}
	return engine.Undecided
}
