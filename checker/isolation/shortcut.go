package isolation

import (
	"slices"
	"sort"

	"senkei/history/txn"
)

// This file shortens cycles and paths before their transactions are blamed for a violation.
//
// In the precedence graph, session order and real time link each transaction only to its immediate neighbours.
// If a read misses a write from a million transactions ago, the cycle may therefore pass through all the
// transactions in between, although about three are enough to show the violation. Removing the others by trial
// and error, as shrinkToCore does, would take far too long.

// shortcutCycle removes needless transactions from a cycle. For example, if the cycle passes through T1, T2 and
// T3 of one session, it can go straight from T1 to T3. `by` says which order such shortcuts may use: session
// order or real time.
//
// `cycle` lists each transaction once, and has an implied edge from its last element back to its first.
func (r *record) shortcutCycle(cycle []int32, by orderConstraint) []int32 {
	if by == anyOrder || len(cycle) <= smallCoreSize {
		return cycle
	}
	first := slices.Index(cycle, slices.Min(cycle))
	return r.shortcutPath(slices.Concat(cycle[first:], cycle[:first]), by)
}

// shortcutPath shortens a path of transactions, keeping both ends. For example, A, B, C, D becomes A, D if A
// precedes D directly. `by` says which order counts: session order or real time.
func (r *record) shortcutPath(path []int32, by orderConstraint) []int32 {
	// Session order and real-time order can both be described by two functions: a committed transaction x
	// precedes y if group(x) == group(y) and x < cutoff(y). This works because transactions are numbered in
	// order of completion.
	//
	// In session order, a transaction follows all lower-numbered transactions of its own session.
	group := func(i int32) int32 { return r.h.Txns[i].Session }
	cutoff := func(i int32) int32 { return i }
	if by == byTime {
		// In real time, sessions do not matter. A transaction follows all that had completed when it began. For
		// example, if its Began field is 7, it follows transactions 0 to 6.
		group = func(int32) int32 { return 0 }
		cutoff = func(i int32) int32 { return r.h.Txns[i].Began }
	}
	// List the positions on the path that are worth jumping to, so that the loop below can find the longest
	// jump by binary search. There is one list per session, or a single list for real time.
	//
	// Transaction x can jump to y if x < cutoff(y). Walk backward from the end of the path, and keep a
	// transaction only if its cutoff is higher than any in its list so far. Otherwise, whoever could jump to it
	// could also jump further. Each list thus ends up sorted by cutoff.
	targets := map[int32][]int{}
	for at, i := range slices.Backward(path) {
		all := targets[group(i)]
		if len(all) == 0 || cutoff(i) > cutoff(path[all[len(all)-1]]) {
			targets[group(i)] = append(all, at)
		}
	}
	var short []int32
	for at := 0; at < len(path); {
		i := path[at]
		short = append(short, i)
		at++
		if r.h.Txns[i].Outcome != txn.Committed {
			continue // it may have ended at any time, and its successor may be the only sign that it took effect
		}
		all := targets[group(i)]
		if n := sort.Search(len(all), func(n int) bool { return cutoff(path[all[n]]) > i }); n < len(all) {
			at = max(at, all[n])
		}
	}
	return short
}

// causalPath returns a short causal path from `writer` to `reader`, with both ends. `into` lists the direct
// causal predecessors of each transaction, and must contain such a path.
func (r *record) causalPath(into *adjacency, writer, reader int32) []int32 {
	next := nones(len(r.h.Txns)) // by transaction: its successor on a shortest path to the reader
	queue := []int32{reader}
	for n := 0; n < len(queue) && next[writer] == none; n++ {
		for _, before := range into.of(queue[n]) {
			if next[before] == none {
				next[before] = queue[n]
				queue = append(queue, before)
			}
		}
	}
	var path []int32
	for i := writer; i != none; i = next[i] {
		path = append(path, i)
	}
	return r.shortcutPath(path, bySession)
}
