package zones

import (
	"cmp"
	"slices"
)

// BytesMax is an upper bound on the memory that [New] and [Zones.Decide] use per operation. It excludes the
// operations themselves and their strings. [Zones.Linearization] uses at most OrderBytesMax more per
// operation. A test measures both.
const (
	BytesMax      = 256
	OrderBytesMax = 64
)

// Linearization returns a legal order, as indices into the operations given to [New]. It includes all
// completed operations, and the updates of unknown outcome that must have taken effect. It takes O(n log n)
// time and linear memory.
//
// The latest call to [Zones.Decide] must have checked the whole history and found it legal.
func (z *Zones) Linearization() []int {
	chains := slices.Clone(z.chains)
	// A chain is a group of operations that take effect back to back, such as a write and the reads of its
	// value. Sort the chains by the key min(minEnd, maxStart), where minEnd is the chain's earliest completion
	// and maxStart is its latest invocation.
	//
	// This order respects real time. Say that chain A must precede chain B, because an operation of A completed
	// before an operation of B began. Then key(A) <= key(B), because:
	//
	//   - key(A) <= A.minEnd < B.maxStart. This only restates that A must precede B.
	//   - key(A) <= A.maxStart <= B.minEnd. Otherwise B would also have to precede A, and the history would be
	//     illegal.
	slices.SortFunc(chains, func(a, b chain) int {
		return cmp.Compare(min(a.minEnd, a.maxStart), min(b.minEnd, b.maxStart))
	})
	first, finds := z.readsByValue()
	order := make([]int, 0, len(z.ops))
	// List each write, then the reads of its value, and then the compare-and-set that replaced the value, if
	// any.
	for _, c := range chains {
		for v := c.head; v != none; v = z.groups[v].next {
			if v != initialValue {
				order = append(order, int(z.ops[z.groups[v].store].op))
			}
			for _, i := range finds[first[v]:first[v+1]] {
				order = append(order, int(z.ops[i].op))
			}
		}
	}
	return order
}

// readsByValue groups the reads by the value that they returned. The reads of v are
// finds[first[v]:first[v+1]], sorted by invocation.
func (z *Zones) readsByValue() (first, finds []int32) {
	first = make([]int32, len(z.groups)+2)
	onlyFinds := func(a *access) bool { return !a.unknown && a.observed >= 0 && a.stored < 0 }
	for i := range z.ops {
		if a := &z.ops[i]; onlyFinds(a) {
			first[a.observed+2]++
		}
	}
	for v := 2; v < len(first); v++ {
		first[v] += first[v-1]
	}
	finds = make([]int32, first[len(first)-1])
	for i := range z.ops {
		if a := &z.ops[i]; onlyFinds(a) {
			finds[first[a.observed+1]] = int32(i)
			first[a.observed+1]++
		}
	}
	return first[:len(z.groups)+1], finds
}
