package porcupine

import (
	"context"
	"fmt"

	"github.com/anishathalye/porcupine"

	"senkei/checker/linearizable/engine"
)

// budget limits the steps and memory of a Porcupine search. Once the budget is used up, every further step is refused,
// which makes the search unwind at once. The result of such a search is discarded.
type budget struct {
	ctx        context.Context
	stateBytes func() int64 // the memory that the model's states hold
	steps      int
	stepsLeft  int // 0 is no limit
	bytesLeft  int64
	perEntry   int64 // upper bound on the size of a cache entry
	exhausted  bool
	reason     engine.Answer
}

// entryBytes is an upper bound on the size of an entry in Porcupine's cache, not counting the entry's bitset.
// It covers slice and interface headers, a slot in a half-full map, and the allocator's rounding.
const entryBytes = 160

func newBudget(ctx context.Context, stateBytes func() int64, ops int, bytes int64) *budget {
	words := int64(ops+63) / 64
	b := &budget{ctx: ctx, stateBytes: stateBytes, bytesLeft: bytes, perEntry: 9*words + entryBytes}
	b.pollContext()
	return b
}

// limit returns m with its steps charged to b. The returned model refuses every step once b is exhausted, and compares
// states with ==.
func (b *budget) limit(m porcupine.Model) porcupine.Model {
	step := m.Step
	m.Step = func(state, input, output any) (bool, any) {
		if !b.allowStep() {
			return false, nil
		}
		ok, next := step(state, input, output)
		if !ok || !b.charge() {
			return false, nil
		}
		return true, next
	}

	// Correct the estimate of Porcupine's memory. The Step function above charges for a new cache entry whenever it
	// accepts an operation. Porcupine then calls Equal to see whether its cache already has that entry. If it has,
	// nothing new is stored, so refund the charge.
	m.Equal = func(x, y any) bool {
		same := x == y
		if same {
			b.refund()
		}
		return same
	}
	return m
}

// allowStep reports whether the search may take another step. It polls the context only periodically.
func (b *budget) allowStep() bool {
	const between = 256
	b.steps++
	if !b.exhausted && b.steps%between == 0 {
		b.pollContext()
	}
	if !b.exhausted && b.steps == b.stepsLeft {
		b.stop(engine.Undecided)
	}
	return !b.exhausted
}

// pollContext stops the search if the context is done.
func (b *budget) pollContext() {
	if a := engine.Ended(b.ctx); a != engine.Undecided {
		b.stop(a)
	}
}

func (b *budget) charge() bool {
	b.bytesLeft -= b.perEntry
	if b.bytesLeft < b.stateBytes() {
		b.stop(engine.OutOfMemory)
	}
	return !b.exhausted
}

func (b *budget) refund() { b.bytesLeft += b.perEntry }

func (b *budget) stop(reason engine.Answer) { b.exhausted, b.reason = true, reason }

func (b *budget) answer(result porcupine.CheckResult) engine.Answer {
	switch {
	case b.exhausted:
		return b.reason
	case result == porcupine.Ok:
		return engine.Legal
	case result == porcupine.Illegal:
		return engine.Illegal
	default:
		panic(fmt.Sprintf("checker: Porcupine answers %q although it has no time limit", result))
	}
}
