package explain

import (
	"context"
	"slices"

	"senkei/checker"
	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/search"
	"senkei/history"
)

// followSteps bounds the search for an order to show.
const followSteps = 1 << 17

// Follow fills in the order that a report shows: a legal order of e.Ops that cannot go on, the state that it reaches, and
// the operations that this state refuses. It takes the order that gets furthest in time among those that a depth-first
// search finds. An operation with an unknown outcome is in the order only if it helped.
func Follow(ctx context.Context, o engine.Object, e *checker.Core, bytes int64) {
	f := newFollower(o, e.Ops, search.Furthest(ctx, o, e.Ops, followSteps, bytes))
	for f.goOn() {
	}
	e.Order, e.State = append([]int{}, f.order...), f.states.Text(f.state)
	e.Refused = []checker.Refusal{}
	for _, op := range f.possible() {
		e.Refused = append(e.Refused, checker.Refusal{Op: op, Reason: f.states.Why(f.state, op)})
	}
}

// follower takes one operation after the other.
type follower struct {
	states engine.States
	state  int32
	order  []int        // IDs
	rest   []history.Op // not taken
}

// newFollower takes some operations, by position, in that order.
func newFollower(o engine.Object, ops []history.Op, order []int32) *follower {
	f := &follower{states: o.States()}
	placed := make([]bool, len(ops))
	for _, i := range order {
		f.state, _ = f.states.Step(f.state, &ops[i])
		f.order = append(f.order, ops[i].ID)
		placed[i] = true
	}
	for i, op := range ops {
		if !placed[i] {
			f.rest = append(f.rest, op)
		}
	}
	return f
}

func (f *follower) take(op history.Op) {
	f.state, _ = f.states.Step(f.state, &op)
	f.order = append(f.order, op.ID)
	i := slices.Index(f.rest, op) // several may share an ID, see model.Apart
	f.rest = slices.Delete(f.rest, i, i+1)
}

// possible returns the operations that must have happened and can come next in time.
func (f *follower) possible() []history.Op {
	horizon := history.Never // whatever begins after it follows an operation of the rest
	for _, op := range f.rest {
		horizon = min(horizon, op.Complete)
	}
	var some []history.Op
	for _, op := range f.rest {
		if op.Outcome == history.OK && op.Invoke < horizon {
			some = append(some, op)
		}
	}
	return some
}

// goOn takes an operation that the model allows, if there is one.
func (f *follower) goOn() bool {
	for _, op := range f.possible() {
		if _, ok := f.states.Step(f.state, &op); ok {
			f.take(op)
			return true
		}
	}
	return false
}
