package explain

import (
	"context"
	"slices"

	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/internal/search"
	"senkei/checker/model"
	"senkei/history"
)

// [Essential] narrows a violation down by searching many variants of the history for a legal order. These
// constants limit that work.
const (
	// essentialSteps limits the work of one attempt to narrow a violation down, in calls of the model's Step
	// method. Most violations need a few hundred.
	essentialSteps = 1 << 12
	// opsPerStep charges the setup of a search against the essentialSteps limit. Setting up a search of n
	// operations costs n/opsPerStep steps.
	opsPerStep = 16
)

// Essential picks the few operations that an explanation of a violation should name, such as two acquires of a
// lock with no release between them. Their results contradict each other, no matter what the other operations
// returned.
//
// ops is the non-linearizable history. To save time, the caller also passes the shortened version of it that
// minimize.Minimizer.Core returned. bytes is the memory limit.
//
// The result has no superfluous operation, unless Essential reaches its limit on work (essentialSteps). If
// there is a choice, Essential prefers later operations.
func Essential(ctx context.Context, o engine.Object, ops, minimized []history.Op, bytes int64) []history.Op {
	// Start with the minimized history, because it is cheap to search. It still has to be narrowed down,
	// because it includes operations that only set the scene, such as the release that precedes two conflicting
	// acquires.
	t := newReducer(ctx, o, minimized, bytes)
	essential := t.reduce()
	if len(minimized) == len(ops) {
		return essential
	}
	// The operations in essential contradict each other within the minimized history. But the full history
	// may have an operation that reconciles them, such as a release between two acquires. Keep them unless a
	// search of the full history finds such a way out. A search that runs out of budget has not found one.
	whole := newReducer(ctx, o, ops, bytes)
	if whole.searchWithOnly(essential) != engine.Legal {
		return essential
	}
	// The operations that we picked do not contradict each other after all, because the minimized history
	// lacked an operation that reconciles them. Start over with the full history.
	return newReducer(ctx, o, ops, bytes).reduce()
}

// reducer finds the operations whose results make a history illegal. It does so by ignoring more and more
// operations. An ignored operation may return anything, and need not take effect (see search.Free). If the
// history stays illegal, the violation did not depend on the ignored operations.
type reducer struct {
	ctx     context.Context
	object  engine.Object
	ops     []history.Op
	ignored []bool // indexed like ops
	binding []int  // indices of the operations whose results still count
	steps   int    // remaining budget
	bytes   int64
}

func newReducer(ctx context.Context, o engine.Object, ops []history.Op, bytes int64) *reducer {
	t := &reducer{ctx: ctx, object: o, ops: ops, ignored: make([]bool, len(ops)), steps: essentialSteps, bytes: bytes}
	for i, op := range ops {
		switch {
		case op.Outcome == history.Failed:
			t.ignored[i] = true
		case op.Outcome == history.OK && !model.IsStep(op):
			t.binding = append(t.binding, i)
		}
	}
	return t
}

// reduce returns the operations whose results make the history illegal. It finds them by elimination: if the
// history is still illegal when an operation is allowed to return anything, that operation is not to blame.
func (r *reducer) reduce() []history.Op {
	// Try large groups of consecutive operations first, and halve the size after each pass.
	for groupSize := (len(r.binding) + 1) / 2; groupSize > 0; groupSize /= 2 {
		var needed []int
		for some := range slices.Chunk(r.binding, groupSize) {
			if !r.tryIgnore(some) {
				needed = append(needed, some...)
			}
		}
		r.binding = needed
	}
	return model.Chosen(r.ops, r.binding)
}

// tryIgnore tests whether the violation can do without some operations, given as indices into r.ops. It lets
// those operations return anything, and searches the history again. If the history is still illegal, the
// operations stay marked in r.ignored, and tryIgnore returns true.
func (r *reducer) tryIgnore(some []int) bool {
	for _, i := range some {
		r.ignored[i] = true
	}
	if r.search() == engine.Illegal {
		return true
	}
	for _, i := range some {
		r.ignored[i] = false
	}
	return false
}

// searchWithOnly searches for a legal order in which only the operations in kept have to return their
// recorded results. The history's other operations may return anything, and need not take effect.
func (r *reducer) searchWithOnly(kept []history.Op) engine.Answer {
	for _, i := range r.binding {
		r.ignored[i] = !slices.ContainsFunc(kept, func(op history.Op) bool { return op.ID == r.ops[i].ID })
	}
	return r.search()
}

func (r *reducer) search() engine.Answer {
	if r.steps <= 0 {
		return engine.Undecided
	}
	a, steps := search.Free(r.ctx, r.object, r.ops, r.ignored, r.steps, r.bytes)
	r.steps -= steps + len(r.ops)/opsPerStep + 1
	return a
}
