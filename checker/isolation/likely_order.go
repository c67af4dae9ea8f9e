package isolation

import (
	"context"
	"slices"
)

// likelyOrder guesses the order in which the transactions committed, to give the search a good starting point.
// A wrong guess costs only time. The guess is for histories without timestamps, whose files often list one
// session after another, so that the order in the file says little.
//
// It returns nil if the history has timestamps, because the transactions are then already in order of
// completion. It also returns nil if reads and session order contradict each other.
func (g *graph) likelyOrder(ctx context.Context) (commits []int32) {
	r := g.r
	if r.h.Timed {
		return nil
	}
	// Put each transaction after those that it read from, and after the earlier ones of its session. Sessions
	// show when things happened, so we use them even if the isolation level ignores them.
	into := newAdjacency(len(r.h.Txns), func(add func(node, before int32)) {
		r.addSessionEdges(func(a, b int32) { add(b, a) })
		for s, writer := range r.writer {
			for _, reader := range r.readersOf(keyVersion(s)) {
				if writer != none && writer != reader {
					add(reader, writer)
				}
			}
		}
	})
	order, _ := into.topologicalSort(ctx)
	for _, i := range centeredOrder(&into, order) {
		commits = append(commits, g.commit(i))
	}
	return commits
}

// centeredOrder returns another topological order, in which each node lies midway between its earliest and
// its latest possible position. The longest path into a node determines its earliest position, and the
// longest path out of it determines its latest.
func centeredOrder(into *adjacency, order []int32) []int32 {
	depth, height := make([]int32, len(order)), make([]int32, len(order))
	longest := int32(0)
	for _, n := range order {
		for _, before := range into.of(n) {
			depth[n] = max(depth[n], depth[before]+1)
		}
		longest = max(longest, depth[n])
	}
	for _, n := range slices.Backward(order) {
		for _, before := range into.of(n) {
			height[before] = max(height[before], height[n]+1)
		}
	}
	byTime := newAdjacency(int(2*longest+1), func(add func(time, node int32)) {
		for _, n := range order {
			add(longest+depth[n]-height[n], n)
		}
	})
	return byTime.neighbours
}
