package isolation

import (
	"cmp"
	"slices"
)

// This file reduces the number of guesses that the search for a write order has to make. It deduces some orders
// in advance, which is called pruning: given two writes A and B to the same key, if putting A first would
// create a cycle, then B must come first.
//
// Pruning only speeds up the search and simplifies explanations. It may skip pairs of writes and leave out
// edges, because the search checks every key afterwards. But it must never settle on an order when the opposite
// order is still possible.

// These constants limit the work spent on deducing write orders before the search. In a large history, their
// effect is that only writes close together in the graph's topological order are compared.
const (
	closureBytesMax = 32 << 20  // the memory for the graph's transitive closure
	pairsPerRound   = 4_000_000 // roughly how many pairs of writes one round compares
	pairsPerRun     = 8         // each run of writes is compared with at least this many later runs
	roundsMax       = 64
)

// forcedOrder records why a write A must precede a write B. The graph already has a path from the node `from`
// to the node `to`. Putting B first would add an edge from `to` back to `from`, and so create a cycle.
type forcedOrder struct {
	from, to int32 // the ends of the path
	edges    int   // the path uses only the added edges below this index
}

// prune settles the write orders that can be deduced without guessing, as the checkers Cobra and PolySI do. If
// putting write A before write B would create a cycle, then B is forced to come first.
//
// A forced order adds edges, which may force further orders. prune therefore works in rounds, until nothing
// changes or roundsMax is reached. Each round draws only on the edges from earlier rounds, which keeps the path
// that justifies each order short (see forcedOrder).
//
// If the forced orders contradict each other, prune returns the transactions involved. Otherwise it returns
// nil.
func (s *orderSearch) prune() (suspects []int32) {
	s.prepare()
	runs := 1
	for _, ofKey := range s.runs {
		runs += len(ofKey)
	}
	window := max(pairsPerRun, pairsPerRound/runs)
	reach := newClosure(s.graph)
	s.hint = s.likelyOrder(s.ctx)
	var contradicted []int32 // nodes that the last round has put on a cycle
	for round := 0; ; round++ {
		into := s.predecessors()
		order, cycle := into.topologicalSortNear(s.ctx, s.hint)
		if cycle != nil {
			return s.fewestSuspects(append(contradicted, cycle...))
		}
		if order == nil {
			return nil
		}
		s.setOrder(order)
		if round == roundsMax {
			return nil
		}
		reach.compute(&into, order)
		edges := len(s.added)
		for _, ofKey := range s.runs {
			if s.ctx.Err() != nil {
				break
			}
			contradicted = append(contradicted, s.pruneKey(ofKey, window, reach, edges)...)
		}
		if len(s.added) == edges {
			return nil
		}
	}
}

// pruneKey deduces what it can about the order of one key's writes, which are given as runs of consecutive
// writes. It compares each run with up to `window` of the runs that follow it. `reach` must be the transitive
// closure of the graph, including the added edges s.added[:edges].
//
// If neither of two runs can come first, the isolation level is violated. pruneKey then adds the edges for one
// of the two orders anyway, so that the graph has a cycle that shows the violation. It returns one node from
// each such cycle.
func (s *orderSearch) pruneKey(runs []writeRun, window int, reach *closure, edges int) (contradicted []int32) {
	// obstacle reports whether the writes in `a` cannot precede those in `b`, because one of the edges for that
	// order would close a cycle. If so, it also returns the graph path that forms the rest of the cycle.
	obstacle := func(a, b writeRun) (forcedOrder, bool) {
		for from, to := range s.edges(a, b) {
			if reach.reaches(to, from) {
				return forcedOrder{to, from, edges}, true
			}
		}
		return forcedOrder{}, false
	}
	s.sortRuns(runs)
	var successors []int32 // the first commit of each run that is known to follow the run `a`
	for n, a := range runs {
		successors = successors[:0]
		for _, b := range runs[n+1 : min(n+1+window, len(runs))] {
			precedesB := func(commit int32) bool { return reach.reaches(commit, s.firstStart(b)) }
			if slices.ContainsFunc(successors, precedesB) { // a precedes b by transitivity
				continue
			}
			whyAFirst, isAFirst := obstacle(b, a)
			whyBFirst, isBFirst := obstacle(a, b)
			switch {
			case isAFirst:
				s.force(a, b, whyAFirst, reach)
				if len(successors) < pairsPerRun {
					successors = append(successors, s.firstCommit(b))
				}
			case isBFirst:
				s.force(b, a, whyBFirst, reach)
			}
			if isAFirst && isBFirst {
				contradicted = append(contradicted, whyBFirst.from)
			}
		}
	}
	return contradicted
}

// force records that the run of writes `a` must precede the run `b`, and adds the edges that put them in that
// order.
func (s *orderSearch) force(a, b writeRun, why forcedOrder, reach *closure) {
	l, before := literal(2*len(s.variables)), len(s.added)
	for from, to := range s.edges(a, b) {
		// Skip an edge that the graph already implies. In a large graph, `reach` cannot tell this for nodes
		// that are far apart, and we skip those edges too. That is safe, because the main search later checks
		// the order of every key's writes anyway.
		if !reach.reaches(from, to) && !reach.isTooFar(from, to) {
			s.link(from, to, l)
		}
	}
	if len(s.added) > before {
		s.variables = append(s.variables, variable{runs: [2]writeRun{a, b}, value: l})
		s.forced = append(s.forced, why)
	}
}

// reasonOf returns the clause that forced the value of variable v. Call it only for a variable whose value was
// deduced without any guess.
func (s *orderSearch) reasonOf(v int32) *clause {
	// The `prune` method deduces many values, and an explanation needs the reasons for only a few. So `prune`
	// does not build their clauses, and we do it here on first use.
	if s.variables[v].reason == nil {
		why := s.forced[v]
		cycle := s.shortestPath(why.from, why.to, why.edges)
		cycle.causes = append(cycle.causes, s.variables[v].value.not())
		s.variables[v].reason = cycleClause(cycle)
	}
	return s.variables[v].reason
}

// fewestSuspects returns a small set of transactions to blame when the deduced write orders form a cycle. Each
// given node must lie on a cycle.
//
// For each node, it takes the shortest cycle through that node, and collects the transactions that are needed
// to show this cycle. It returns the smallest such set. It stops early once a set has at most smallCoreSize
// transactions, or when the budget runs out.
func (s *orderSearch) fewestSuspects(nodes []int32) []int32 {
	const traversals = 200 // the budget, in traversals of the whole graph
	s.budget = traversals * s.nodes
	var all [][]int32
	for _, n := range nodes {
		suspects := s.suspects(cycleClause(s.shortestPath(n, n, len(s.added))))
		all = append(all, suspects)
		if len(suspects) <= smallCoreSize || s.budget < 0 || s.ctx.Err() != nil {
			break
		}
	}
	return slices.MinFunc(all, func(a, b []int32) int { return cmp.Compare(len(a), len(b)) })
}
