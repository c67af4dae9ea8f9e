package zones

import (
	"math"

	"senkei/checker/model"
	"senkei/history"
)

// Zones decides in O(n log n) whether the operations on a register are linearizable, provided that no value was
// written twice (Gibbons and Korach, "Testing shared memories", SIAM Journal on Computing 26, 1997, section 4, for
// reads and writes). The register's initial value counts as written once already. The general problem is
// NP-complete.
//
// # Chains
//
// A value is written only once, so in every legal order its write is directly followed by all of its reads. A
// compare-and-set (a swap) from 1 to 2 puts the operations on 2 right after those on 1. Values that are
// linked in this way form a chain, whose operations come in one unbroken run. The register's initial value
// has no write, and starts a chain of its own.
//
// The history is therefore not linearizable in any of these cases:
//
//   - An operation observes a value that was never written, and is not the initial value.
//   - Two swaps that are known to have taken effect replace the same value.
//   - Swaps that are known to have taken effect link values into a ring.
//   - A chain puts operation X before operation Y, but Y ended before X began.
//
// # Zones
//
// Otherwise, only the order of whole chains remains to be chosen. Chain A must precede chain B if the
// earliest completion in A comes before the latest invocation in B. A legal order exists if this relation has
// no cycle.
//
// It is enough to look for cycles of two chains, because every longer cycle implies one. Take the cycle A → B →
// C → A, where an arrow means "must precede", and let A be the chain with the earliest completion. Then:
//
//   - B → C means that B has a completion before an invocation in C.
//   - A has an even earlier completion, so A → C holds too.
//   - Together with C → A, that is a cycle of two.
//
// Gibbons and Korach call the interval between a chain's earliest completion and its latest invocation the
// chain's zone. The zone is forward if the completion comes first, and backward otherwise. In their terms,
// two chains form a cycle if two forward zones overlap, or if a backward zone lies inside a forward zone.
//
// # Unknown outcomes
//
// A write or swap of unknown outcome is ignored unless its value was observed. If the value was observed, the
// operation took effect, and is treated as having no completion. A value is observed by a read that returns
// it, or by a swap that replaces it. The reasoning is the same as for the Prune hint of models.Register.
//
// # Prefixes
//
// Decide can also check the prefix of the history up to any position. Operations that begin after the
// position are ignored. Operations that complete after the position have an unknown outcome.
type Zones struct {
	// Foreign is set if the history has an operation that this algorithm cannot handle, because it is not a
	// read, a write or a compare-and-set of known values. An append is an example. [Zones.Decide] cannot
	// check such a history.
	Foreign bool
	ops     []access // sorted by invocation
	// resolve asks the model which value an operation reads and which it writes, and stores their IDs in
	// a.observed and a.stored. Pass open = true to get the answer for an operation that is still running, whose
	// result is not known yet.
	resolve func(a *access, open bool)
	groups  []valueGroup // by value id, from the last call to Decide
	chains  []chain      // from the last call to Decide; forward zones first, sorted by minEnd
}

// An access is an operation reduced to the IDs of two values: the value that it observes, and the value that
// it stores. If it does not observe or does not store, that ID is "none".
type access struct {
	op               int32 // index in the history
	observed, stored int32
	contradictory    bool // whether the result is illegal in every state
	unknown          bool // whether the outcome is unknown
	open             bool // whether observed and stored assume that the outcome is unknown
	invoke           int
	complete         int // history.Never where the outcome is unknown
}

// knownAt reports whether the operation had completed with a known outcome by the given position.
func (a *access) knownAt(position int) bool { return !a.unknown && a.complete <= position }

func (a *access) endAt(position int) int {
	if a.knownAt(position) {
		return a.complete
	}
	return history.Never
}

// A valueGroup describes the operations on one value of the register: the write of that value, and its reads.
type valueGroup struct {
	store     int32 // index of the access that stores it, or none
	next      int32 // id of the value that a swap replaced it with, or none
	minEnd    int   // earliest completion among its reads
	maxStart  int   // latest invocation among its reads
	stores    uint8 // how many operations may have stored it, capped at storeCountMax
	acked     uint8 // how many of those were acknowledged, capped likewise
	observed  bool
	reachable bool // whether it belongs to a chain, and not to a cycle of swaps
}

func (g *valueGroup) reset() {
	*g = valueGroup{store: none, next: none, minEnd: math.MaxInt, maxStart: beforeAll}
}

// storeCountMax caps the count of how often a value was written. We only need to know whether a value was
// written more than once, and the cap keeps the 8-bit counters in valueGroup from overflowing.
const storeCountMax = 2

const (
	none         = int32(-1)
	initialValue = int32(0) // id of the value that the cell held at first
	beforeAll    = -1       // a position before every event
)

// New prepares a check of the operations on a cell, such as a register. ops must be sorted by Invoke. Call
// [Zones.Decide] to run the check.
func New[S comparable](m model.Cell[S], ops []history.Op) *Zones {
	// Allocate room for one distinct value per operation. That uses less memory than letting the slices grow.
	z := &Zones{ops: make([]access, 0, len(ops)), groups: make([]valueGroup, 1, len(ops)+1)}
	numbers := newValueIDs[S](len(ops))
	numbers.id(m.Init())
	id := func(value S) int32 {
		n, isNew := numbers.id(value)
		if isNew {
			z.groups = append(z.groups, valueGroup{})
			z.groups[n].reset()
		}
		return n
	}
	z.resolve = func(a *access, open bool) {
		op := &ops[a.op]
		if open && !a.unknown {
			op = &history.Op{ID: op.ID, Process: op.Process, In: op.In, Invoke: op.Invoke, Complete: history.Never}
		}
		access := m.Access(op)
		a.observed, a.stored, a.contradictory, a.open = none, none, access.Kind == model.Contradicts, open
		z.Foreign = z.Foreign || access.Kind == model.Transforms
		if access.Kind == model.Finds || access.Kind == model.Swaps {
			a.observed = id(access.Found)
		}
		if access.Kind == model.Stores || access.Kind == model.Swaps {
			a.stored = id(access.Stored)
		}
		if a.stored == a.observed { // a swap from v to v is just a read of v
			a.stored = none
		}
	}
	for i := range ops {
		op := &ops[i]
		if op.Outcome == history.Failed {
			continue
		}
		z.ops = append(z.ops, access{
			op:       int32(i),
			invoke:   op.Invoke,
			complete: op.Complete,
			unknown:  op.Outcome == history.Unknown,
		})
		a := &z.ops[len(z.ops)-1]
		z.resolve(a, a.unknown)
		if z.Foreign {
			return z
		}
		if a.unknown && a.stored == none && !a.contradictory {
			z.ops = z.ops[:len(z.ops)-1]
		}
	}
	return z
}

// Decide checks whether the history is linearizable up to the given position. Pass math.MaxInt to check the
// whole history. If legal is false, violation says why.
//
// If Decide cannot check the history, applies is false and the other results mean nothing. That happens if:
//
//   - Some operation, such as an append, is not a plain read, write or compare-and-set (see z.Foreign).
//   - Two acknowledged operations stored the same value.
//   - A value was observed, and two operations may have stored it.
func (z *Zones) Decide(position int) (violation Violation, legal, applies bool) {
	if z.Foreign {
		return Violation{}, false, false
	}
	for i := range z.groups {
		z.groups[i].reset()
	}
	z.groups[initialValue].stores, z.groups[initialValue].acked = 1, 1
	if at := z.buildGroups(position); at != none {
		return Violation{Kind: Contradiction, subject: at}, false, true
	}
	z.propagateObserved(position)
	for v := range z.groups {
		if c := &z.groups[v]; c.stores > 1 && (c.observed || c.acked > 1) {
			return Violation{}, false, false
		}
	}
	if violation, ok := z.linkChains(position); !ok {
		return violation, false, true
	}
	if violation, ok := z.Order(position); !ok {
		return violation, false, true
	}
	violation, legal = z.findConflict()
	return violation, legal, true
}

// buildGroups fills in z.groups, which says for each value which operations wrote and read it. It considers
// the history only up to the event with index position.
//
// If an operation has a result that is illegal in every state, buildGroups stops and returns its index in
// z.ops. Otherwise it returns the constant "none".
func (z *Zones) buildGroups(position int) int32 {
	for i := range z.ops {
		a := &z.ops[i]
		if a.invoke > position {
			break
		}
		known := a.knownAt(position)
		if a.open == known {
			z.resolve(a, !known)
		}
		if a.contradictory {
			return int32(i)
		}
		if a.observed >= 0 && known {
			c := &z.groups[a.observed]
			c.observed = true
			if a.stored < 0 {
				c.minEnd, c.maxStart = min(c.minEnd, a.complete), max(c.maxStart, a.invoke)
			}
		}
		if a.stored >= 0 {
			c := &z.groups[a.stored]
			c.stores = min(c.stores+1, storeCountMax)
			if known {
				c.acked = min(c.acked+1, storeCountMax)
			}
			if known || c.store == none {
				c.store = int32(i)
			}
		}
	}
	return none
}

// propagateObserved finds the values that the register must have held although no completed operation saw them,
// and sets valueGroup.observed for each.
//
// Say that cas(1, 2) times out, and a read then returns 2. The compare-and-set must have succeeded, so the
// register held 1. If 1 in turn came from a compare-and-set, the same reasoning applies again.
func (z *Zones) propagateObserved(position int) {
	for v := range z.groups {
		c := &z.groups[v]
		for c.observed && c.store != none {
			swap := &z.ops[c.store]
			if swap.observed < 0 || z.groups[swap.observed].observed {
				break // not a swap, or already marked
			}
			c = &z.groups[swap.observed]
			c.observed = true
		}
	}
}

// wasStored reports whether the value v was certainly written, judging only by the events of the history up
// to index position. That is the case if its write was acknowledged, or if another operation observed v.
func (z *Zones) wasStored(v int32, position int) bool {
	c := &z.groups[v]
	return c.store != none && (c.observed || z.ops[c.store].knownAt(position))
}
