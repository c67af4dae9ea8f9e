// Package enginetest provides generated histories, a model and a brute-force oracle for engine tests.
package enginetest

import (
	"math/rand/v2"
	"slices"

	"senkei/checker/linearizable/internal/projection"
	"senkei/checker/model"
	"senkei/history"
)

// SomeOps returns random operations for projection.Model, sorted by Invoke. At most clients operations run
// at a time. With probability 1/crashOneIn, an operation's client crashes, so that the operation never
// completes.
func SomeOps(r *rand.Rand, operations, clients, crashOneIn int) []history.Op {
	var ops []history.Op
	var open []int
	for position := 0; len(ops) < operations || len(open) > 0; position++ {
		canInvoke := len(ops) < operations && len(open) < clients
		if canInvoke && (len(open) == 0 || r.IntN(2) == 0) {
			open = append(open, len(ops))
			in := history.Input{
				F: []history.Func{projection.Finds, projection.Stores, projection.Swaps, projection.Swaps}[r.IntN(4)],
			}
			in.Value = []history.Value{projection.It, projection.Other}[r.IntN(2)]
			in.Expect = []history.Value{projection.It, projection.Other}[r.IntN(2)]
			ops = append(ops, history.Op{ID: len(ops), In: in, Invoke: position, Complete: history.Never})
			continue
		}
		at := r.IntN(len(open))
		if op := &ops[open[at]]; r.IntN(crashOneIn) > 0 {
			op.Outcome, op.Complete = history.OK, position
		}
		open = slices.Delete(open, at, at+1)
	}
	return ops
}

// Sum is a model of a counter. Tests use it to build histories with very many states, since every subset of
// the additions can have a different total.
//
// The model uses the field Output.Revision to hold the amount of an addition, or the total that a read
// returned.
type Sum struct{}

const adds, totals history.Func = "adds", "totals"

func (Sum) ID() string   { return "sum" }
func (Sum) Name() string { return "sum" }

func (Sum) Admit(history.Input) error { return nil }

func (Sum) Init() uint64 { return 0 }

func (Sum) Step(s uint64, op history.Op) (uint64, bool) {
	if op.In.F == totals {
		return s, s == op.Out.Revision
	}
	return s + op.Out.Revision, true
}

func (Sum) Why(uint64, history.Op) string { return "" }

// Powers returns an illegal history for [Sum]: n concurrent additions of powers of two, and a read that
// returns more than their total.
func Powers(n int) []history.Op {
	var ops []history.Op
	for i := range n {
		ops = append(ops, history.Op{
			ID: i, In: history.Input{F: adds}, Out: history.Output{Revision: 1 << i}, Outcome: history.OK, Invoke: i,
			Complete: 2*n + i,
		})
	}
	return append(ops, history.Op{
		ID: n, In: history.Input{F: totals}, Out: history.Output{Revision: 1 << n}, Outcome: history.OK, Invoke: n,
		Complete: n + 1,
	})
}

// AnyOrder reports whether ops are linearizable from state s, by trying every order.
func AnyOrder[S comparable](m model.Model[S], s S, ops []history.Op) bool {
	if !slices.ContainsFunc(ops, func(op history.Op) bool { return op.Outcome == history.OK }) {
		return true
	}
	for i, op := range ops {
		if slices.ContainsFunc(ops, func(other history.Op) bool { return other.Complete < op.Invoke }) {
			continue
		}
		next, ok := m.Step(s, op)
		if ok && AnyOrder(m, next, slices.Delete(slices.Clone(ops), i, i+1)) {
			return true
		}
	}
	return false
}
