package porcupine

import (
	"context"
	"fmt"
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
	b := newBudget(ctx, p.object.States(), len(p.ops), bytes)
	b.stepsLeft = p.attemptSteps
	p.savedSteps -= p.attemptSteps
	p.attemptSteps *= 2
	result := porcupine.CheckOperationsTimeout(porcupineModel(b), toPorcupineOps(p.ops), 0)
	return b.answer(result)
}

// exploreSteps limits each Porcupine search that [Visualize] runs to this many calls of the model's Step
// method.
const exploreSteps = 1 << 21

// explore runs Porcupine on ops for at most exploreSteps steps. It returns the answer and the partial
// linearizations that Porcupine found.
func explore(
	ctx context.Context, o engine.Object, ops []history.Op, bytes int64,
) (engine.Answer, porcupine.LinearizationInfo) {
	b := newBudget(ctx, o.States(), len(ops), bytes)
	b.stepsLeft = exploreSteps
	result, info := porcupine.CheckOperationsVerbose(porcupineModel(b), toPorcupineOps(ops), 0)
	return b.answer(result), info
}

// toPorcupineOps converts ops to Porcupine's form. Timestamps are positions in the history, never clock
// times. An operation without a completion returns after all others.
func toPorcupineOps(ops []history.Op) []porcupine.Operation {
	end := lastEvent(ops) + 1
	clients := map[history.Process]int{}
	list := make([]porcupine.Operation, len(ops))
	for i, op := range ops {
		if _, ok := clients[op.Process]; !ok {
			clients[op.Process] = len(clients)
		}
		list[i] = porcupine.Operation{
			ClientId: clients[op.Process], Input: &ops[i], Call: int64(op.Invoke), Return: int64(min(op.Complete, end)),
		}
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

// porcupineModel returns a Porcupine model that applies operations through b.states. The model refuses every step once
// the budget b is exhausted.
func porcupineModel(b *budget) porcupine.Model {
	seed := maphash.MakeSeed() // affects only cache placement, never the result
	return porcupine.Model{
		Init: func() any { return int32(0) },
		Step: func(state, input, _ any) (bool, any) {
			if !b.allowStep() {
				return false, nil
			}
			before := state.(int32)
			after, ok := b.states.Step(before, input.(*history.Op))
			if !ok || !b.charge() {
				return false, nil
			}
			if after == before {
				return true, state // reusing the interface value saves an allocation
			}
			return true, after
		},
		Equal: func(x, y any) bool {
			// Correct the estimate of Porcupine's memory. The Step function above charges for a new cache
			// entry whenever it accepts an operation. Porcupine then calls Equal to see whether its cache
			// already has that entry. If it has, nothing new is stored, so refund the charge.
			same := x == y
			if same {
				b.refund()
			}
			return same
		},
		Hash:              func(state any) uint64 { return maphash.Comparable(seed, state.(int32)) },
		DescribeOperation: func(input, _ any) string { return input.(*history.Op).String() },
		// Porcupine's page treats the description of a state as HTML, so it must be escaped. The description of an
		// operation is treated as plain text.
		DescribeState: func(state any) string { return htmlEscaper.Replace(b.states.Text(state.(int32))) },
	}
}

// budget limits the steps and memory of a Porcupine search. Once the budget is used up, every further step is refused,
// which makes the search unwind at once. The result of such a search is discarded.
type budget struct {
	ctx       context.Context
	states    engine.States
	steps     int
	stepsLeft int // 0 is no limit
	bytesLeft int64
	perEntry  int64 // upper bound on the size of a cache entry
	exhausted bool
	reason    engine.Answer
}

// entryBytes is an upper bound on the size of an entry in Porcupine's cache, not counting the entry's bitset.
// It covers slice and interface headers, a slot in a half-full map, and the allocator's rounding.
const entryBytes = 160

func newBudget(ctx context.Context, states engine.States, ops int, bytes int64) *budget {
	words := int64(ops+63) / 64
	b := &budget{ctx: ctx, states: states, bytesLeft: bytes, perEntry: 9*words + entryBytes}
	b.pollContext()
	return b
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
	if b.bytesLeft < b.states.Bytes() {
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
