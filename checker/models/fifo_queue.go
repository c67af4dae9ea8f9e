package models

import (
	"fmt"

	"senkei/checker/model"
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
	elements   dict
	head, tail int64 // sequence numbers of the oldest element and of the next one to be enqueued
	drains     drainProgress
}

// String returns the elements, the oldest one first, such as "[1, 2]".
func (s FIFOQueueState) String() string {
	var items []history.Value
	for n := s.head; n < s.tail; n++ {
		items = append(items, s.elements.at(n))
	}
	return formatElements("[", items, "]")
}

func (s FIFOQueueState) pop() FIFOQueueState {
	if s.head == s.tail {
		return s
	}
	s.elements = s.elements.remove(history.Int(s.head))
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
		StateBytes: func(s FIFOQueueState) int { return s.elements.bytes() + s.drains.bytes() },
		Removable:  markIf(isEmptyRemoval),
	}
}

func (FIFOQueue) Init() FIFOQueueState { return FIFOQueueState{} }

// Step applies op. An indeterminate dequeue removes the oldest element, if any.
func (FIFOQueue) Step(s FIFOQueueState, op history.Op) (next FIFOQueueState, ok bool) {
	switch op.In.F {
	case history.Enqueue:
		s.elements = s.elements.put(history.Int(s.tail), op.In.Value)
		s.tail++
		return s, true
	case history.Dequeue:
		drains, inOrder := s.drains.recordDequeue(op.In)
		s.drains = drains
		// An empty queue yields Absent here, which is also what a dequeue returns when it finds nothing.
		matches := !isAcked(op) || op.Out.Value == s.elements.at(s.head)
		return s.pop(), inOrder && matches
	case history.Drain:
		return FIFOQueueState{head: s.tail, tail: s.tail, drains: s.drains}, !isAcked(op) || s.equals(op.Out.Value)
	default:
		panic(unsupportedFunc("FIFO queue", op.In))
	}
}

// equals reports whether list holds exactly the queue's elements, in order. Absent matches the
// empty queue.
func (s FIFOQueueState) equals(list history.Value) bool {
	n := s.head
	for v := range list.Elements() {
		if n == s.tail || v != s.elements.at(n) {
			return false
		}
		n++
	}
	return n == s.tail && isListOrAbsent(list)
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
		return fmt.Sprintf("it returned %s but the oldest element was %s", op.Out.Value, s.elements.at(s.head))
	}
}

// isEmptyRemoval reports whether op is a dequeue or pop that found the collection empty. Such an operation removes
// nothing, so a legal history stays legal without it.
func isEmptyRemoval(op *history.Op) bool {
	return isRemoval(*op) && isAcked(*op) && op.Out.Value == history.Absent
}

// removalKind tells the search which operations on a queue or stack are read-only (see model.Hints.Kind).
// These are the dequeues and pops that found nothing to remove.
func removalKind(op *history.Op) model.Kind {
	// A dequeue that finds nothing normally leaves the state unchanged. The exception is the last dequeue of a
	// client that empties the queue in a loop (a non-atomic drain), because the state records how far each such
	// loop has got. Those dequeues carry the drain's ID in In.Expect, so require that field to be unset.
	if isEmptyRemoval(op) && op.In.Expect == history.Absent {
		return model.Finds
	}
	return model.Transforms
}
