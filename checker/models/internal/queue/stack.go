package queue

import (
	"cmp"
	"slices"
	"strings"

	"senkei/checker/model"
	"senkei/checker/models/internal/decision"
	"senkei/history"
)

// This file decides histories of a stack without a search. It reuses the types in history.go, so where
// an identifier says "enqueue", read "push", and where it says "dequeue", read "pop".
//
// Time is measured in moments: moment i is the time at which ops[i] was invoked. A pop is indeterminate if
// its outcome is unknown. Such a pop may have taken an element that no operation returned.

// DecideStack checks the history of a stack without a search. It takes O(n log n) time for a bounded number of
// clients.
//
// While a stack is not empty, its bottom element cannot change. So for each period in which the stack is
// certainly non-empty, some element must have been pushed first and popped last. DecideStack looks for that
// element, sets it aside, and repeats with the elements above it. (Abdulla, Aiswarya, Atig, Jonsson and
// others use the same structure: "Efficient linearizability monitoring for stacks, queues, sets and
// multisets", 2025.)
//
// If there is no such element, the history is illegal. Here 1 was not popped last, and 2 was not pushed
// first, so neither can be the bottom:
//
//	push 1, 2   |--| |--|
//	pop = 1                |--|
//	pop = 2                      |--|
//
// DecideStack may leave the history undecided, for example if the answer depends on which elements the pops of
// unknown outcome took.
//
// A violation comes with a subset of ops as proof. The subset is chosen by the same rules as for a queue, which
// are described in the documentation of [DecideUnordered].
func DecideStack(ops []history.Op) (model.Decision, bool) {
	q, violation, applies := newQueueHistory(ops)
	if !applies {
		return decideDuplicates(ops, stackGuesses(), DecideStack)
	}
	if violation != nil {
		return decision.OrZero(violation), applies
	}
	generous := q.assignRelaxed(ops, q.elements)
	if d := newNesting(ops, generous).decide(q, generous); !d.Legal || len(q.indeterminateDequeues) == 0 {
		return d, true
	}
	taken := q.assignIndeterminatePops(ops)
	d := newNesting(ops, taken).decide(q, taken)
	return d, d.Legal
}

// assignIndeterminatePops guesses which elements were taken by the pops of unknown outcome. It chooses among
// the elements that no pop returned, and prefers those that had to be gone soonest.
//
// An element has to be gone when a later pop finds the stack empty, or returns something from below that
// element. Here 2 had to be gone before 1 was popped, while 3 can stay. So the indeterminate pop takes 2:
//
//	push 1   |--|
//	push 2        |--|
//	pop (unknown)       |---
//	pop = 1               |--|
//	push 3                     |--|
func (q queueHistory) assignIndeterminatePops(ops []history.Op) []queueElement {
	ends := newSuffixMinTree(len(ops))
	for _, i := range q.empties {
		ends.add(i, ops[i].Complete)
	}
	below := slices.DeleteFunc(slices.Clone(q.elements), func(e queueElement) bool { return e.dequeue == noIndex })
	slices.SortFunc(below, func(a, b queueElement) int { return cmp.Compare(a.entered, b.entered) })
	var deadlines []deadline
	for i, e := range q.elements { // in the order in which their pushes began
		for ; len(below) > 0 && below[0].entered < ops[e.enqueue].Invoke; below = below[1:] {
			ends.add(below[0].dequeue, ops[below[0].dequeue].Complete)
		}
		if by := ends.earliestEndFrom(firstInvokedAfter(ops, e.entered)); e.dequeue == noIndex && by != history.Never {
			deadlines = append(deadlines, deadline{i, by})
		}
	}
	return q.assignMostUrgent(ops, deadlines, q.elements)
}

// nesting works out which elements of a stack lie below which.
//
// An element is certainly on the stack from the end of its push to the start of its pop. Overlapping intervals of
// this kind add up to periods in which the stack is never empty. The bottom element cannot change during such a
// period. So the method nest finds a bottom element for each period, sets it aside, and repeats with the rest.
type nesting struct {
	ops      []history.Op
	elements []queueElement // sorted by the end of the push
	// For each element, the interval during which it is certainly on the stack.
	certain   []momentRange
	blocks    []block       // each element's block; unset if it is never certainly on the stack
	remaining successorSet  // indexes of the remaining elements, which have no block yet
	present   *presenceTree // counts the remaining elements at each moment
	pushes    *pushTree     // the pushes of the remaining elements
	stuck     []int         // elements of a group that has no possible bottom, or empty
}

// momentRange is the half-open interval of moments [from, until).
type momentRange struct{ from, until int }

// A block is the interval that one element spends on the stack in the linearization. Blocks nest: if 2 lies
// on top of 1, then 2's block is inside 1's block.
type block struct {
	momentRange
	depth int // the number of enclosing blocks, or noIndex for an element without a block
}

func newNesting(ops []history.Op, elements []queueElement) *nesting {
	p := &nesting{
		ops: ops, elements: slices.Clone(elements), certain: make([]momentRange, len(elements)),
		blocks:    make([]block, len(elements)),
		remaining: newSuccessorSet(len(elements)), present: newPresenceTree(len(ops) + 1),
		pushes: newPushTree(len(ops)),
	}
	slices.SortFunc(p.elements, func(a, b queueElement) int { return cmp.Compare(a.entered, b.entered) })
	for i, e := range p.elements {
		p.blocks[i].depth = noIndex
		p.certain[i] = momentRange{firstInvokedAfter(ops, e.entered), len(ops)}
		if taker := e.taker(); taker != noIndex {
			p.certain[i].until = taker
		}
		if s := p.certain[i]; s.from < s.until {
			p.present.add(s, 1)
			p.pushes.set(e.enqueue, i, s.from)
		} else {
			p.remaining.remove(i)
		}
	}
	p.nest()
	return p
}

// nest works out which elements lie below which, and records each element's time on the stack in n.blocks.
//
// Take push 1, push 2, pop 2, push 3, pop 3, pop 1. The stack is never empty from the first push to the last
// pop, so one element must lie at the bottom for that whole period. Here it is 1. With 1 set aside, two shorter
// periods remain, one for 2 and one for 3, and nest handles each of them in the same way.
//
// If no element can be at the bottom for the whole of some period, the history is illegal. nest then sets
// n.stuck and stops.
func (n *nesting) nest() {
	type group struct {
		first int // index of the group's first element
		block
	}
	var groups []group
	part := func(first int, s momentRange, depth int) {
		for first = n.remaining.next(first); first < len(n.elements) && n.certain[first].from < s.until; {
			from := n.certain[first].from
			g := group{first, block{momentRange{from, n.present.firstFree(from)}, depth}}
			groups = append(groups, g)
			next, _ := slices.BinarySearchFunc(n.certain, g.until, func(s momentRange, at int) int {
				return cmp.Compare(s.from, at)
			})
			first = n.remaining.next(next)
		}
	}
	part(0, momentRange{0, len(n.ops) + 1}, 0)
	for len(groups) > 0 {
		g := groups[len(groups)-1]
		groups = groups[:len(groups)-1]
		// g is a period in which the stack is never empty. Find an element that can lie at the bottom for all of
		// it.
		//
		// If several elements qualify, any of them will do. Given a legal order, we can move the chosen element's
		// push to the start of the period and its pop to the end. The element then lies below all others and blocks
		// none of their pops, so the order stays legal.
		lowest := n.findBottom(g.momentRange)
		if lowest == noIndex {
			n.stuck = n.coveringElements(g.first, g.until)
			return
		}
		n.blocks[lowest] = g.block
		n.remaining.remove(lowest)
		n.present.add(n.certain[lowest], -1)
		n.pushes.remove(n.elements[lowest].enqueue, lowest)
		part(g.first, g.momentRange, g.depth+1)
	}
}

// findBottom returns an element that can lie at the bottom of the stack throughout the given period, or noIndex
// if there is none. The element's push must be in progress when the period starts. If the element is ever
// popped, that pop must be in progress when the period ends:
//
//	period         |---------|
//	push        |----|
//	pop                    |----|
//
// There are few pushes to examine, because each client runs only one operation at a time.
func (n *nesting) findBottom(period momentRange) int {
	for i := range n.pushes.runningAt(period.from - 1) {
		e := n.elements[i]
		canLeaveLast := e.dequeue == noIndex || !endedBy(n.ops, e.dequeue, period.until)
		if n.certain[i].until <= period.until && canLeaveLast {
			return i
		}
	}
	return noIndex
}

// coveringElements chooses the elements to report when a period has no possible bottom element. It returns as few
// elements as are needed to keep the stack non-empty from the push of n.elements[first] to the moment "until".
//
// Those elements prove the violation by themselves. Take the sequence push 1, push 2, pop 1, pop 2. At all times
// the stack holds 1 or 2 or both, so whichever of the two lies lower must be pushed first and popped last. But 1
// was not popped last, and 2 was not pushed first. Other elements on the stack make no difference to that.
func (n *nesting) coveringElements(first, until int) []int {
	all := []int{first}
	for at := n.certain[first].until; at < until; {
		best := first
		for i := n.remaining.next(first); i < len(n.elements) && n.certain[i].from <= at; i = n.remaining.next(i + 1) {
			if n.certain[i].until > n.certain[best].until {
				best = i
			}
		}
		all, first, at = append(all, best), best, n.certain[best].until
	}
	return all
}

// decide returns the verdict on a stack's history. If newNesting found elements that cannot have been pushed and
// popped in last-in, first-out order (n.stuck), decide reports those. Otherwise it checks the pops that found the
// stack empty.
func (n *nesting) decide(q queueHistory, elements []queueElement) model.Decision {
	if len(n.stuck) == 0 {
		return q.decideEmpties(n.ops, elements)
	}
	proof := make([]int, len(n.stuck))
	names := make([]string, len(n.stuck))
	for k, i := range n.stuck {
		proof[k] = n.elements[i].enqueue
		names[k] = n.ops[proof[k]].In.Value.String()
	}
	return decision.Violationf(proofAround(n.ops, proof...),
		"one of %s was on the stack at any time, but none of them can have come before the others and gone after them",
		strings.Join(names, ", "))
}

// The kinds of event in the linearization of a stack. Events at the same moment are sorted in this order.
const (
	leavesBlock momentKind = iota // the pop at the end of a block, innermost first
	emptyPop
	passes      // an element is pushed and popped at once
	entersBlock // the push at the start of a block, outermost first
	passesAfter // an element is pushed and popped just before the next moment
)

// OrderStack returns a linearization of a history that DecideStack found legal. Each element is pushed before the
// elements that lie on top of it, and popped after them.
func OrderStack(ops []history.Op) []int {
	q, _, distinct := newQueueHistory(ops)
	if !distinct {
		return OrderStack(renameByFirstLegalGuess(ops, stackGuesses(), DecideStack))
	}
	p := newNesting(ops, q.assignIndeterminatePops(ops))
	var moments []moment
	free := newSuccessorSet(len(ops)) // the moments at which the stack may be empty
	for _, s := range p.certain {
		free.removeRange(min(s.from, len(ops)), s.until)
	}
	for _, i := range q.empties {
		moments = append(moments, moment{at: free.next(i), kind: emptyPop, op: i})
	}
	for i, e := range p.elements {
		in, out := moment{op: e.enqueue, turn: 2 * i}, moment{op: e.taker(), turn: 2*i + 1}
		switch b := p.blocks[i]; {
		case b.depth != noIndex:
			in.at, in.kind, in.turn = b.from-1, entersBlock, b.depth
			out.at, out.kind, out.turn = b.until, leavesBlock, -b.depth
		case out.op == noIndex: // never popped, and no operation began after its push ended
			in.at, in.kind = len(ops), passes
		case p.certain[i].from == out.op:
			// The pop was the very next operation to begin after the push had ended, so nothing has to come between
			// the two. Make them adjacent in the linearization, at the point where the pop is invoked. The element
			// then gets in the way of no other operation.
			in.at, in.kind = out.op-1, passesAfter
			out.at, out.kind = in.at, in.kind
		default:
			// The push and the pop overlap, so they can be adjacent in the linearization, where the element gets in
			// the way of no other operation. Put both at the later of their two invocations.
			in.at, in.kind = max(e.enqueue, out.op), passes
			out.at, out.kind = in.at, in.kind
		}
		moments = append(moments, in)
		if out.op != noIndex {
			moments = append(moments, out)
		}
	}
	return sortMoments(moments)
}
