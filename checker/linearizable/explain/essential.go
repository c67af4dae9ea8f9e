package explain

import (
	"context"
	"slices"

	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/search"
	"senkei/checker/model"
	"senkei/history"
)

// essentialSteps bounds the search for what is essential, in steps of the model. Most violations take a
// few hundred. Looking through lookedThrough operations counts as one step.
const (
	essentialSteps = 1 << 12
	lookedThrough  = 16
)

// Essential returns operations whose results contradict each other whatever came of all others. They are
// few most often, such as two acquires of one lock between which nobody released it. Leaving out any of
// them would leave no contradiction, unless the steps ran out. Later ones are preferred.
//
// A core is different: it also has the operations that the history needs to stay the same, such as
// the release before these two acquires. ops have no legal order. Essential first searches the
// core's operations alone. If the result depends on what other operations returned, it searches all
// of ops. If the steps run out before that is known, it accepts the first result.
func Essential(ctx context.Context, o engine.Object, ops, core []history.Op, bytes int64) []history.Op {
	t := newTrial(ctx, o, core, bytes)
	some := t.reduce()
	if len(core) == len(ops) {
		return some
	}
	whole := newTrial(ctx, o, ops, bytes)
	if whole.free(some) != engine.Legal {
		return some
	}
	return newTrial(ctx, o, ops, bytes).reduce()
}

// trial frees operations as long as the others contradict each other.
type trial struct {
	ctx    context.Context
	object engine.Object
	ops    []history.Op
	freed  []bool // by position
	told   []int  // positions of those whose result counts and that are not free
	steps  int    // left
	bytes  int64
}

func newTrial(ctx context.Context, o engine.Object, ops []history.Op, bytes int64) *trial {
	t := &trial{ctx: ctx, object: o, ops: ops, freed: make([]bool, len(ops)), steps: essentialSteps, bytes: bytes}
	for i, op := range ops {
		switch {
		case op.Outcome == history.Failed:
			t.freed[i] = true
		case op.Outcome == history.OK && !model.IsStep(op):
			t.told = append(t.told, i)
		}
	}
	return t
}

// reduce frees runs of operations, halved again and again, and returns those that it could not free.
func (t *trial) reduce() []history.Op {
	for run := (len(t.told) + 1) / 2; run > 0; run /= 2 {
		var stay []int
		for some := range slices.Chunk(t.told, run) {
			if !t.frees(some) {
				stay = append(stay, some...)
			}
		}
		t.told = stay
	}
	return model.Chosen(t.ops, t.told)
}

// frees reports whether the results of some operations can be done without, by position.
func (t *trial) frees(some []int) bool {
	for _, i := range some {
		t.freed[i] = true
	}
	if t.search() == engine.Illegal {
		return true
	}
	for _, i := range some {
		t.freed[i] = false
	}
	return false
}

// free answers for ops if all are free but some.
func (t *trial) free(but []history.Op) engine.Answer {
	for _, i := range t.told {
		t.freed[i] = !slices.ContainsFunc(but, func(op history.Op) bool { return op.ID == t.ops[i].ID })
	}
	return t.search()
}

func (t *trial) search() engine.Answer {
	if t.steps <= 0 {
		return engine.Undecided
	}
	a, steps := search.Free(t.ctx, t.object, t.ops, t.freed, t.steps, t.bytes)
	t.steps -= steps + len(t.ops)/lookedThrough + 1
	return a
}
