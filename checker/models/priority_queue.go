package models

import (
	"errors"
	"fmt"
	"math"

	"senkei/checker/model"
	"senkei/history"
)

// PriorityQueue gives back the smallest element first; elements are whole numbers, and may come
// more than once. It begins empty. A dequeue that returns nothing found it empty. A drain takes the
// smallest element again and again until there is none.
//
// An operation costs what a dict's put or remove does, and a dequeue as many steps as there are
// elements.
type PriorityQueue struct{ elementwise }

var (
	_ model.Decider[PriorityQueueState]   = PriorityQueue{}
	_ model.Composite[PriorityQueueState] = PriorityQueue{}
	_ model.Hinter[PriorityQueueState]    = PriorityQueue{}
)

// PriorityQueueState holds how often each element is there.
type PriorityQueueState struct {
	dict  dict
	turns turns
}

// String returns the elements without their order, such as "{1, 2, 2}".
func (s PriorityQueueState) String() string {
	var items []history.Value
	for v := range s.dict.all() {
		for range s.dict.count(v) {
			items = append(items, v)
		}
	}
	return enumerate("{", items, "}")
}

// least returns the smallest element; Absent where there is none.
func (s PriorityQueueState) least() history.Value {
	found, smallest := history.Value(history.Absent), int64(0)
	for v := range s.dict.all() {
		if n, _ := whole(v, math.MaxInt64); found == history.Absent || n < smallest {
			found, smallest = v, n
		}
	}
	return found
}

func (PriorityQueue) ID() string   { return "priority-queue" }
func (PriorityQueue) Name() string { return "priority queue" }

// Admit knows enqueue of a whole number, dequeue and drain.
func (PriorityQueue) Admit(in history.Input) error {
	if _, ok := whole(in.Value, math.MaxInt64); in.F == history.Enqueue && !ok {
		return errors.New("an element of a priority queue is a whole number; the smallest comes first")
	}
	return only(in, history.Enqueue, history.Dequeue, history.Drain)
}

// Read takes every drain for its dequeues: at one moment or not, the smallest element goes first.
func (PriorityQueue) Read(ops []history.Op) []history.Op { return model.Gradual(ops) }

func (m PriorityQueue) Hints() model.Hints[PriorityQueueState] {
	return model.Hints[PriorityQueueState]{Kind: kindOfTaking, StateBytes: func(s PriorityQueueState) int { return s.dict.bytes() + s.turns.bytes() }, Removable: marking(foundEmpty)}
}

func (PriorityQueue) Init() PriorityQueueState { return PriorityQueueState{} }

// Step applies op. Of unknown outcome, a dequeue takes the smallest element if there is one.
func (PriorityQueue) Step(s PriorityQueueState, op history.Op) (next PriorityQueueState, ok bool) {
	switch op.In.F {
	case history.Enqueue:
		s.dict = s.dict.plus(op.In.Value, 1)
		return s, true
	case history.Dequeue:
		turns, inTurn := s.turns.after(op.In)
		s.turns = turns
		least := s.least()
		if ok = inTurn && (!told(op) || op.Out.Value == least); ok && least != history.Absent {
			s.dict = s.dict.plus(least, -1)
		}
		return s, ok
	case history.Drain:
		for v := range op.Out.Value.Elements() {
			if v != s.least() || v == history.Absent {
				return s, false
			}
			s.dict = s.dict.plus(v, -1)
		}
		return PriorityQueueState{turns: s.turns}, !told(op) || s.dict.size == 0
	default:
		panic(foreign("priority queue", op.In))
	}
}

// Why says what the smallest element was.
func (PriorityQueue) Why(s PriorityQueueState, op history.Op) string {
	if !s.turns.allow(op.In) {
		return tooLate
	}
	if least := s.least(); least != history.Absent {
		return fmt.Sprintf("it returned %s but the smallest element was %s", op.Out.Value, least)
	}
	return fmt.Sprintf("it returned %s but the queue was empty", op.Out.Value)
}
