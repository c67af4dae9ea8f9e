package linearizable

import (
	"cmp"
	"context"
	"io"
	"slices"

	"senkei/checker"
	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/porcupine"
	"senkei/checker/model"
	"senkei/history"
)

// This file lets Porcupine check and draw the history of any model. Package secondopinion finds its methods by a type
// assertion.

// AskPorcupine returns Porcupine's answer on the operations of one key. Unlike CheckKey with the algorithm
// [checker.Porcupine], it spends nothing on locating and explaining a violation.
func (l linearizable) AskPorcupine(ctx context.Context, key string, h history.History, lim checker.Limits) engine.Answer {
	l.limits = checker.Limits{
		Algorithm:   checker.Porcupine,
		MemoryBytes: cmp.Or(lim.MemoryBytes, checker.DefaultMemoryBytes),
	}

	h, _, err := l.setUp(key, h)
	if err != nil {
		return engine.Undecided
	}
	return l.decide(ctx, h.Ops, 0).Answer
}

// DrawWithPorcupine writes Porcupine's picture of a violation on one key. See [porcupine.VisualizeViolation].
func (l linearizable) DrawWithPorcupine(
	ctx context.Context, key string, h history.History, v porcupine.Violation, lim checker.Limits, w io.Writer,
) error {
	h, steps, err := l.setUp(key, h)
	if err != nil {
		return err
	}

	v.Context = slices.Clone(v.Context)
	for i := range v.Context {
		shiftOp(&v.Context[i], 2*steps)
	}
	h.Ops = model.Apart(model.Relevant(h.Ops))
	return l.visualize(ctx, lim, h, &v, w)
}
