package models

import (
	"errors"
	"fmt"
	"math"

	"senkei/checker/model"
	"senkei/checker/models/internal/dict"
	"senkei/checker/models/internal/inspect"
	"senkei/checker/models/internal/queue"
	"senkei/history"
)

// PriorityQueue is a min-priority queue of integers that allows duplicates and starts empty. A dequeue that
// returns Absent found it empty. A drain repeatedly removes the smallest element until none is left.
//
// The state is an immutable map, and an enqueue or dequeue costs one update of that map. A dequeue also scans
// all elements.
type PriorityQueue struct{ elementwise }

var (
	_ model.Decider[PriorityQueueState]   = PriorityQueue{}
	_ model.Composite[PriorityQueueState] = PriorityQueue{}
	_ model.Hinter[PriorityQueueState]    = PriorityQueue{}
)

// PriorityQueueState holds the count of each element.
type PriorityQueueState struct {
	dict   dict.Map
	drains drainProgress
}

// String returns the elements in unspecified order, such as "{1, 2, 2}".
func (s PriorityQueueState) String() string {
	var items []history.Value
	for v := range s.dict.All() {
		for range s.dict.Count(v) {
			items = append(items, v)
		}
	}
	return formatElements("{", items, "}")
}

// least returns the smallest element, or Absent if the queue is empty.
func (s PriorityQueueState) least() history.Value {
	found, smallest := history.Value(history.Absent), int64(0)
	for v := range s.dict.All() {
		if n, _ := inspect.ParseInt(v, math.MaxInt64); found == history.Absent || n < smallest {
			found, smallest = v, n
		}
	}
	return found
}

func (PriorityQueue) ID() string   { return "priority-queue" }
func (PriorityQueue) Name() string { return "priority queue" }

// Admit accepts enqueue of an integer, dequeue and drain.
func (PriorityQueue) Admit(in history.Input) error {
	if _, ok := inspect.ParseInt(in.Value, math.MaxInt64); in.F == history.Enqueue && !ok {
		return errors.New("an element of a priority queue is a whole number; the smallest comes first")
	}
	return admitOnly(in, history.Enqueue, history.Dequeue, history.Drain)
}

// Read preprocesses a history before it is checked (see model.Reader). It marks every drain, an operation that
// empties the queue, as non-atomic. The checker then treats the drain as a series of dequeues, each of which
// takes the smallest element.
func (PriorityQueue) Read(ops []history.Op) []history.Op { return model.Gradual(ops) }

func (q PriorityQueue) Hints() model.Hints[PriorityQueueState] {
	return model.Hints[PriorityQueueState]{
		Kind:       removalKind,
		StateBytes: func(s PriorityQueueState) int { return s.dict.Bytes() + s.drains.bytes() },
		Removable:  inspect.MarkIf(isEmptyRemoval),
	}
}

func (PriorityQueue) Init() PriorityQueueState { return PriorityQueueState{} }

// Step applies op. An indeterminate dequeue removes the smallest element, if any.
func (PriorityQueue) Step(s PriorityQueueState, op history.Op) (next PriorityQueueState, ok bool) {
	switch op.In.F {
	case history.Enqueue:
		s.dict = s.dict.Add(op.In.Value, 1)
		return s, true
	case history.Dequeue:
		drains, inOrder := s.drains.recordDequeue(op.In)
		s.drains = drains
		least := s.least()
		matches := !inspect.IsAcked(op) || op.Out.Value == least
		ok = inOrder && matches
		if ok && least != history.Absent {
			s.dict = s.dict.Add(least, -1)
		}
		return s, ok
	case history.Drain:
		for v := range op.Out.Value.Elements() {
			if v != s.least() || v == history.Absent {
				return s, false
			}
			s.dict = s.dict.Add(v, -1)
		}
		return PriorityQueueState{drains: s.drains}, !inspect.IsAcked(op) || s.dict.Len() == 0
	default:
		panic(unsupportedFunc("priority queue", op.In))
	}
}

// Why returns the reason that Step refused op. It reports the actual smallest element.
func (PriorityQueue) Why(s PriorityQueueState, op history.Op) string {
	if !s.drains.allow(op.In) {
		return outOfOrderReason
	}
	if least := s.least(); least != history.Absent {
		return fmt.Sprintf("it returned %s but the smallest element was %s", op.Out.Value, least)
	}
	return fmt.Sprintf("it returned %s but the queue was empty", op.Out.Value)
}

// Decide implements [model.Decider]. It takes O(n log n) time. It may leave the history undecided, for example if the
// answer depends on a dequeue of unknown outcome.
func (PriorityQueue) Decide(ops []history.Op) (model.Decision, bool) {
	return queue.DecidePriority(ops)
}

// Order returns a linearization of a history that Decide has found legal.
func (PriorityQueue) Order(ops []history.Op) []int { return queue.OrderPriority(ops) }
