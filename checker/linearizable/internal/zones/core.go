package zones

import (
	"cmp"
	"math"
	"slices"
)

// This file turns a violation that Zones.Decide has found into a proof: a few operations that are not
// linearizable even on their own.
//
// Leaving operations out must not create a new violation. For example, a read of 5 would look wrong without
// the write of 5. So a proof that includes a read also includes the write of its value.

// Violation describes why the operations on a cell are not linearizable.
type Violation struct {
	Kind violationKind
	// subject and "other" say where the violation is. Their meaning depends on Kind, and is given with each
	// violationKind constant.
	subject, other int32
}

type violationKind uint8

const (
	// Contradiction means that no state allows an operation's result. Violation.subject is the operation's
	// index in Zones.ops.
	Contradiction violationKind = iota
	// unstored means that a value was observed, but never written. Violation.subject is the value's ID.
	unstored
	// swappedTwice means that two compare-and-sets replaced the same value. Violation.subject and
	// Violation.other are the IDs of their new values.
	swappedTwice
	// swapCycle means that compare-and-sets lead in a circle, as cas(1, 2) and cas(2, 1) do.
	// Violation.subject is the ID of one value on the circle.
	swapCycle
	// disorder means that the values appeared in an order that the compare-and-sets rule out. For example,
	// cas(1, 2) puts 1 before 2, but a read of 2 completed before a read of 1 began. Violation.subject is the
	// ID of the value from which those compare-and-sets start.
	disorder
	// conflict means that each of two writes must have come before the other. For example, write(1) and
	// write(2) both complete, and then successive reads return 1, 2 and 1. Violation.subject and
	// Violation.other are the IDs of the two values. Either may be the register's initial value.
	conflict
)

// LastKnown returns the position of the last completion at or before limit, or -1 if there is none.
// Operations of unknown outcome do not count.
func (z *Zones) LastKnown(limit int) int {
	last := beforeAll
	for i := range z.ops {
		if a := &z.ops[i]; a.knownAt(limit) {
			last = max(last, a.complete)
		}
	}
	return last
}

// LastEnd returns the position of the last completion among the operations in core, which must come from
// [Zones.Core]. It ignores completions after limit and operations of unknown outcome, and returns -1 if
// that leaves none.
func (z *Zones) LastEnd(core []int32, limit int) int {
	last := beforeAll
	for _, i := range core {
		if a := &z.ops[i]; a.knownAt(limit) {
			last = max(last, a.complete)
		}
	}
	return last
}

// Core returns a few operations that are enough to prove a violation. violation must come from the latest
// call to [Zones.Decide], and position must be that call's argument.
//
// The operations are identified by z's own numbering, in ascending order. Use [Zones.Positions] to convert them
// to indices into the history.
func (z *Zones) Core(violation Violation, position int) []int32 {
	p := &proof{Zones: z, position: position, in: map[int32]bool{}}
	switch violation.Kind {
	case Contradiction:
		p.add(violation.subject)
	case unstored:
		p.add(p.firstObserver(violation.subject))
	case swappedTwice:
		p.add(z.groups[violation.subject].store)
		p.add(z.groups[violation.other].store)
	case swapCycle:
		p.addCycle(violation.subject)
	case disorder:
		p.addDisorder(violation.subject)
	case conflict:
		p.addConflict(violation.subject, violation.other)
	}
	p.addDependencies()
	return slices.Sorted(slices.Values(p.list))
}

// Positions converts the internal indices that [Zones.Core] returns to indices into the operations given to
// [New].
func (z *Zones) Positions(accesses []int32) []int {
	list := make([]int, len(accesses))
	for n, i := range accesses {
		list[n] = int(z.ops[i].op)
	}
	return list
}

// A proof collects the operations that show a violation, as indices into Zones.ops.
type proof struct {
	*Zones
	position  int
	in        map[int32]bool
	list      []int32
	observers []int32 // by value id; nil until needed
}

func (p *proof) add(access int32) {
	if access != none && !p.in[access] {
		p.in[access] = true
		p.list = append(p.list, access)
	}
}

// addDependencies adds operations to the proof until two rules hold:
//
//   - If the proof reads a value, it also includes the write of that value.
//   - If the proof includes a write of unknown outcome, it also includes an operation that read the value, to
//     show that the write took effect.
func (p *proof) addDependencies() {
	observed := map[int32]bool{}
	for next := 0; ; {
		for ; next < len(p.list); next++ {
			if v := p.ops[p.list[next]].observed; v >= 0 {
				observed[v] = true
				if v != initialValue {
					p.add(p.groups[v].store)
				}
			}
		}
		for _, i := range p.list {
			a := &p.ops[i]
			if known := a.knownAt(p.position); a.stored >= 0 && !known && !observed[a.stored] {
				p.add(p.firstObserver(a.stored))
			}
		}
		if next == len(p.list) {
			return
		}
	}
}

// firstObserver returns the index of an operation that certainly saw the value v in the register: either a
// read of v, or a compare-and-set that replaced v. If there are several, it picks the first to complete.
//
// As a last resort it picks a compare-and-set that has not completed, but must have succeeded because its new
// value was observed.
func (p *proof) firstObserver(v int32) int32 {
	if p.observers == nil {
		p.observers = slices.Repeat([]int32{none}, len(p.groups))
		for i := range p.ops {
			a := &p.ops[i]
			if a.invoke > p.position {
				break
			}
			if a.observed < 0 || !p.tookEffect(a) {
				continue
			}
			best := &p.observers[a.observed]
			if *best == none || a.endAt(p.position) < p.ops[*best].endAt(p.position) {
				*best = int32(i)
			}
		}
	}
	return p.observers[v]
}

// tookEffect reports whether an operation has certainly taken effect by p.position. That is the case if it
// has completed by then, or if the value that it stores was observed (see wasStored).
func (p *proof) tookEffect(a *access) bool {
	if a.knownAt(p.position) {
		return true
	}
	return a.stored >= 0 && p.wasStored(a.stored, p.position)
}

// addCycle adds to the proof the compare-and-sets that lead from the value v back to v, such as cas(1, 2) and
// cas(2, 1).
func (p *proof) addCycle(v int32) {
	for u := v; ; {
		p.add(p.groups[u].store)
		u = p.groups[u].next
		if u == v {
			return
		}
	}
}

// addDisorder adds to the proof two operations that happened in the wrong order. For example, cas(1, 2)
// forces every read of 1 to come before every read of 2, yet a read of 2 completed before a read of 1 began.
//
// It follows the compare-and-sets from the value head, and picks the first such pair.
func (p *proof) addDisorder(head int32) {
	latest := beforeAll
	for v := head; ; v = p.groups[v].next {
		start, end := p.storeOf(v)
		if end < latest {
			p.addByEnd(end)
			p.addByStart(latest)
			return
		}
		latest = max(latest, start)
		c := &p.groups[v]
		if c.minEnd < latest {
			p.addByEnd(c.minEnd)
			p.addByStart(latest)
			return
		}
		latest = max(latest, c.maxStart)
	}
}

// storeOf returns the invocation and completion positions of the operation that stored the value v.
func (p *proof) storeOf(v int32) (start, end int) {
	if v == initialValue {
		return beforeAll, beforeAll
	}
	store := &p.ops[p.groups[v].store]
	return store.invoke, store.endAt(p.position)
}

// addConflict adds to the proof the operations which show that two chains must each come before the other. A
// chain is a sequence of values linked by compare-and-sets, and a and b are the IDs of the chains' first
// values.
//
// To show that chain A comes first, we need an operation of A that completes before an operation of B begins.
// To show that B comes first, we need another such pair. That makes up to four operations.
func (p *proof) addConflict(a, b int32) {
	zoneA := p.conflictingPrefix(a, chain{minEnd: math.MaxInt, maxStart: beforeAll})
	zoneB := p.conflictingPrefix(b, zoneA)
	zoneA = p.conflictingPrefix(a, zoneB)
	for _, zone := range []chain{zoneA, zoneB} {
		p.addByEnd(zone.minEnd)
		p.addByStart(zone.maxStart)
	}
}

// conflictingPrefix keeps a proof small by using only as much of a chain as it needs. A chain is a sequence
// of values linked by compare-and-sets, and this one starts at the value head.
//
// It returns the shortest prefix of the chain that conflicts with "other", or the whole chain if no prefix
// does. Two chains conflict if each has an operation that completes before an operation of the other begins.
func (p *proof) conflictingPrefix(head int32, other chain) chain {
	zone := chain{head: head, minEnd: math.MaxInt, maxStart: beforeAll}
	for v := head; v != none; v = p.groups[v].next {
		if zone.minEnd < other.maxStart && other.minEnd < zone.maxStart {
			break
		}
		c := &p.groups[v]
		start, end := p.storeOf(v)
		zone.minEnd, zone.maxStart = min(zone.minEnd, end, c.minEnd), max(zone.maxStart, start, c.maxStart)
	}
	return zone
}

func (p *proof) addByEnd(end int) {
	if end != beforeAll {
		p.add(int32(slices.IndexFunc(p.ops, func(a access) bool { return a.complete == end })))
	}
}

func (p *proof) addByStart(start int) {
	if start != beforeAll {
		i, _ := slices.BinarySearchFunc(p.ops, start, func(a access, start int) int {
			return cmp.Compare(a.invoke, start)
		})
		p.add(int32(i))
	}
}
