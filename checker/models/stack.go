package models

import (
	"fmt"

	"senkei/checker/model"
	"senkei/checker/models/internal/dict"
	"senkei/checker/models/internal/inspect"
	"senkei/checker/models/internal/queue"
	"senkei/history"
)

// Stack is a last-in, first-out stack that starts empty. A pop that returns Absent found it empty.
//
// The state is an immutable map, and a push or pop costs one update of that map.
type Stack struct{ elementwise }

var (
	_ model.Decider[StackState]   = Stack{}
	_ model.Composite[StackState] = Stack{}
	_ model.Hinter[StackState]    = Stack{}
)

// StackState holds the elements, keyed by their height. The bottom element has height 1.
type StackState struct{ dict dict.Map }

// String returns the elements, the top one first, such as "[2, 1]".
func (s StackState) String() string {
	var items []history.Value
	for height := s.dict.Len(); height > 0; height-- {
		items = append(items, s.dict.At(int64(height)))
	}
	return formatElements("[", items, "]")
}

func (Stack) ID() string   { return "stack" }
func (Stack) Name() string { return "stack" }

// Admit accepts push and pop.
func (Stack) Admit(in history.Input) error { return admitOnly(in, history.Push, history.Pop) }

func (Stack) Hints() model.Hints[StackState] {
	return model.Hints[StackState]{
		Kind:       removalKind,
		StateBytes: func(s StackState) int { return s.dict.Bytes() },
		Removable:  inspect.MarkIf(isEmptyRemoval),
	}
}

func (Stack) Init() StackState { return StackState{} }

// Step applies op. An indeterminate pop removes the top element, if any.
func (Stack) Step(s StackState, op history.Op) (next StackState, ok bool) {
	top := s.dict.Len()
	switch op.In.F {
	case history.Push:
		return StackState{s.dict.Put(history.Int(int64(top+1)), op.In.Value)}, true
	case history.Pop:
		// On an empty stack, At returns Absent. That matches the result of a pop that finds nothing.
		ok = !inspect.IsAcked(op) || op.Out.Value == s.dict.At(int64(top))
		if top > 0 && ok {
			return StackState{s.dict.Remove(history.Int(int64(top)))}, true
		}
		return s, ok
	default:
		panic(unsupportedFunc("stack", op.In))
	}
}

// Why returns the reason that Step refused op. It reports the actual top element.
func (Stack) Why(s StackState, op history.Op) string {
	if s.dict.Len() == 0 {
		return fmt.Sprintf("it returned %s but the stack was empty", op.Out.Value)
	}
	return fmt.Sprintf("it returned %s but %s was on top", op.Out.Value, s.dict.At(int64(s.dict.Len())))
}

// Decide implements [model.Decider]. It takes O(n log n) time for a bounded number of clients. It may leave the
// history undecided, for example if the answer depends on a pop of unknown outcome.
func (Stack) Decide(ops []history.Op) (model.Decision, bool) { return queue.DecideStack(ops) }

// Order returns a linearization of a history that Decide has found legal.
func (Stack) Order(ops []history.Op) []int { return queue.OrderStack(ops) }
