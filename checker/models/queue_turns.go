package models

import (
	"senkei/checker/model"
	"senkei/history"
)

// Shared says how a queue reads drains during which something else may have taken elements.
type Shared struct {
	// Drains says that each client dequeued until it found nothing, even while others took
	// elements. Otherwise a drain took all elements at one moment.
	Drains bool
}

// Read takes drains for their dequeues if they shared the elements.
func (s Shared) Read(ops []history.Op) []history.Op {
	if s.Drains && model.SharesDrains(ops) {
		return model.Gradual(ops)
	}
	return ops
}

// turns holds for each drain that is many dequeues the latest of these that was. Those before it
// can come no more. It says nothing of others, so that any of them may be left out.
type turns struct{ latest dict }

// allow reports whether a request may come now, as far as its drain goes.
func (t turns) allow(in history.Input) bool {
	drain, turn := model.TurnOf(in)
	return drain == history.Absent || t.latest.count(drain) < turn
}

// after returns the turns after a request, and whether it may come now.
func (t turns) after(in history.Input) (next turns, inTurn bool) {
	drain, turn := model.TurnOf(in)
	if drain == history.Absent {
		return t, true
	}
	if !t.allow(in) {
		return t, false
	}
	return turns{t.latest.put(drain, history.Int(turn))}, true
}

// hasTurn reports whether op is a dequeue of a gradual drain.
func hasTurn(op history.Op) bool {
	drain, _ := model.TurnOf(op.In)
	return drain != history.Absent
}

func (t turns) bytes() int { return t.latest.bytes() }

// tooLate is why a dequeue is refused that comes after a later one of its drain.
const tooLate = "the same drain had returned a later element by then"
