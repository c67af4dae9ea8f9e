package isolation

import (
	"context"
	"math"
	"slices"

	"senkei/checker"
	"senkei/history/txn"
)

// This file decides whether a level allows a history. It reuses verdicts where it can: if a level holds, all
// weaker levels hold, and if a level is violated, all stronger levels are violated.
//
// A Valid verdict requires an order of the transactions that explains every read. An Invalid verdict requires
// a Flaw, or a proof that no such order exists. Anything else, such as a search that gave up, must be
// Unknown.

// Verdict says whether a level allows a history.
type Verdict struct {
	Level  Level
	Status checker.Status
	Reason string // why it is unknown
	// For an Invalid verdict, the level at which the violation was found. It may be weaker than the level
	// that this verdict is about, because a violation of a weak level also violates all stronger levels.
	Broken Level
	// Suspects holds the transactions involved in a violation. It may hold more than are needed to show the
	// violation. Analysis.Explain shrinks them to a small set.
	Suspects []int32
	Flaw     *Flaw // set instead of Suspects if a single flaw shows the violation

	order      []int32 // see Order
	orderLevel Level   // the level for which order was found: Level, or a stronger level

	sources          *sourceProof // set if the violation depends on which write of a repeated value was read
	fromSourceSearch bool         // the verdict comes from trying each write that such a read may have seen

	isAmbiguous  bool // it is Unknown because a read has several possible writers
	isOverBudget bool // it is Unknown because a bounded search used up its budget
}

// Order returns the evidence for a valid verdict: an order of the transactions that took effect. For the snapshot
// isolation levels, the order has two entries for transaction i: 2i for its snapshot and 2i+1 for its commit.
func (v Verdict) Order() []int32 {
	from, to := shapes[v.orderLevel].snapshots, shapes[v.Level].snapshots
	if from == to {
		return v.order
	}
	var order []int32
	for _, n := range v.order {
		if to {
			order = append(order, 2*n, 2*n+1)
		} else if n%2 == 1 {
			order = append(order, n/2)
		}
	}
	return order
}

// Analysis is an indexed history. It caches verdicts, so that checks of several levels share work.
type Analysis struct {
	r           *record
	verdicts    []Verdict // of the levels judged so far
	cycleCache  []Cycle   // cached by findCycles
	cycleCounts map[Anomaly]int
	onVerdict   func(Answer) // see Options.OnVerdict
}

// Examine indexes h for checking.
func Examine(h *txn.History) *Analysis { return &Analysis{r: newRecord(h)} }

// CheckLevels checks h against each of the levels and returns the verdicts in the same order.
func CheckLevels(ctx context.Context, h *txn.History, levels ...Level) []Verdict {
	return Examine(h).CheckLevels(ctx, levels...)
}

// searchMode says whether the search for an order of the writes may give up early, or must go on until its
// context ends.
type searchMode bool

const (
	boundedSearch    searchMode = false // the search's budget is linear in the history's size; pruning is extra
	exhaustiveSearch searchMode = true  // the search runs until the context ends
)

// CheckLevels checks the history against each of the levels and returns the verdicts in the same order.
func (an *Analysis) CheckLevels(ctx context.Context, levels ...Level) []Verdict {
	an.checkLevels(ctx, levels, boundedSearch)
	return an.checkLevels(ctx, levels, exhaustiveSearch)
}

// checkLevels checks the given levels, and returns their verdicts in the same order. It checks the strongest level
// first, because most histories satisfy that level, and all weaker levels then hold too. It checks the weakest level
// second, because a violation of that level is a violation of all the others.
func (an *Analysis) checkLevels(ctx context.Context, levels []Level, p searchMode) []Verdict {
	inOrder := slices.DeleteFunc(allLevels(), func(l Level) bool { return !slices.Contains(levels, l) })
	slices.Reverse(inOrder)
	if n := len(inOrder); n > 2 {
		inOrder = slices.Concat(inOrder[:1], inOrder[n-1:], inOrder[1:n-1])
	}
	of := map[Level]Verdict{}
	for _, l := range inOrder {
		of[l] = an.checkLevel(ctx, l, p)
	}
	all := make([]Verdict, 0, len(levels))
	for _, l := range levels {
		v := of[l]
		if implied, ok := an.impliedVerdict(l); ok && v.Status == checker.Unknown {
			v = implied
		}
		all = append(all, v)
	}
	return all
}

// checkExhaustively checks one level. Its search does not give up until ctx ends.
func (an *Analysis) checkExhaustively(ctx context.Context, l Level) Verdict {
	return an.checkLevel(ctx, l, exhaustiveSearch)
}

// checkLevel checks one level, unless its verdict is cached or follows from the verdict on another level.
func (an *Analysis) checkLevel(ctx context.Context, l Level, p searchMode) Verdict {
	if l == ReadCommitted && an.r.h.Lists {
		v := an.checkLevel(ctx, PL2, p)
		v.Level = l
		return v
	}
	if v, ok := an.impliedVerdict(l); ok && an.r.forbiddenFlaw(l) == nil {
		return v
	}
	v := an.checkIgnoringAmbiguousReads(ctx, l, p)
	if v.isAmbiguous && !an.r.h.Lists && !an.r.h.Partial {
		if found := newSourceSearch(ctx, an.r.h, l).run(); found.Status != checker.Unknown {
			v, v.fromSourceSearch = found, true
		}
	}
	wasCutShort := v.isOverBudget || (v.Status == checker.Unknown && ctx.Err() != nil)
	if v.Flaw == nil && !wasCutShort {
		an.verdicts = append(an.verdicts, v)
	}
	return v
}

// impliedVerdict returns the verdict on l if it follows from the verdicts that have been reached so far.
func (an *Analysis) impliedVerdict(l Level) (Verdict, bool) {
	for _, v := range an.verdicts {
		// If a level holds, so do the weaker ones, and the same order of transactions proves it.
		//
		// We make an exception for read uncommitted, whose proof lists only the transactions that are known to
		// have committed. The proof of a stronger level may list more. If T1 timed out and T2 read T1's write,
		// a stronger level concludes that T1 committed. Read uncommitted allows dirty reads, so it cannot
		// conclude that.
		holds := v.Status == checker.Valid && v.Level.Implies(l) && l != ReadUncommitted
		violated := v.Status == checker.Invalid && l.Implies(v.Level)
		if holds || violated {
			v.Level = l
			return v, true
		}
	}
	if at := slices.IndexFunc(an.verdicts, func(v Verdict) bool { return v.Level == l }); at >= 0 {
		return an.verdicts[at], true
	}
	return Verdict{}, false
}

// checkIgnoringAmbiguousReads checks whether the history satisfies the isolation level l. It ignores a read if
// we cannot tell which write the read saw, as when the same value was written twice. It can still find a
// violation among the other reads, but if it finds none in such a history, the verdict may be Unknown.
func (an *Analysis) checkIgnoringAmbiguousReads(ctx context.Context, l Level, p searchMode) Verdict {
	if flaw := an.r.forbiddenFlaw(l); flaw != nil {
		return Verdict{Level: l, Status: checker.Invalid, Broken: l, Flaw: flaw}
	}
	if ctx.Err() != nil {
		return Verdict{Level: l, Reason: stopReason(ctx)}
	}
	if len(an.r.h.Txns) >= longHistoryTxns {
		if suspects := an.reuseViolation(ctx, l); suspects != nil {
			return Verdict{Level: l, Status: checker.Invalid, Broken: l, Suspects: suspects}
		}
	}
	return an.r.searchLevel(ctx, l, p)
}

// longHistoryTxns is the number of transactions from which it pays to avoid building the dependency graph. The
// checker tests several isolation levels in turn. For a history this long, it first takes the few transactions
// that it blamed for violating an earlier level, and tests whether they also violate the current one.
const longHistoryTxns = 10_000

// reuseViolation tries to reuse a violation that was found for another level. It takes the few transactions
// that were blamed for that violation, and the transactions that they read from. It returns this set if the
// set violates l too, and nil otherwise.
//
// One anomaly often violates several levels, and checking a few transactions is much cheaper than building
// the graph of a long history.
func (an *Analysis) reuseViolation(ctx context.Context, l Level) []int32 {
	if an.r.ambiguity != "" {
		return nil
	}
	for _, v := range an.verdicts {
		if len(v.Suspects) == 0 || len(v.Suspects) > smallCoreSize {
			continue
		}
		txns := withSources(an.r.h, v.Suspects...)
		if len(txns) < longHistoryTxns && an.r.isViolatedBy(ctx, l, txns, boundedSearch) {
			return txns
		}
	}
	return nil
}

// searchLevel looks for an order of the transactions that satisfies l.
func (r *record) searchLevel(ctx context.Context, l Level, p searchMode) Verdict {
	if l == ReadUncommitted {
		return r.checkReadUncommitted(ctx)
	}
	v := Verdict{Level: l, Status: checker.Invalid, Broken: l, orderLevel: l}
	if r.h.Lists && l.isRegistersOnly() {
		v.Status, v.Reason = checker.Unknown, "this level is defined for registers only"
		return v
	}
	var possible bool
	s, ok := shapes[l]
	untimed := s.order == byTime && !r.h.Timed
	if untimed { // check session order instead; a violation of it is a violation of real-time order too
		s.order = bySession
	}
	if ok {
		v.order, v.Suspects, possible = r.findOrder(ctx, s, p)
	} else {
		v.order, v.Suspects, possible = r.findWeakOrder(ctx, l)
	}
	switch {
	case !possible:
		return v
	case v.order == nil && ctx.Err() == nil:
		v.Status, v.Reason, v.isOverBudget = checker.Unknown, "a quick search did not decide it", true
	case v.order == nil:
		v.Status, v.Reason = checker.Unknown, stopReason(ctx)
	case untimed:
		v.Status, v.Reason = checker.Unknown, "the history does not say when its transactions began"
	case r.ambiguity != "":
		v.Status, v.Reason, v.isAmbiguous = checker.Unknown, r.ambiguity, true
	default:
		v.Status = checker.Valid
	}
	return v
}

// findOrder looks for an order of the transactions' starts and commits that explains every read. It has three
// outcomes:
//
//   - It succeeded: order is not nil.
//   - No such order exists: possible is false, and suspects holds the transactions involved.
//   - It gave up: order is nil and possible is true.
func (r *record) findOrder(ctx context.Context, s graphShape, p searchMode) (order, suspects []int32, possible bool) {
	const effortPerNode, effortMin = 100, 50_000
	const simplifyNodesMax = 50_000 // in a larger graph, shrinking the suspects is cheaper than pruning
	g := newGraph(r, s)
	// Make up to two attempts. The first searches straight away, starting from the sequence in which the
	// transactions completed. That guess is nearly right for most histories.
	//
	// The second attempt prunes before it searches: if putting write A before write B would create a cycle, it
	// fixes B before A. This attempt runs if the first one gave up, or blamed too many transactions for a short
	// explanation.
	for _, prunes := range []bool{false, true} {
		start, cycle := g.into.topologicalSort(ctx)
		if cycle != nil {
			return nil, r.shortcutCycle(g.transactions(cycle), s.order), false
		}
		if start == nil {
			return nil, suspects, suspects == nil
		}
		search := newOrderSearch(ctx, newPolygraph(g, start))
		if prunes {
			if conflict := search.prune(); conflict != nil {
				return nil, conflict, false
			}
			search.enableRestarts()
		}
		if suspects != nil { // pruning found no simpler refutation
			break
		}
		search.budget = effortMin + effortPerNode*g.nodes
		if prunes && p == exhaustiveSearch {
			search.budget = math.MaxInt
		}
		order, possible = search.run()
		if order != nil {
			unused := func(node int32) bool { return g.txn(node) == none || !r.tookEffect[g.txn(node)] }
			return slices.DeleteFunc(order, unused), nil, true
		}
		if !possible {
			suspects = search.suspects(search.conflict)
			if len(suspects) <= smallCoreSize || g.nodes > simplifyNodesMax {
				break
			}
		}
	}
	return nil, suspects, possible
}

// transactions returns the transactions of the given nodes. It skips the auxiliary nodes that belong to no transaction,
// and drops adjacent duplicates.
func (g *graph) transactions(nodes []int32) []int32 {
	var all []int32
	for _, n := range nodes {
		if i := g.txn(n); i != none && (len(all) == 0 || all[len(all)-1] != i) {
			all = append(all, i)
		}
	}
	return all
}
