package model

import (
	"slices"

	"senkei/history"
)

// HintsOf returns the optional functions that m offers to speed up a search. If m offers none (it does not
// implement [Hinter]), all fields of the result are nil.
func HintsOf[S comparable](m Model[S]) Hints[S] {
	if h, ok := m.(Hinter[S]); ok {
		return h.Hints()
	}
	return Hints[S]{}
}

// Prepared returns a model that gives the same verdict on ops as m does, but may be faster to search. A model can
// offer such a variant of itself through the optional function Hints.Prepare. If m does not, Prepared returns m.
func Prepared[S comparable](m Model[S], ops []history.Op) Model[S] {
	if prepare := HintsOf(m).Prepare; prepare != nil {
		return prepare(ops)
	}
	return m
}

// KindOf returns a function that classifies the operations of m.
func KindOf[S comparable](m Model[S]) func(op *history.Op) Kind {
	if c, ok := m.(Cell[S]); ok {
		return func(op *history.Op) Kind { return c.Access(op).Kind }
	}
	if kind := HintsOf(m).Kind; kind != nil {
		return kind
	}
	return func(*history.Op) Kind { return Transforms }
}

// Supports reports whether c can say which values each operation in ops observes and stores. It returns false if
// c.Access classifies any of the operations as [Transforms], an arbitrary change. It also returns false if c
// is nil.
func Supports[S comparable](c Cell[S], ops []history.Op) bool {
	for i := range ops {
		if c == nil || c.Access(&ops[i]).Kind == Transforms {
			return false
		}
	}
	return c != nil
}

// Relevant returns a copy of ops without the operations that cannot affect a verdict. These are failed operations,
// which had no effect, and reads of unknown outcome, which constrain nothing.
func Relevant(ops []history.Op) []history.Op {
	return slices.DeleteFunc(slices.Clone(ops), func(op history.Op) bool {
		isIndeterminateRead := op.Outcome == history.Unknown && op.In.F == history.Read
		return op.Outcome == history.Failed || isIndeterminateRead
	})
}

// Chosen returns the operations at the given indexes of ops.
func Chosen(ops []history.Op, positions []int) []history.Op {
	chosen := make([]history.Op, len(positions))
	for n, at := range positions {
		chosen[n] = ops[at]
	}
	return chosen
}
