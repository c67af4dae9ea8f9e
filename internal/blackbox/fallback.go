package blackbox

import (
	"context"
	"math"

	"github.com/anishathalye/porcupine"
)

// This file lets a check that is stuck try Porcupine's own search for a while.
//
// Our search first tries the operations in the order of their returns, and Porcupine in the order of their calls.
// If twenty concurrent appends took effect in the order of their calls, Porcupine finds that at once, while we
// would try permutations for hours. A test that passes with Porcupine should keep passing with Senkei.

const (
	// A check of n operations counts as stuck after stuckBase + n*stuckPerOp steps of the model. A search that
	// makes steady progress needs far fewer.
	stuckBase  = 1 << 15
	stuckPerOp = 1 << 8
	// Porcupine may call the model once for every stepsPerFallbackCall steps that our search has made. That keeps
	// its share of the time small.
	stepsPerFallbackCall = 8
	// fallbackBytesMax roughly limits the memory of one run of Porcupine.
	fallbackBytesMax = 32 << 20
)

// fallBack runs Porcupine on the operations with a limited budget, and ends the check if Porcupine finds a
// linearization. Otherwise it schedules another attempt, with twice the budget if memory allows that.
func (p *partitionCheck) fallBack(ctx context.Context, m *Model) {
	bytesPerCall := 128 + len(p.ops)/8 // Porcupine stores a bit for every operation after each legal step
	calls := p.search.steps / stepsPerFallbackCall
	callsMax := fallbackBytesMax / bytesPerCall
	p.fallbackAfter = 2 * p.search.steps
	if calls >= callsMax {
		p.fallbackAfter = math.MaxInt
	}
	if callsMax >= len(p.ops) && porcupineAccepts(ctx, m, p.ops, min(calls, callsMax)) {
		p.end(porcupine.Ok, nil)
	}
}

// porcupineAccepts reports whether Porcupine finds a linearization of ops within the given number of calls of the
// model. A result of false proves nothing.
func porcupineAccepts(ctx context.Context, m *Model, ops []porcupine.Operation, calls int) bool {
	// Porcupine runs the model on a goroutine of its own, where a panic would end the program.
	m = m.refusingOnPanic()
	return porcupine.CheckOperations(porcupine.Model{
		Init: m.Init,
		Step: func(state, input, output any) (bool, any) {
			// Once every step is refused, Porcupine backtracks to the start and gives up.
			if calls <= 0 || ctx.Err() != nil {
				return false, nil
			}
			calls--
			return m.step(ctx, state, &porcupine.Operation{Input: input, Output: output})
		},
		Equal: func(a, b any) bool {
			calls--
			return m.equal(a, b)
		},
		Hash: m.hash,
	}, ops)
}
