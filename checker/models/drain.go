package models

import (
	"senkei/checker/model"
	"senkei/checker/models/internal/dict"
	"senkei/history"
)

// Shared is an option of the queue models. It says whether a drain, an operation that empties the queue, must be
// atomic.
//
// By default, a drain takes all elements in one step. Set Drains if clients drain the queue by dequeuing in a loop
// until nothing is left. Other clients may then take some of the elements while that loop runs.
type Shared struct {
	// Drains declares that clients may empty the queue with a loop of dequeues, so that a drain operation need
	// not be atomic. This matters only in a history where some drain overlaps a dequeue or another drain. All
	// drains in such a history are checked as loops of dequeues.
	Drains bool
}

// Read implements model.Reader, the hook for preprocessing a history. It decides whether drains, the operations
// that empty the queue, are checked as atomic steps or as loops of dequeues.
//
// Loops are allowed only if s.Drains is set, and they make a difference only if some drain overlaps a dequeue or
// another drain. If both are true, Read marks all drains as loops. Otherwise it returns ops unchanged.
func (s Shared) Read(ops []history.Op) []history.Op {
	if s.Drains && model.SharesDrains(ops) {
		return model.Gradual(ops)
	}
	return ops
}

// drainProgress is the part of a queue's state that tracks non-atomic drains. Such a drain empties the queue one
// element at a time, so the checker splits it into dequeues number 1, 2, 3 and so on. These dequeues must take
// effect in that order.
//
// drainProgress records the last number that was applied for each drain, and allows only higher numbers. It
// allows gaps, because the checker also checks excerpts of a history, which can lack some of the dequeues.
type drainProgress struct{ latest dict.Map }

// allow reports whether the given dequeue may come next. The dequeues of a drain must go in
// order: after its third dequeue, only the fourth or a later one is allowed. A dequeue outside a drain is
// always allowed.
func (p drainProgress) allow(in history.Input) bool {
	drain, turn := model.TurnOf(in)
	return drain == history.Absent || p.latest.Count(drain) < turn
}

// recordDequeue returns a copy of p that accounts for the given dequeue. If a client empties the queue with a loop
// of dequeues, those must take effect in order. inOrder is false if a later dequeue of the same loop has already
// been recorded. A dequeue outside such a loop leaves p unchanged.
func (p drainProgress) recordDequeue(in history.Input) (next drainProgress, inOrder bool) {
	drain, turn := model.TurnOf(in)
	if drain == history.Absent {
		return p, true
	}
	if !p.allow(in) {
		return p, false
	}
	return drainProgress{p.latest.Put(drain, history.Int(turn))}, true
}

func (p drainProgress) bytes() int { return p.latest.Bytes() }

// outOfOrderReason explains why Step refused one of the dequeues that make up a non-atomic drain: a later
// dequeue of that drain had already been applied.
const outOfOrderReason = "the same drain had returned a later element by then"
