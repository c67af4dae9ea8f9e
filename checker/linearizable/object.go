package linearizable

import (
	"context"
	"io"

	"senkei/checker"
	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/internal/relax"
	"senkei/checker/linearizable/internal/zones"
	"senkei/checker/linearizable/porcupine"
	"senkei/checker/model"
	"senkei/history"
)

// object is a model with its state type erased, so that the checker is compiled once and not once
// per model.
type object struct {
	engine.Object
	model anyModel // type-asserted for optional interfaces, such as decider
	cell  cell     // nil unless the model is a model.Cell

	// Copied from model.Hints.
	sums      func(ops []history.Op) (model.Sums, bool)
	prune     func(ops []history.Op) []history.Op
	removable func(ops []history.Op) []bool
	closure   func(ops []history.Op) func(part []int, most int) []int

	// visualize is porcupine.VisualizeViolation for the model.
	visualize func(ctx context.Context, lim checker.Limits, h history.History, v *porcupine.Violation, w io.Writer) error
}

func objectOf[S comparable](m model.Model[S]) object {
	hints := model.HintsOf(m)
	o := object{
		Object:    engine.ObjectOf(m),
		model:     m,
		sums:      hints.Sums,
		prune:     hints.Prune,
		removable: hints.Removable,
		closure:   hints.Closure,
		visualize: func(ctx context.Context, lim checker.Limits, h history.History, v *porcupine.Violation, w io.Writer) error {
			return porcupine.VisualizeViolation(ctx, m, lim, h, v, w)
		},
	}
	if c, ok := m.(model.Cell[S]); ok {
		o.cell = typedCell[S]{c}
	}
	return o
}

// These interfaces mirror model.Model, model.Composite, model.Decider, model.Promiser and model.Explainer. They keep
// only the methods whose signatures do not mention the state type.
type (
	anyModel interface {
		ID() string
		Name() string
		Admit(in history.Input) error
	}
	composite interface {
		Parts(op history.Op) []string
		Divide(ops []history.Op) []model.Part
	}
	decider interface {
		Decide(ops []history.Op) (d model.Decision, applies bool)
		Order(ops []history.Op) []int
	}
	promiser interface {
		Promise() string
	}
	explainer interface {
		Explain(ops, some []history.Op, culprit history.Op) []string
	}
)

// These interfaces are variants of explainer. A narrator also returns the operations that its sentences name.
type (
	cancellableExplainer interface {
		ExplainContext(ctx context.Context, ops, some []history.Op, culprit history.Op) []string
	}
	narrator interface {
		Narrate(ops, some []history.Op, culprit history.Op) ([]string, []history.Op)
	}
	cancellableNarrator interface {
		NarrateContext(ctx context.Context, ops, some []history.Op, culprit history.Op) ([]string, []history.Op)
	}
)

// rivalFinder is a model that can name the one operation whose result contradicts that of op, without a search.
type rivalFinder interface {
	Rival(ops []history.Op, op history.Op) (rival history.Op, found bool)
}

// boundedModel is a model that cannot check every history. For example, the adds to a counter may overflow an
// int64. Its method AdmitAll returns an error if the operations of a key are beyond the model's limits.
type boundedModel interface {
	AdmitAll(ops []history.Op) error
}

// cell is a model.Cell with its state type erased.
type cell interface {
	// newZones prepares the fast check of ops that works if every write has a different value.
	newZones(ops []history.Op) *zones.Zones
	// newInferredZones prepares the fast check for unique values (package zones) when ops includes operations
	// such as appends. An append does not say which value it produced, so the model first has to deduce that
	// from what the reads returned (see model.Cell.Infer). ok is false if the model can deduce nothing.
	newInferredZones(ops []history.Op) (z *zones.Zones, ok bool)
	// windowOpeners returns two functions, each of which sets up a search of a short stretch (a window) of
	// ops. The first kind of search tracks only whether the object holds one particular value. The second
	// tracks the object's exact value.
	windowOpeners(ops []history.Op) []relax.Open
}

type typedCell[S comparable] struct{ model model.Cell[S] }

func (c typedCell[S]) newZones(ops []history.Op) *zones.Zones { return zones.New(c.model, ops) }

func (c typedCell[S]) newInferredZones(ops []history.Op) (*zones.Zones, bool) {
	refined, ok := c.model.Infer(ops)
	if !ok {
		return nil, false
	}
	return zones.New(refined, ops), true
}

func (c typedCell[S]) windowOpeners(ops []history.Op) []relax.Open {
	return []relax.Open{relax.ValueWindows(c.model, ops), relax.CellWindows(c.model, ops)}
}
