package inspect

import "senkei/history"

// IsAcked reports whether op was acknowledged, so that its result constrains the model.
func IsAcked(op history.Op) bool { return op.Outcome == history.OK }

// IsRefusedCAS reports whether op is a compare-and-set that is known not to have swapped.
func IsRefusedCAS(op *history.Op) bool {
	return op.In.F == history.CAS && op.Outcome == history.OK && !op.Out.Swapped
}

// MaySwap reports whether op is a compare-and-set that swapped or was not acknowledged.
func MaySwap(op *history.Op) bool { return op.In.F == history.CAS && !IsRefusedCAS(op) }

// IsUnackedRead reports whether op is a read that was not acknowledged.
func IsUnackedRead(op *history.Op) bool { return op.In.F == history.Read && op.Outcome != history.OK }

// IsReadOnly reports whether op is a read or a refused compare-and-set.
func IsReadOnly(op *history.Op) bool {
	return op.In.F == history.Read || IsRefusedCAS(op)
}

// IsInsertion reports whether op is an enqueue or a push.
func IsInsertion(op history.Op) bool { return op.In.F == history.Enqueue || op.In.F == history.Push }

// IsRemoval reports whether op is a dequeue or a pop.
func IsRemoval(op history.Op) bool { return op.In.F == history.Dequeue || op.In.F == history.Pop }

// AddsElement reports whether operations of type f put an element into a collection.
func AddsElement(f history.Func) bool {
	return f == history.Enqueue || f == history.Push || f == history.Add || f == history.Append
}

// Precedes reports whether the first operation had ended when the second began.
func Precedes(a, b history.Op) bool { return a.Complete < b.Invoke }

// Deadline returns the time by which op must have taken effect: its completion if it was
// acknowledged, and otherwise history.Never.
func Deadline(op history.Op) int {
	if op.Outcome == history.OK {
		return op.Complete
	}
	return history.Never
}
