package models

import (
	"fmt"

	"senkei/checker/model"
	"senkei/history"
)

// UnorderedQueue gives its elements back in any order, each as often as it came. It begins
// empty. A dequeue that returns nothing found it empty, and a drain takes all elements at
// one moment, unless Shared says otherwise.
//
// A dequeue of unknown outcome takes an element that nobody saw. It may take effect at any
// later time, so the model does not guess which one and when: it remembers that one more
// element may be missing, and uses that up where the queue was seen to hold less.
//
// An operation costs what a dict's put or remove does.
type UnorderedQueue struct {
	elementwise
	Shared
}

var (
	_ model.Hinter[UnorderedQueueState]    = UnorderedQueue{}
	_ model.Decider[UnorderedQueueState]   = UnorderedQueue{}
	_ model.Composite[UnorderedQueueState] = UnorderedQueue{}
)

// UnorderedQueueState holds how often each element is there.
type UnorderedQueueState struct {
	counts  dict
	size    int64 // the sum of the counts
	missing int64 // how many elements dequeues of unknown outcome may have taken
	turns   turns
}

// String returns the elements, such as "{1, 2, 2}", and how many of them may be gone.
func (s UnorderedQueueState) String() string {
	var items []history.Value
	for _, v := range s.counts.keys() {
		for range s.count(v) {
			items = append(items, v)
		}
	}
	text := enumerate("{", items, "}")
	if s.missing > 0 {
		text += fmt.Sprintf(" of which %d may be gone", min(s.missing, s.size))
	}
	return text
}

func (s UnorderedQueueState) count(v history.Value) int64 { return s.counts.count(v) }

// add changes the count of v by n.
func (s UnorderedQueueState) add(v history.Value, n int64) UnorderedQueueState {
	s.counts, s.size = s.counts.plus(v, n), s.size+n
	return s
}

func (UnorderedQueue) ID() string   { return "unordered-queue" }
func (UnorderedQueue) Name() string { return "unordered queue" }

// Admit knows enqueue, dequeue and drain.
func (UnorderedQueue) Admit(in history.Input) error {
	return only(in, history.Enqueue, history.Dequeue, history.Drain)
}

func (m UnorderedQueue) Hints() model.Hints[UnorderedQueueState] {
	return model.Hints[UnorderedQueueState]{StateBytes: func(s UnorderedQueueState) int { return s.counts.bytes() + s.turns.bytes() }, Removable: marking(foundEmpty)}
}

func (UnorderedQueue) Init() UnorderedQueueState { return UnorderedQueueState{} }

func (UnorderedQueue) Step(s UnorderedQueueState, op history.Op) (next UnorderedQueueState, ok bool) {
	switch op.In.F {
	case history.Enqueue:
		return s.add(op.In.Value, 1), true
	case history.Dequeue:
		turns, inTurn := s.turns.after(op.In)
		s.turns = turns
		switch {
		case !inTurn:
			return s, false
		case !told(op):
			s.missing++
			return s, true
		case op.Out.Value == history.Absent:
			return s.empty(s.size)
		case s.count(op.Out.Value) == 0:
			return s, false
		default:
			return s.add(op.Out.Value, -1), true
		}
	case history.Drain:
		if !told(op) {
			return UnorderedQueueState{missing: s.missing, turns: s.turns}, true
		}
		return s.drain(op.Out.Value)
	default:
		panic(foreign("unordered queue", op.In))
	}
}

// empty takes all elements. That is legal if gone of them can have been missing.
func (s UnorderedQueueState) empty(gone int64) (next UnorderedQueueState, ok bool) {
	return UnorderedQueueState{missing: s.missing - gone, turns: s.turns}, gone <= s.missing
}

// drain takes the elements of the list, and those that are missing.
func (s UnorderedQueueState) drain(list history.Value) (next UnorderedQueueState, ok bool) {
	rest := s
	for v := range list.Elements() {
		if rest.count(v) == 0 {
			return s, false
		}
		rest = rest.add(v, -1)
	}
	if next, ok = rest.empty(rest.size); !ok || !list.IsList() && list != history.Absent {
		return s, false
	}
	return next, true
}

// Why says what the queue held.
func (UnorderedQueue) Why(s UnorderedQueueState, op history.Op) string {
	if !s.turns.allow(op.In) {
		return tooLate
	}
	if op.In.F == history.Dequeue && op.Out.Value != history.Absent {
		return fmt.Sprintf("it returned %s, which was not in the queue", op.Out.Value)
	}
	return fmt.Sprintf("it returned %s but the queue held %s", op.Out.Value, s)
}

// Decide applies if nothing was enqueued twice, where enqueues of unknown outcome count only if
// their element came out. It takes O(n log n).
//
// Left out may be every dequeue and drain that found nothing, and an element with all of its
// operations. So may a dequeue of unknown outcome, if each element that stays was returned by a
// dequeue that stays, or if it began after every dequeue of known outcome that stays had ended.
// (What it took is left out as well, or is in nobody's way.)
//
// Elements do not touch each other, but for the dequeues that found nothing, and the drains. An
// element is in the queue for certain from the end of its enqueue to the beginning of its dequeue.
// A dequeue can have found nothing if and only if these times do not cover all of its own: at
// the moment that is left, every element can have gone already, or be still to come. (Lee
// and Mathur, "Efficient decrease-and-conquer linearizability monitoring", OOPSLA 2025,
// reach the same bound in another way.) The same holds for a drain and what it did not take, see
// settle.
//
// handOut gives the elements that no dequeue returned to the dequeues of unknown outcome.
//
// Where something was enqueued twice, see decideTwins.
func (UnorderedQueue) Decide(ops []history.Op) (model.Decision, bool) {
	if d, applies := decideGradual(ops, decideUnordered); applies {
		return d, true
	}
	return decideDequeues(ops, func(ops []history.Op) (model.Decision, bool) {
		return decideTwins(ops, ofEqual, decideUnordered)
	})
}

func decideUnordered(ops []history.Op) (model.Decision, bool) { return decideQueue(ops, false) }

// Order returns the order in which each element that was in the queue for certain comes as
// late and goes as early as it can; each other one is taken at once, as soon as both its
// operations have begun. Then only the former are there at the moments that are found for the
// dequeues that returned nothing, and those are chosen between them. A dequeue of unknown
// outcome stands in the order if it was handed an element, see handOut.
func (UnorderedQueue) Order(ops []history.Op) []int {
	if order := orderGradual(ops, orderUnordered); order != nil {
		return order
	}
	return orderDequeues(ops, func(ops []history.Op) []int { return orderUnordered(toldApart(ops, ofEqual, decideUnordered)) })
}

// orderUnordered returns nil where decideUnordered does not apply.
func orderUnordered(ops []history.Op) []int {
	ops, q, ok := explained(ops, false)
	if !ok {
		return nil
	}
	elements, _ := q.settle(ops)
	moments := q.emptyMoments(ops, elements)
	for _, e := range elements {
		in, out := q.of(e.entered, 0), q.of(e.taken, e.turn)
		if out < in {
			out = max(q.of(ops[e.enqueue].Invoke, 0), out)
			in = out
		}
		moments = append(moments, moment{at: in, kind: comesIn, op: e.enqueue})
		if taker := e.taker(); taker != nowhere && e.turn == 0 { // a drain stands there already
			moments = append(moments, moment{at: out, kind: goesOut, op: taker})
		}
	}
	return inTime(moments)
}
