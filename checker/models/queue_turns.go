package models

import (
	"senkei/checker/model"
	"senkei/history"
)

// Shared is embedded in a queue model, and says what a drain means when it overlaps other drains or dequeues.
// An atomic drain takes all elements at once. A gradual drain dequeues until it finds the queue empty, so it
// may share the elements with other clients.
type Shared struct {
	// Drains allows a drain to be a sequence of dequeues instead of one atomic step. That makes a difference
	// only if some drain overlaps a dequeue or another drain. In such a history, every drain is checked as a
	// sequence of dequeues.
	Drains bool
}

// Read preprocesses a history before it is checked (see model.Reader). If s allows non-atomic drains, and
// some drain overlaps a dequeue or another drain, Read marks every drain to be checked as a sequence of
// dequeues. Otherwise it returns ops unchanged.
func (s Shared) Read(ops []history.Op) []history.Op {
	if s.Drains && model.SharesDrains(ops) {
		return model.Gradual(ops)
	}
	return ops
}

// drainProgress is the part of a queue's state that keeps the dequeues of a non-atomic drain in order. Such a
// drain is checked as a sequence of numbered dequeues.
//
// For each drain, drainProgress records the number of the last dequeue that was applied, and allows only
// higher numbers. Numbers may be skipped, because the checker also checks excerpts of a history, which can
// lack some of a drain's dequeues.
type drainProgress struct{ latest dict }

// allow reports whether the given dequeue may come next. The dequeues of a drain must go in
// order: after its third dequeue, only the fourth or a later one is allowed. A dequeue outside a drain is
// always allowed.
func (t drainProgress) allow(in history.Input) bool {
	drain, turn := model.TurnOf(in)
	return drain == history.Absent || t.latest.count(drain) < turn
}

// after returns a copy of t which records that the given dequeue has been applied. inOrder is false if the
// dequeue comes too late, because a later dequeue of the same drain has already been applied.
func (t drainProgress) after(in history.Input) (next drainProgress, inOrder bool) {
	drain, turn := model.TurnOf(in)
	if drain == history.Absent {
		return t, true
	}
	if !t.allow(in) {
		return t, false
	}
	return drainProgress{t.latest.put(drain, history.Int(turn))}, true
}

// isGradualDequeue reports whether op is a dequeue of a gradual drain.
func isGradualDequeue(op history.Op) bool {
	drain, _ := model.TurnOf(op.In)
	return drain != history.Absent
}

func (t drainProgress) bytes() int { return t.latest.bytes() }

// outOfOrderReason explains why Step refused one of the dequeues that make up a non-atomic drain: a later
// dequeue of that drain had already been applied.
const outOfOrderReason = "the same drain had returned a later element by then"
