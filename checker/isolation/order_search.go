package isolation

import (
	"context"
	"math"
	"slices"
)

// orderSearch looks for an order of each key's writes that keeps the precedence graph acyclic. It uses
// conflict-driven clause learning, as a SAT solver does. Writes that must directly follow each other are
// treated as a unit, a run, so each choice is about which of two runs comes first.
//
// The search starts from a topological order of the graph, and repeats these steps:
//
//  1. Find two runs of one key that overlap in the topological order, so that neither is finished and read
//     before the other begins. If there are none, the order is a solution. A history that is nearly in order
//     therefore costs little.
//  2. Guess which of the two runs comes first. Add the edges that follow from the guess, and update the
//     topological order to respect them.
//  3. If the new edges close a cycle, learn a clause that rules out the choices that caused the cycle. Then
//     undo guesses, back to the earliest point at which that clause forces a different choice. The topological
//     order is not reset, so the work on unrelated keys is not repeated.
//
// If a cycle remains when there is no guess left to undo, the isolation level is violated. The transactions on
// the cycles that led there are the starting point for explaining the violation.
//
// For example, take a check of serializability in which T1 writes x = 1, T2 writes x = 2, and T3 reads x = 1.
// In the order T1, T2, T3, the writes overlap, because T2 overwrites x before T3 has read it. Say that the
// search guesses that T1 wrote first. Then T3 must read before T2 writes, so the search adds the edges from T1
// to T2 and from T3 to T2, and the order becomes T1, T3, T2.
type orderSearch struct {
	*polygraph
	ctx context.Context

	variables []variable
	// Each SAT variable decides the order of two runs of writes. firstVariable and variableOf find the variable
	// for a given pair of runs, identified by their first versions a and b, with a < b.
	//
	// Most runs need only one variable, and a slice is much faster than a map. So the first variable that is
	// created for a goes in firstVariable[a], and only further ones go in variableOf[{a, b}].
	firstVariable []int32
	variableOf    map[[2]keyVersion]int32
	watches       map[literal][]*clause // the learned clauses to visit when a literal becomes false
	// forced[v] records why the `prune` method deduced the value of variable v. Variables are numbered in order
	// of creation, and `prune` creates its variables before the search creates any. So this slice covers
	// exactly the variables whose values `prune` deduced.
	forced []forcedOrder

	trail      []literal  // the literals that hold, in the order of their assignment
	propagated int        // how many literals of trail have their edges in the polygraph
	decisions  []decision // decisions[i] begins decision level i+1

	queue  []int32 // keys whose writes may overlap in the topological order
	queued []bool  // by key

	hint      []int32 // the order that a restart returns to; see topologicalSortNear
	conflicts int     // how many clauses were learned
	restartAt int     // the number of conflicts that triggers the next restart

	conflict *clause // once the search has failed: a clause that is false without any decision
}

// A literal is a SAT variable or its negation. Here, each variable decides which of two runs of writes to a key
// comes first. For variable v, the literal 2v says that runs[0] comes first, and the literal 2v+1 says that
// runs[1] does.
type literal int32

func (l literal) variable() int32 { return int32(l >> 1) }
func (l literal) not() literal    { return l ^ 1 }

// A variable is one yes-or-no choice of the search: which of two runs of consecutive writes to a key comes
// first.
type variable struct {
	runs   [2]writeRun
	value  literal // the literal that holds, or none
	level  int32   // the number of decisions in force when it was assigned
	reason *clause // the clause that forced the value; nil if it was guessed or set by pruning
	marked bool    // scratch space for the learn method
}

// decision records the lengths of orderSearch.trail and polygraph.added just before a guess. To retract the
// guess, the backtrack method truncates both slices to these lengths.
type decision struct{ trail, edges int }

func newOrderSearch(ctx context.Context, p *polygraph) *orderSearch {
	return &orderSearch{
		polygraph: p, ctx: ctx, variableOf: map[[2]keyVersion]int32{}, watches: map[literal][]*clause{},
		queued: make([]bool, len(p.runs)), restartAt: math.MaxInt,
	}
}

// Like a SAT solver, the search restarts from time to time, by undoing all its guesses. After a restart, it
// must run into at least conflictsPerRestartMin dead ends (conflicts) before it restarts again.
const conflictsPerRestartMin = 50

// enableRestarts makes the run method restart the search at growing intervals. Restarts help a hard search to
// finish. They are off by default, because in a long history with many unrelated conflicts they only repeat
// work.
func (s *orderSearch) enableRestarts() {
	const nodesPerConflict = 500
	s.restartAt = conflictsPerRestartMin + s.nodes/nodesPerConflict
}

// enqueue schedules key k for a check of whether the current topological order keeps its writes apart.
func (s *orderSearch) enqueue(k int32) {
	if !s.queued[k] && len(s.runs[k]) > 1 {
		s.queued[k] = true
		s.queue = append(s.queue, k)
	}
}

func (s *orderSearch) enqueueAll() {
	for k := range s.runs {
		s.enqueue(int32(k))
	}
}

// run performs the search. It returns an order of the graph's nodes, which include the starts and commits of
// the transactions, that explains every read. If no such order exists, `possible` is false. If the time or the
// budget runs out first, `order` is nil and `possible` is true.
func (s *orderSearch) run() (order []int32, possible bool) {
	s.enqueueAll()
	for len(s.queue) > 0 {
		if s.conflicts > s.restartAt {
			s.restartAt += s.conflicts/2 + conflictsPerRestartMin
			s.restart()
		}
		k := s.queue[len(s.queue)-1]
		s.queue = s.queue[:len(s.queue)-1]
		s.queued[k] = false
		runs := s.runs[k]
		s.sortRuns(runs)
		for n := 1; n < len(runs); n++ {
			s.budget--
			a, b := runs[n-1], runs[n]
			forward := s.displacement(a, b)
			polls := n == 1 || forward > 0 // ctx.Err is too slow to call for every ordered pair
			if s.budget < 0 || polls && s.ctx.Err() != nil {
				return nil, true
			}
			if forward == 0 {
				continue
			}
			s.enqueue(k)
			backward := s.displacement(b, a)
			if backward < forward {
				a, b = b, a
			}
			// `forward` and `backward` measure how far the topological order is from having one run of writes
			// entirely before the other. If `backward` is 0, an earlier guess in this loop has already
			// separated the two runs. Otherwise we must guess, and a and b are now arranged in the way that
			// disturbs the order least.
			if backward > 0 && !s.decide(s.literalOf(a, b)) {
				return nil, false
			}
			// A guess rearranges the topological order, so these two runs of writes may have changed places.
			// Sort them again, so that the next iteration continues with whichever is now later. As in bubble
			// sort, a run can thus move a long way in a single pass.
			s.sortRuns(runs[n-1 : n+1])
		}
	}
	return s.order, true
}

// restart undoes all guesses, and computes a fresh topological order that is close to s.hint. It keeps the
// learned clauses.
//
// Each guess rearranges the topological order, and undoing the guess does not move anything back. Without
// restarts, the order would grow more and more scrambled, and would put writes out of place faster than the
// search can fix them.
func (s *orderSearch) restart() {
	if len(s.decisions) > 0 {
		s.backtrack(0)
	}
	into := s.predecessors()
	if order, _ := into.topologicalSortNear(s.ctx, s.hint); order != nil {
		s.setOrder(order)
	}
	s.budget -= s.nodes
	s.enqueueAll()
}

// literalOf returns the literal "a precedes b", and creates its variable if necessary.
func (s *orderSearch) literalOf(a, b writeRun) literal {
	if a.first > b.first {
		return s.literalOf(b, a).not()
	}
	if s.firstVariable == nil {
		s.firstVariable = nones(len(s.r.writer))
	}
	v := s.firstVariable[a.first]
	if v == none {
		v = s.newVariable(a, b)
		s.firstVariable[a.first] = v
	}
	if s.variables[v].runs[1] == b {
		return literal(2 * v)
	}
	v, ok := s.variableOf[[2]keyVersion{a.first, b.first}]
	if !ok {
		v = s.newVariable(a, b)
		s.variableOf[[2]keyVersion{a.first, b.first}] = v
	}
	return literal(2 * v)
}

func (s *orderSearch) newVariable(a, b writeRun) int32 {
	s.variables = append(s.variables, variable{runs: [2]writeRun{a, b}, value: none})
	return int32(len(s.variables) - 1)
}

func (s *orderSearch) holds(l literal) bool { return s.variables[l.variable()].value == l }

func (s *orderSearch) assign(l literal, reason *clause) {
	v := &s.variables[l.variable()]
	v.value, v.level, v.reason = l, int32(len(s.decisions)), reason
	s.trail = append(s.trail, l)
}

// decide guesses that the literal l is true, and backtracks as needed to resolve any conflicts that result.
// It returns false if a conflict remains after all guesses have been retracted. That proves that no valid
// order exists.
func (s *orderSearch) decide(l literal) bool {
	s.prepare()
	before := len(s.trail)
	s.decisions = append(s.decisions, decision{before, len(s.added)})
	s.assign(l, nil)
	conflict := s.propagate()
	if conflict != nil && s.propagated == before {
		// The edges of l itself close a cycle, so the opposite of l must be true. This case is common, and is
		// not worth learning a clause for.
		s.backtrack(len(s.decisions) - 1)
		s.assign(l.not(), conflict)
		conflict = s.propagate()
	}
	for conflict != nil {
		if len(s.decisions) == 0 {
			s.conflict = conflict
			return false
		}
		learned, level := s.learn(conflict)
		s.conflicts++
		s.backtrack(level)
		s.assign(learned.literals[0], learned)
		conflict = s.propagate()
	}
	return true
}

// propagate works out the consequences of the literals that were assigned since its last call. Each literal
// orders two runs of writes, so propagate adds the edges for that order to the graph. A literal may also leave
// a learned clause with only one way to be true. propagate then assigns that remaining literal, and processes
// it in turn.
//
// If it runs into a contradiction, it returns a clause whose literals are all false. Otherwise it returns nil.
func (s *orderSearch) propagate() (conflict *clause) {
	for s.propagated < len(s.trail) {
		l := s.trail[s.propagated]
		if cycle := s.addEdges(l); cycle != nil {
			return cycleClause(cycle)
		}
		s.propagated++
		if conflict := s.visitWatches(l.not()); conflict != nil {
			return conflict
		}
	}
	return nil
}

// addEdges adds the edges that the literal l implies. If an edge would close a cycle, addEdges stops there and returns
// the cycle.
func (s *orderSearch) addEdges(l literal) *path {
	runs := s.variables[l.variable()].runs
	for from, to := range s.edges(runs[l&1], runs[l.not()&1]) {
		moved, cycle := s.insert(from, to, l)
		if cycle != nil {
			return cycle
		}
		for _, node := range moved {
			if i := s.txn(node); i != none {
				for _, op := range s.r.h.OpsOf(i) {
					s.enqueue(op.Key())
				}
			}
		}
	}
	return nil
}

// backtrack returns to the given decision level. It retracts the later decisions, with the literals and edges
// that followed from them.
func (s *orderSearch) backtrack(level int) {
	first := s.decisions[level]
	for _, l := range slices.Backward(s.trail[first.trail:]) {
		v := &s.variables[l.variable()]
		v.value, v.reason = none, nil
	}
	s.truncate(first.edges)
	s.trail, s.propagated, s.decisions = s.trail[:first.trail], first.trail, s.decisions[:level]
}
