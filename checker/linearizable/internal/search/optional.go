package search

import (
	"context"

	"senkei/checker/linearizable/engine"
	"senkei/history"
)

// The function Free searches for a legal order in which some operations are free to behave in any way. It is
// used to test whether those operations matter to a violation: if the answer is still Illegal, they do not.
//
// If free[i] is set, the result of ops[i] is ignored. That operation may take effect between its invocation
// and its completion, or not at all. ops must be sorted by Invoke.
//
// The search gives up after about the given number of steps. Free returns the answer and the number of steps
// taken.
func Free(
	ctx context.Context, o engine.Object, ops []history.Op, free []bool, steps int, bytes int64,
) (engine.Answer, int) {
	some := make([]history.Op, 0, len(ops))
	optional := make([]bool, 0, len(ops))
	for i, op := range ops {
		hasNoEffect := op.Outcome == history.Failed || op.In.F.IsRead()
		if free[i] && hasNoEffect {
			continue
		}
		if free[i] {
			op.Outcome, op.Out = history.Unknown, history.Output{}
		}
		some, optional = append(some, op), append(optional, free[i])
	}
	o = o.Prepared(some)
	t := NewTimeline(some, o.Kind)
	t.optional = optional
	d := NewDepth(o, t)
	a := d.Turn(ctx, steps, bytes)
	return a, d.Taken()
}
