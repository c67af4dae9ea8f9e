package models

import (
	"cmp"
	"slices"
	"strings"

	"senkei/checker/model"
	"senkei/history"
)

// Decide applies if nothing was pushed twice, where pushes of unknown outcome count only if
// their element came out, and if it does not hang on which elements pops of unknown outcome took.
// It takes O(n log n) for a bounded number of clients.
//
// Left out may be what may be left out of an UnorderedQueue.
//
// An element is on the stack for certain from the end of its push to the beginning of its pop. One
// of which that is never so is in nobody's way: it comes and goes in one moment. The others form
// groups, parted by the moments at which the stack may be empty. Within a group something is
// always there, so one element must lie below all others: its push began before any other one of
// the group ended, and its pop ended after any other one began. Any such element will do, since
// from a legal order in which it lies higher it can be taken out, and put below the rest. Without
// it the rest forms groups again. (Abdulla, Aiswarya, Atig, Jonsson and others use the same
// structure: "Efficient linearizability monitoring for stacks, queues, sets and multisets", 2025.)
//
// Where something was pushed twice, see decideTwins.
func (m Stack) Decide(ops []history.Op) (model.Decision, bool) {
	q, wrong, applies := newQueueStory(ops)
	if !applies {
		return decideTwins(ops, byHeight(), m.Decide)
	}
	if wrong != nil {
		return verdictOf(wrong), applies
	}
	generous := q.generously(ops, q.elements)
	if d := newPiling(ops, generous).decide(q, generous); !d.Legal || len(q.lost) == 0 {
		return d, true
	}
	taken := q.buriedTaken(ops)
	d := newPiling(ops, taken).decide(q, taken)
	return d, d.Legal
}

// buriedTaken hands out the elements that no pop returned, those first that have to be gone first, as
// neededTaken does. An element has to be gone before the end of each pop that found nothing, or something
// that lay below it for certain, and that can only have begun once the element was there for certain. Here
// the pop that nobody heard of must have taken 2, although 3 was pushed later:
//
//	push 1   |--|
//	push 2        |--|
//	pop (unknown)       |---
//	pop = 1               |--|
//	push 3                     |--|
func (q queueStory) buriedTaken(ops []history.Op) []queued {
	ends := newEarliest(len(ops))
	for _, i := range q.empties {
		ends.add(i, ops[i].Complete)
	}
	below := slices.DeleteFunc(slices.Clone(q.elements), func(e queued) bool { return e.dequeue == nowhere })
	slices.SortFunc(below, func(a, b queued) int { return cmp.Compare(a.entered, b.entered) })
	var needs []need
	for i, e := range q.elements { // by the beginning of the push
		for ; len(below) > 0 && below[0].entered < ops[e.enqueue].Invoke; below = below[1:] {
			ends.add(below[0].dequeue, ops[below[0].dequeue].Complete)
		}
		if by := ends.from(firstBehind(ops, e.entered)); e.dequeue == nowhere && by != history.Never {
			needs = append(needs, need{i, by})
		}
	}
	return q.handTo(ops, needs, q.elements)
}

// piling finds which element of a stack lies below which.
type piling struct {
	ops      []history.Op
	elements []queued // by the end of the push
	// certain is when each is on the stack for certain, from a moment to before another one.
	certain []stretch
	blocks  []block   // of the elements that are there for certain at some moment
	left    skips     // the elements that have no block yet, by number
	there   *presence // of the elements left, by moment
	pushes  *pushes   // of the elements left
	stuck   []int     // elements of a group none of which can be the lowest; empty if there is none
}

// stretch is a time from a moment to before another one.
type stretch struct{ from, until int }

// block is the time of a group of which an element is the lowest.
type block struct {
	stretch
	depth int // how many blocks are around it; nowhere for an element that is in nobody's way
}

func newPiling(ops []history.Op, elements []queued) *piling {
	p := &piling{
		ops: ops, elements: slices.Clone(elements), certain: make([]stretch, len(elements)), blocks: make([]block, len(elements)),
		left: newSkips(len(elements)), there: newPresence(len(ops) + 1), pushes: newPushes(len(ops)),
	}
	slices.SortFunc(p.elements, func(a, b queued) int { return cmp.Compare(a.entered, b.entered) })
	for i, e := range p.elements {
		p.blocks[i].depth = nowhere
		p.certain[i] = stretch{firstBehind(ops, e.entered), len(ops)}
		if taker := e.taker(); taker != nowhere {
			p.certain[i].until = taker
		}
		if s := p.certain[i]; s.from < s.until {
			p.there.add(s, 1)
			p.pushes.set(e.enqueue, i, s.from)
		} else {
			p.left.skip(i)
		}
	}
	p.pile()
	return p
}

// pile takes the lowest element out of each group until none is left, or a group has none.
func (p *piling) pile() {
	type group struct {
		first int // element
		block
	}
	var groups []group
	part := func(first int, s stretch, depth int) {
		for first = p.left.from(first); first < len(p.elements) && p.certain[first].from < s.until; {
			from := p.certain[first].from
			g := group{first, block{stretch{from, p.there.firstFree(from)}, depth}}
			groups = append(groups, g)
			next, _ := slices.BinarySearchFunc(p.certain, g.until, func(s stretch, at int) int { return cmp.Compare(s.from, at) })
			first = p.left.from(next)
		}
	}
	part(0, stretch{0, len(p.ops) + 1}, 0)
	for len(groups) > 0 {
		g := groups[len(groups)-1]
		groups = groups[:len(groups)-1]
		lowest := p.lowest(g.stretch)
		if lowest == nowhere {
			p.stuck = p.chain(g.first, g.until)
			return
		}
		p.blocks[lowest] = g.block
		p.left.skip(lowest)
		p.there.add(p.certain[lowest], -1)
		p.pushes.set(p.elements[lowest].enqueue, lowest, nowhere)
		part(g.first, g.stretch, g.depth+1)
	}
}

// lowest returns an element of a group whose push began before any other of its elements was
// there for certain, and whose pop ended after all others may have gone; nowhere if there is
// none. As many pushes as there are clients can have begun by then without having ended before.
func (p *piling) lowest(group stretch) int {
	for i := range p.pushes.across(group.from) {
		e := p.elements[i]
		if p.certain[i].until <= group.until && (e.dequeue == nowhere || !endedBy(p.ops, e.dequeue, group.until)) {
			return i
		}
	}
	return nowhere
}

// chain returns as few elements of a group as cover all of its time: none of them can be the
// lowest of these, if none of the group can.
func (p *piling) chain(first, until int) []int {
	all := []int{first}
	for at := p.certain[first].until; at < until; {
		best := first
		for i := p.left.from(first); i < len(p.elements) && p.certain[i].from <= at; i = p.left.from(i + 1) {
			if p.certain[i].until > p.certain[best].until {
				best = i
			}
		}
		all, first, at = append(all, best), best, p.certain[best].until
	}
	return all
}

func (p *piling) decide(q queueStory, elements []queued) model.Decision {
	if len(p.stuck) == 0 {
		return q.decideEmpties(p.ops, elements)
	}
	proof := make([]int, len(p.stuck))
	names := make([]string, len(p.stuck))
	for k, i := range p.stuck {
		proof[k] = p.elements[i].enqueue
		names[k] = p.ops[proof[k]].In.Value.String()
	}
	return refuted(entire(p.ops, proof...), "one of %s was on the stack at any time, but none of them can have come before the others and gone after them", strings.Join(names, ", "))
}

// Kinds of what happens to a stack at one moment, in their order.
const (
	leavesBlock momentKind = iota // the innermost first
	findsNone
	passes      // comes and goes
	entersBlock // the outermost first
	passesAfter // comes and goes before the next moment
)

// Order returns the order in which each element comes as its block begins, and goes as that ends,
// see Decide. One that is in nobody's way comes and goes at once: at a moment, if there is one at
// which both its operations are open, else just before the one at which its pop began.
func (m Stack) Order(ops []history.Op) []int {
	q, _, distinct := newQueueStory(ops)
	if !distinct {
		return m.Order(toldApart(ops, byHeight(), m.Decide))
	}
	p := newPiling(ops, q.buriedTaken(ops))
	var moments []moment
	free := newSkips(len(ops)) // the moments at which nothing is on the stack for certain
	for _, s := range p.certain {
		free.skipAll(min(s.from, len(ops)), s.until)
	}
	for _, i := range q.empties {
		moments = append(moments, moment{at: free.from(i), kind: findsNone, op: i})
	}
	for i, e := range p.elements {
		in, out := moment{op: e.enqueue, turn: 2 * i}, moment{op: e.taker(), turn: 2*i + 1}
		switch b := p.blocks[i]; {
		case b.depth != nowhere:
			in.at, in.kind, in.turn = b.from-1, entersBlock, b.depth
			out.at, out.kind, out.turn = b.until, leavesBlock, -b.depth
		case out.op == nowhere: // its push had not ended when everything else had
			in.at, in.kind = len(ops), passes
		case p.certain[i].from == out.op:
			in.at, in.kind = out.op-1, passesAfter
			out.at, out.kind = in.at, in.kind
		default:
			in.at, in.kind = max(e.enqueue, out.op), passes
			out.at, out.kind = in.at, in.kind
		}
		moments = append(moments, in)
		if out.op != nowhere {
			moments = append(moments, out)
		}
	}
	return inTime(moments)
}
