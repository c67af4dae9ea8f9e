package zones

import (
	"cmp"
	"math"
	"slices"
)

// This file builds chains and looks for conflicts between them. A chain is a sequence of values in which a
// swap (a compare-and-set) replaced each value with the next. The comment on Zones proves that these checks
// suffice.

// A chain is a sequence of register values that are linked by compare-and-sets: cas(1, 2) and cas(2, 3) give
// the chain 1, 2, 3. In any legal order, the operations that write and read these values come in one unbroken
// run.
type chain struct {
	head     int32 // id of the first value
	minEnd   int   // the earliest completion among the chain's operations
	maxStart int   // the latest invocation among them; often later than minEnd
}

// linkChains links the values into chains: a swap from 1 to 2 links 1 to 2. It returns true on success. It
// fails with a violation if a value was observed but never stored, or if two swaps replaced the same value.
func (z *Zones) linkChains(position int) (Violation, bool) {
	for v := range int32(len(z.groups)) {
		c := &z.groups[v]
		if c.observed && c.store == none && v != initialValue {
			return Violation{Kind: unstored, subject: v}, false
		}
		if v == initialValue || !z.wasStored(v, position) || z.ops[c.store].observed < 0 {
			continue
		}
		before := &z.groups[z.ops[c.store].observed]
		if before.next != none {
			return Violation{Kind: swappedTwice, subject: before.next, other: v}, false
		}
		before.next = v
	}
	return Violation{}, true
}

// Order is the stage of [Zones.Decide] that builds z.chains. A chain is a sequence of values that
// compare-and-sets force on the register: cas(1, 2) and cas(2, 3) give the chain 1, 2, 3. Order considers the
// history only up to position.
//
// It returns a violation and false if a chain contradicts real time, or runs in a circle, as with cas(1, 2)
// and cas(2, 1).
func (z *Zones) Order(position int) (Violation, bool) {
	if z.chains == nil {
		z.chains = make([]chain, 0, len(z.groups))
	}
	z.chains = z.chains[:0]
	for head := range int32(len(z.groups)) {
		if !z.isHead(head, position) {
			continue
		}
		whole := chain{head: head, minEnd: math.MaxInt, maxStart: beforeAll}
		for v := head; v != none; v = z.groups[v].next {
			c := &z.groups[v]
			c.reachable = true
			start, end := beforeAll, beforeAll
			if v != initialValue {
				start, end = z.ops[c.store].invoke, z.ops[c.store].endAt(position)
			}
			if end < whole.maxStart || c.minEnd < max(whole.maxStart, start) {
				return Violation{Kind: disorder, subject: head}, false
			}
			whole.maxStart = max(whole.maxStart, start, c.maxStart)
			whole.minEnd = min(whole.minEnd, end, c.minEnd)
		}
		z.chains = append(z.chains, whole)
	}
	for v := range int32(len(z.groups)) {
		if v != initialValue && z.wasStored(v, position) && !z.groups[v].reachable {
			return Violation{Kind: swapCycle, subject: v}, false
		}
	}
	return Violation{}, true
}

// isHead reports whether the value v was not derived from another value by a compare-and-set, and so starts a
// chain. That means that v is the initial value, or was stored by a plain write that is known to have taken
// effect.
func (z *Zones) isHead(v int32, position int) bool {
	if v == initialValue {
		return true
	}
	return z.wasStored(v, position) && z.ops[z.groups[v].store].observed < 0
}

// firstFrom returns the index of the first chain whose minEnd is at or after the given position. The chains
// must be sorted by minEnd. The answer is usually close to guess, so firstFrom looks there first.
func firstFrom(chains []chain, position, guess int) int {
	const near = 8
	for at := max(guess-near, 0); at < min(guess+near, len(chains)); at++ {
		if chains[at].minEnd >= position && (at == 0 || chains[at-1].minEnd < position) {
			return at
		}
	}
	at, _ := slices.BinarySearchFunc(chains, position, func(c chain, start int) int {
		return cmp.Compare(c.minEnd, start)
	})
	return at
}

// findConflict checks that z.chains can be put in an order that respects real time. A chain is a group of
// operations that must take effect back to back, such as a write and the reads of its value. If chain A has
// to precede chain B, and B also has to precede A, findConflict returns a violation and false.
func (z *Zones) findConflict() (Violation, bool) {
	// Two chains conflict if each must precede the other. To find such a pair quickly, we give each chain an
	// interval of time, called its zone. Take a chain that consists of write(1) and a read of 1:
	//
	//   - If the write completes before the read begins, the register must hold 1 for the whole time in
	//     between. That interval is a forward zone. Two forward zones must not overlap.
	//   - If the write and the read overlap, both can take effect at a single instant, anywhere in the overlap.
	//     That interval is a backward zone.
	forward := 0
	for i, c := range z.chains {
		if c.minEnd < c.maxStart {
			z.chains[i], z.chains[forward] = z.chains[forward], c
			forward++
		}
	}
	forwardZones, backwardZones := z.chains[:forward], z.chains[forward:]
	slices.SortFunc(forwardZones, func(a, b chain) int { return cmp.Compare(a.minEnd, b.minEnd) })
	for i := 1; i < len(forwardZones); i++ {
		if forwardZones[i].minEnd < forwardZones[i-1].maxStart {
			return Violation{Kind: conflict, subject: forwardZones[i-1].head, other: forwardZones[i].head}, false
		}
	}
	after := 0
	for _, p := range backwardZones {
		// All operations of the chain p are running from p.maxStart to p.minEnd, and they have to take effect
		// somewhere in that interval. That is impossible if another chain occupies the register for the entire
		// interval, which is to say that one of the forwardZones contains it.
		//
		// Forward zones do not overlap, so we need to test only the last one that begins before the interval.
		after = firstFrom(forwardZones, p.maxStart, after)
		if after > 0 && p.minEnd < forwardZones[after-1].maxStart {
			return Violation{Kind: conflict, subject: forwardZones[after-1].head, other: p.head}, false
		}
	}
	return Violation{}, true
}
