package linearizable

import (
	"context"

	"senkei/checker"
	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/minimize"
	"senkei/checker/linearizable/relax"
	"senkei/checker/linearizable/search"
	"senkei/history"
)

// shortestBadPrefix returns the shortest non-linearizable ("bad") prefix of ops, and the operation whose
// completion ends it. If a budget runs out, the prefix is bad but may not be the shortest.
//
// The candidate prefixes are given by `ends`: candidate i stops at the completion of ops[ends[i]]. `ends`
// must be minimize.Ends(ops) or a leading part of it, and the last candidate must be bad.
//
// Two hints speed up the search. `good` is the index of a candidate that is known to be linearizable, and
// `try` is the index of the candidate to test first. To omit a hint, pass the sentinel minimize.Always.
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
// It returns Illegal or Undecided, because a legal window does not prove the history legal. `ends` must be
// minimize.Ends(ops).
func (p portfolio) refuteByWindows(ctx context.Context, ops []history.Op, ends []int) engine.Answer {
	memory := p.limits.MemoryBytes - search.TimelineBytes(2*len(ops))
	if !p.uses(checker.Windows) || memory < 0 || !p.Knows(ops) {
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
