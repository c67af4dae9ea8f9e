package porcupine

import (
	"context"
	"hash/maphash"

	"github.com/anishathalye/porcupine"

	"senkei/checker/linearizable/engine"
	"senkei/history"
)

// porcupineSearch is an engine that runs Porcupine. Porcupine implements the search of Wing and Gong (1993),
// with the cache of Lowe ("Testing for linearizability", 2017).
//
// An engine is meant to run for a limited number of steps in each call to Turn, and then pause. Porcupine
// cannot pause. So this engine makes a series of attempts, each from the beginning and with twice the budget
// of the previous one. A call to Turn only saves up its steps until there are enough for the next attempt.
type porcupineSearch struct {
	object       engine.Object
	ops          []history.Op
	savedSteps   int // steps that were given and not used
	attemptSteps int // steps of the next attempt
}

// New returns an engine that checks ops with Porcupine.
func New(o engine.Object, ops []history.Op) *porcupineSearch {
	return &porcupineSearch{object: o, ops: ops, attemptSteps: 4*len(ops) + 1000}
}

func (p *porcupineSearch) Name() string { return "Porcupine" }
func (p *porcupineSearch) Reached() int { return engine.Unreached }

func (p *porcupineSearch) Turn(ctx context.Context, steps int, bytes int64) engine.Answer {
	p.savedSteps += steps
	if p.savedSteps < p.attemptSteps {
		return engine.Undecided
	}
	states := p.object.States()
	b := newBudget(ctx, states.Bytes, len(p.ops), bytes)
	b.stepsLeft = p.attemptSteps
	p.savedSteps -= p.attemptSteps
	p.attemptSteps *= 2
	result := porcupine.CheckOperationsTimeout(b.limit(porcupineModel(states)), toPorcupineOps(p.ops), 0)
	return b.answer(result)
}

// Check runs Porcupine on a model that was written for it. It gives up when ctx ends, or when the search needs more
// than the given memory. The model must not partition the history, and its states must be small and comparable.
func Check(ctx context.Context, m porcupine.Model, ops []porcupine.Operation, bytes int64) engine.Answer {
	b := newBudget(ctx, func() int64 { return 0 }, len(ops), bytes)
	if b.exhausted {
		return b.reason
	}
	return b.answer(porcupine.CheckOperationsTimeout(b.limit(m), ops, 0))
}

// toPorcupineOps converts ops to Porcupine's form. Timestamps are positions in the history, never clock
// times. An operation without a completion returns after all others.
func toPorcupineOps(ops []history.Op) []porcupine.Operation {
	end := lastEvent(ops) + 1
	list := make([]porcupine.Operation, len(ops))
	for i, op := range ops {
		list[i] = porcupine.Operation{Input: &ops[i], Call: int64(op.Invoke), Return: int64(min(op.Complete, end))}
	}
	return list
}

// lastEvent returns the last position at which one of ops began or ended.
func lastEvent(ops []history.Op) (last int) {
	for _, op := range ops {
		last = max(last, op.Invoke)
		if op.Complete != history.Never {
			last = max(last, op.Complete)
		}
	}
	return last
}

// porcupineModel returns a Porcupine model that applies operations through states.
func porcupineModel(states engine.States) porcupine.Model {
	seed := maphash.MakeSeed() // affects only cache placement, never the result
	return porcupine.Model{
		Init: func() any { return int32(0) },
		Step: func(state, input, _ any) (bool, any) {
			before := state.(int32)
			after, ok := states.Step(before, input.(*history.Op))
			if !ok {
				return false, nil
			}
			if after == before {
				return true, state // reusing the interface value saves an allocation
			}
			return true, after
		},
		Hash: func(state any) uint64 { return maphash.Comparable(seed, state.(int32)) },
	}
}
