package models

import (
	"fmt"

	"senkei/checker/model"
	"senkei/checker/models/internal/dict"
	"senkei/checker/models/internal/inspect"
	"senkei/checker/models/internal/queue"
	"senkei/history"
)

// FIFOQueue is a first-in, first-out queue that starts empty. A dequeue that returns Absent found it empty. A
// drain removes all elements at once. Set Shared.Drains to allow for clients that drain the queue one element
// at a time.
//
// The state is an immutable map, and an enqueue or dequeue costs one update of that map.
type FIFOQueue struct {
	elementwise
	Shared
}

var (
	_ model.Hinter[FIFOQueueState]    = FIFOQueue{}
	_ model.Decider[FIFOQueueState]   = FIFOQueue{}
	_ model.Composite[FIFOQueueState] = FIFOQueue{}
)

// FIFOQueueState holds the elements, keyed by the sequence numbers of their enqueues.
type FIFOQueueState struct {
	elements   dict.Map
	head, tail int64 // sequence numbers of the oldest element and of the next one to be enqueued
	drains     drainProgress
}

// String returns the elements, the oldest one first, such as "[1, 2]".
func (s FIFOQueueState) String() string {
	var items []history.Value
	for n := s.head; n < s.tail; n++ {
		items = append(items, s.elements.At(n))
	}
	return formatElements("[", items, "]")
}

func (s FIFOQueueState) pop() FIFOQueueState {
	if s.head == s.tail {
		return s
	}
	s.elements = s.elements.Remove(history.Int(s.head))
	s.head++
	return s
}

func (FIFOQueue) ID() string   { return "fifo-queue" }
func (FIFOQueue) Name() string { return "FIFO queue" }

// Admit accepts enqueue, dequeue and drain.
func (FIFOQueue) Admit(in history.Input) error {
	return admitOnly(in, history.Enqueue, history.Dequeue, history.Drain)
}

func (FIFOQueue) Hints() model.Hints[FIFOQueueState] {
	return model.Hints[FIFOQueueState]{
		Kind:       removalKind,
		StateBytes: func(s FIFOQueueState) int { return s.elements.Bytes() + s.drains.bytes() },
		Removable:  inspect.MarkIf(isEmptyRemoval),
	}
}

func (FIFOQueue) Init() FIFOQueueState { return FIFOQueueState{} }

// Step applies op. An indeterminate dequeue removes the oldest element, if any.
func (FIFOQueue) Step(s FIFOQueueState, op history.Op) (next FIFOQueueState, ok bool) {
	switch op.In.F {
	case history.Enqueue:
		s.elements = s.elements.Put(history.Int(s.tail), op.In.Value)
		s.tail++
		return s, true
	case history.Dequeue:
		drains, inOrder := s.drains.recordDequeue(op.In)
		s.drains = drains
		// An empty queue yields Absent here, which is also what a dequeue returns when it finds nothing.
		matches := !inspect.IsAcked(op) || op.Out.Value == s.elements.At(s.head)
		return s.pop(), inOrder && matches
	case history.Drain:
		return FIFOQueueState{head: s.tail, tail: s.tail, drains: s.drains}, !inspect.IsAcked(op) || s.equals(op.Out.Value)
	default:
		panic(unsupportedFunc("FIFO queue", op.In))
	}
}

// equals reports whether list holds exactly the queue's elements, in order. Absent matches the
// empty queue.
func (s FIFOQueueState) equals(list history.Value) bool {
	n := s.head
	for v := range list.Elements() {
		if n == s.tail || v != s.elements.At(n) {
			return false
		}
		n++
	}
	return n == s.tail && inspect.IsListOrAbsent(list)
}

// Why returns the reason that Step refused op. It reports the queue's actual contents.
func (FIFOQueue) Why(s FIFOQueueState, op history.Op) string {
	switch {
	case !s.drains.allow(op.In):
		return outOfOrderReason
	case op.In.F == history.Drain:
		return fmt.Sprintf("it returned %s but the queue held %s", op.Out.Value, s)
	case s.head == s.tail:
		return fmt.Sprintf("it returned %s but the queue was empty", op.Out.Value)
	default:
		return fmt.Sprintf("it returned %s but the oldest element was %s", op.Out.Value, s.elements.At(s.head))
	}
}

// Decide implements [model.Decider]. It takes O(n log n) time if no element was enqueued twice, and otherwise runs a
// specialized search.
func (FIFOQueue) Decide(ops []history.Op) (model.Decision, bool) { return queue.DecideFIFO(ops) }

// Order returns a linearization of a history that Decide has found legal.
func (FIFOQueue) Order(ops []history.Op) []int { return queue.OrderFIFO(ops) }
