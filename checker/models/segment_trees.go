package models

import (
	"iter"
	"math/bits"
	"slices"
)

// This file holds the two segment trees that Stack.Decide uses. In both, moment i is the time at which ops[i]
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

// The `add` method records that n more elements are on the stack throughout the time range s. A negative n takes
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

// freeBelow is the recursive step of firstFree. It searches one subtree of the segment tree for the first time,
// at or after `begin`, when no element is known to be on the stack. It returns noIndex if there is none.
//
// The subtree's root is `node`, and covers the times [from, until). `above` is the number of elements that were
// recorded at the node's ancestors, and so are on the stack for that whole range.
func (p *presenceTree) freeBelow(node, from, until, begin int, above int32) int {
	if until <= begin || p.least[node]+above > 0 {
		return noIndex
	}
	if until-from == 1 {
		return from
	}
	middle := (from + until) / 2
	if found := p.freeBelow(2*node, from, middle, begin, above+p.added[node]); found != noIndex {
		return found
	}
	return p.freeBelow(2*node+1, middle, until, begin, above+p.added[node])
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

// set records the push operation at position opIndex in the history, and the element that it pushed. nextOpIndex
// marks the end of the push: it is the position of the first operation that began after the push had ended.
//
// To erase the record, pass noIndex for nextOpIndex.
func (p *pushTree) set(opIndex, element, nextOpIndex int) {
	p.element[opIndex] = int32(element)
	node := p.leaves + opIndex
	p.last[node] = int32(nextOpIndex)
	for node /= 2; node > 0; node /= 2 {
		p.last[node] = max(p.last[2*node], p.last[2*node+1])
	}
}

// runningAt yields the elements whose pushes were in progress when the operation at position opIndex began.
func (p *pushTree) runningAt(opIndex int) iter.Seq[int] {
	return func(yield func(int) bool) { p.below(1, 0, p.leaves, opIndex+1, yield) }
}

func (p *pushTree) below(node, from, until, moment int, yield func(int) bool) bool {
	if from >= moment || int(p.last[node]) < moment {
		return true
	}
	if until-from == 1 {
		return yield(int(p.element[from]))
	}
	middle := (from + until) / 2
	return p.below(2*node, from, middle, moment, yield) && p.below(2*node+1, middle, until, moment, yield)
}
