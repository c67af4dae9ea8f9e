package explain

import (
	"context"
	"slices"

	"senkei/checker"
	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/internal/search"
	"senkei/history"
)

// followSteps is the budget, in model steps, of the depth-first search that [Follow] runs.
const followSteps = 1 << 17

// Follow shows where an attempt to linearize e.Ops gets stuck. It fills in three fields of e:
//
//   - e.Order is a legal order of some of the operations. No completed operation can be appended to it.
//   - e.State is the model's state at the end of that order.
//   - e.Refused lists the operations that could come next in real time, each with the model's reason for
//     refusing it.
//
// Follow starts from the order that gets furthest in a bounded depth-first search. An operation of unknown
// outcome appears in the order only if that search applied it.
func Follow(ctx context.Context, o engine.Object, e *checker.Core, bytes int64) {
	f := newOrderBuilder(o, e.Ops, search.Furthest(ctx, o, e.Ops, followSteps, bytes))
	for f.advance() {
	}
	e.Order, e.State = append([]int{}, f.order...), f.states.Text(f.state)
	e.Refused = []checker.Refusal{}
	for _, op := range f.candidates() {
		e.Refused = append(e.Refused, checker.Refusal{Op: op, Reason: f.states.Why(f.state, op)})
	}
}

// orderBuilder builds a legal order of operations, one operation at a time, and tracks the resulting state.
type orderBuilder struct {
	states engine.States
	state  int32
	order  []int        // operation IDs
	rest   []history.Op // the operations that have not been placed yet
}

// newOrderBuilder returns an orderBuilder that has already applied the operations at the given indices, in order.
func newOrderBuilder(o engine.Object, ops []history.Op, order []int32) *orderBuilder {
	f := &orderBuilder{states: o.States()}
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

func (b *orderBuilder) apply(op history.Op) {
	b.state, _ = b.states.Step(b.state, &op)
	b.order = append(b.order, op.ID)
	i := slices.Index(b.rest, op) // several may share an ID, see model.Apart
	b.rest = slices.Delete(b.rest, i, i+1)
}

// candidates returns the completed operations that can come next without violating real-time order.
func (b *orderBuilder) candidates() []history.Op {
	horizon := history.Never // the earliest completion in b.rest; nothing invoked later can come next
	for _, op := range b.rest {
		horizon = min(horizon, op.Complete)
	}
	var some []history.Op
	for _, op := range b.rest {
		if op.Outcome == history.OK && op.Invoke < horizon {
			some = append(some, op)
		}
	}
	return some
}

// advance appends one more completed operation to the order. It picks the first that can come next in real time
// and that the model accepts in the current state. It returns false if there is no such operation.
func (b *orderBuilder) advance() bool {
	for _, op := range b.candidates() {
		if _, ok := b.states.Step(b.state, &op); ok {
			b.apply(op)
			return true
		}
	}
	return false
}
