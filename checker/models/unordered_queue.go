package models

import (
	"fmt"

	"senkei/checker/model"
	"senkei/checker/models/internal/dict"
	"senkei/checker/models/internal/inspect"
	"senkei/checker/models/internal/queue"
	"senkei/history"
)

// UnorderedQueue is a multiset that returns its elements in any order and starts empty. A dequeue that
// returns Absent found the queue empty. A drain removes all elements at once. Set Shared.Drains to allow for
// clients that drain the queue one element at a time.
//
// An indeterminate dequeue may remove any element at any later time. Instead of guessing which element and
// when, the model counts these dequeues in the state. If a later dequeue finds the queue empty although the
// state holds two elements, the model concludes that two of the counted dequeues took them.
//
// The elements are kept in an immutable map, and an enqueue or dequeue costs one update of that map.
type UnorderedQueue struct {
	elementwise
	Shared
}

var (
	_ model.Hinter[UnorderedQueueState]    = UnorderedQueue{}
	_ model.Decider[UnorderedQueueState]   = UnorderedQueue{}
	_ model.Composite[UnorderedQueueState] = UnorderedQueue{}
)

// UnorderedQueueState holds the count of each element.
type UnorderedQueueState struct {
	counts  dict.Map
	size    int64 // the sum of the counts
	missing int64 // how many elements may have been taken by indeterminate dequeues
	drains  drainProgress
}

// String returns the elements, such as "{1, 2, 2}". If indeterminate dequeues may have taken some of them, it
// adds a remark such as "of which 1 may be gone".
func (s UnorderedQueueState) String() string {
	var items []history.Value
	for _, v := range s.counts.Keys() {
		for range s.count(v) {
			items = append(items, v)
		}
	}
	text := formatElements("{", items, "}")
	if s.missing > 0 {
		text += fmt.Sprintf(" of which %d may be gone", min(s.missing, s.size))
	}
	return text
}

func (s UnorderedQueueState) count(v history.Value) int64 { return s.counts.Count(v) }

// add changes the count of v by n.
func (s UnorderedQueueState) add(v history.Value, n int64) UnorderedQueueState {
	s.counts, s.size = s.counts.Add(v, n), s.size+n
	return s
}

func (UnorderedQueue) ID() string   { return "unordered-queue" }
func (UnorderedQueue) Name() string { return "unordered queue" }

// Admit accepts enqueue, dequeue and drain.
func (UnorderedQueue) Admit(in history.Input) error {
	return admitOnly(in, history.Enqueue, history.Dequeue, history.Drain)
}

func (q UnorderedQueue) Hints() model.Hints[UnorderedQueueState] {
	return model.Hints[UnorderedQueueState]{
		StateBytes: func(s UnorderedQueueState) int { return s.counts.Bytes() + s.drains.bytes() },
		// A dequeue that finds the queue empty can change this model's state, because Step then writes off the
		// remaining elements as taken by dequeues of unknown outcome. It is safe to drop all the same. Step can
		// write those elements off later, when another operation needs them to be gone.
		Removable: inspect.MarkIf(isEmptyRemoval),
	}
}

func (UnorderedQueue) Init() UnorderedQueueState { return UnorderedQueueState{} }

func (UnorderedQueue) Step(s UnorderedQueueState, op history.Op) (next UnorderedQueueState, ok bool) {
	switch op.In.F {
	case history.Enqueue:
		return s.add(op.In.Value, 1), true
	case history.Dequeue:
		drains, inOrder := s.drains.recordDequeue(op.In)
		s.drains = drains
		switch {
		case !inOrder:
			return s, false
		case !inspect.IsAcked(op):
			s.missing++
			return s, true
		case op.Out.Value == history.Absent:
			return s.observeEmpty()
		case s.count(op.Out.Value) == 0:
			return s, false
		default:
			return s.add(op.Out.Value, -1), true
		}
	case history.Drain:
		if !inspect.IsAcked(op) {
			return UnorderedQueueState{missing: s.missing, drains: s.drains}, true
		}
		return s.drain(op.Out.Value)
	default:
		panic(unsupportedFunc("unordered queue", op.In))
	}
}

// observeEmpty returns the state after an operation has found the queue empty.
//
// If s still lists elements, they must have been removed without our knowledge, by dequeues of unknown outcome.
// Each such dequeue accounts for one element, and ok is false if there are too few of them.
func (s UnorderedQueueState) observeEmpty() (next UnorderedQueueState, ok bool) {
	return UnorderedQueueState{missing: s.missing - s.size, drains: s.drains}, s.size <= s.missing
}

// drain applies a drain operation whose result is list. Any element of the queue that is missing from the
// result must have been taken by an indeterminate dequeue.
func (s UnorderedQueueState) drain(list history.Value) (next UnorderedQueueState, ok bool) {
	rest := s
	for v := range list.Elements() {
		if rest.count(v) == 0 {
			return s, false
		}
		rest = rest.add(v, -1)
	}
	next, ok = rest.observeEmpty()
	if !ok || !inspect.IsListOrAbsent(list) {
		return s, false
	}
	return next, true
}

// Why returns the reason that Step refused op. It reports the queue's actual contents.
func (UnorderedQueue) Why(s UnorderedQueueState, op history.Op) string {
	if !s.drains.allow(op.In) {
		return outOfOrderReason
	}
	if op.In.F == history.Dequeue && op.Out.Value != history.Absent {
		return fmt.Sprintf("it returned %s, which was not in the queue", op.Out.Value)
	}
	return fmt.Sprintf("it returned %s but the queue held %s", op.Out.Value, s)
}

// Decide implements [model.Decider]. It takes O(n log n) time if no element was enqueued twice.
func (UnorderedQueue) Decide(ops []history.Op) (model.Decision, bool) {
	return queue.DecideUnordered(ops)
}

// Order returns a linearization of a history that Decide has found legal.
func (UnorderedQueue) Order(ops []history.Op) []int { return queue.OrderUnordered(ops) }
