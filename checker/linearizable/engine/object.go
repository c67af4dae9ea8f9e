package engine

import (
	"senkei/checker/model"
	"senkei/history"
)

// Object is a model with its state type erased, so that engines are compiled once and not once per
// model.
type Object interface {
	// Kind classifies an operation. See model.KindOf.
	Kind(op *history.Op) model.Kind
	// Supports reports whether ops can be treated as plain reads, writes and compare-and-sets of a register. The
	// model must be a model.Cell, and must be able to name the exact values that each operation finds and
	// stores. It can do so for write(5), for example, but not for append("b"), whose result depends on the old
	// value.
	Supports(ops []history.Op) bool
	// Prepared returns the object with its model specialized for ops. See model.Prepared.
	Prepared(ops []history.Op) Object
	// Allows reports whether the model accepts the operations at the given indices, in that order.
	Allows(ops []history.Op, order []int) bool
	// States returns a new state table that holds only the initial state.
	States() States
}

// ObjectOf returns m as an Object.
func ObjectOf[S comparable](m model.Model[S]) Object {
	c, _ := m.(model.Cell[S])
	return object[S]{model: m, cell: c, kind: model.KindOf(m)}
}

type object[S comparable] struct {
	model model.Model[S]
	cell  model.Cell[S] // the model as a Cell, or nil if it is not one
	kind  func(*history.Op) model.Kind
}

func (o object[S]) Kind(op *history.Op) model.Kind { return o.kind(op) }

func (o object[S]) Supports(ops []history.Op) bool { return model.Supports(o.cell, ops) }

func (o object[S]) Prepared(ops []history.Op) Object {
	if model.HintsOf(o.model).Prepare == nil {
		return o
	}
	return ObjectOf(model.Prepared(o.model, ops))
}

func (o object[S]) Allows(ops []history.Op, order []int) bool {
	state := o.model.Init()
	for _, i := range order {
		next, ok := o.model.Step(state, ops[i])
		if !ok {
			return false
		}
		state = next
	}
	return true
}

func (o object[S]) States() States { return Number(o.model) }
