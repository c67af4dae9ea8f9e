package queue

import (
	"iter"
	"math/bits"
	"slices"
)

// This file holds the two segment trees that DecideStack uses. In both, moment i is the time at which ops[i]
// was invoked.

// presenceTree counts the elements that are certainly on the stack at each moment. It is a segment tree
// (Bentley, "Solutions to Klee's rectangle problems", 1977) in which node i has the children 2i and 2i+1.
// Updates and queries take O(log n) time.
type presenceTree struct {
	leaves int     // a power of two
	least  []int32 // by node: the minimum count in its range, without what was added at its ancestors
	added  []int32 // by node: the amount added to its whole range
}

func newPresenceTree(moments int) *presenceTree {
	leaves := 1 << bits.Len(uint(moments-1))
	return &presenceTree{leaves, make([]int32, 2*leaves), make([]int32, 2*leaves)}
}

// add records that n more elements are on the stack throughout the time range s. A negative n takes
// elements away.
func (p *presenceTree) add(s momentRange, n int32) { p.addBelow(1, 0, p.leaves, s, n) }

func (p *presenceTree) addBelow(node, from, until int, s momentRange, n int32) {
	switch {
	case s.until <= from || until <= s.from:
	case s.from <= from && until <= s.until:
		p.least[node] += n
		p.added[node] += n
	default:
		middle := (from + until) / 2
		p.addBelow(2*node, from, middle, s, n)
		p.addBelow(2*node+1, middle, until, s, n)
		p.least[node] = min(p.least[2*node], p.least[2*node+1]) + p.added[node]
	}
}

// firstFree returns the first moment, at or after the given one, when the stack can be empty. That is when no
// element is known to be on it. Such a moment must exist.
func (p *presenceTree) firstFree(from int) int { return p.freeBelow(1, 0, p.leaves, from, 0) }

// freeBelow is the recursive step of firstFree. It returns the earliest moment, from "begin" on, at which the stack
// can be empty, or noIndex if there is none. It searches only the subtree of node, which covers the moments
// [from, until).
//
// A node's counts leave out the amounts that were added at its ancestors, so the caller passes the sum of those
// amounts in ancestorsAdded.
func (p *presenceTree) freeBelow(node, from, until, begin int, ancestorsAdded int32) int {
	if until <= begin || p.least[node]+ancestorsAdded > 0 {
		return noIndex
	}
	if until-from == 1 {
		return from
	}
	middle := (from + until) / 2
	if found := p.freeBelow(2*node, from, middle, begin, ancestorsAdded+p.added[node]); found != noIndex {
		return found
	}
	return p.freeBelow(2*node+1, middle, until, begin, ancestorsAdded+p.added[node])
}

// pushTree finds the pushes that are in progress at a given moment. It is a segment tree that is indexed by the
// position of each push in the history.
type pushTree struct {
	leaves  int
	last    []int32 // by node: the latest end among its pushes; see pushTree.set
	element []int32 // by position of the push: the element that it pushed
}

func newPushTree(ops int) *pushTree {
	leaves := 1 << bits.Len(uint(ops))
	return &pushTree{leaves, slices.Repeat([]int32{noIndex}, 2*leaves), make([]int32, ops)}
}

// set records that ops[opIndex] pushed the given element. The tree measures time by indexes in ops, so "end" is the
// index of the first operation that began after the push had ended.
func (p *pushTree) set(opIndex, element, end int) {
	p.element[opIndex] = int32(element)
	node := p.leaves + opIndex
	p.last[node] = int32(end)
	for node /= 2; node > 0; node /= 2 {
		p.last[node] = max(p.last[2*node], p.last[2*node+1])
	}
}

// remove undoes set(opIndex, element, end), so that runningAt no longer yields the element.
func (p *pushTree) remove(opIndex, element int) { p.set(opIndex, element, noIndex) }

// runningAt yields the elements whose pushes were in progress when the operation at position opIndex began.
func (p *pushTree) runningAt(opIndex int) iter.Seq[int] {
	return func(yield func(int) bool) { p.yieldBelow(1, 0, p.leaves, opIndex+1, yield) }
}

func (p *pushTree) yieldBelow(node, from, until, moment int, yield func(int) bool) bool {
	if from >= moment || int(p.last[node]) < moment {
		return true
	}
	if until-from == 1 {
		return yield(int(p.element[from]))
	}
	middle := (from + until) / 2
	return p.yieldBelow(2*node, from, middle, moment, yield) && p.yieldBelow(2*node+1, middle, until, moment, yield)
}
