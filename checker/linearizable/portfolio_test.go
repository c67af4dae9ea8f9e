package linearizable

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/internal/enginetest"
	"senkei/checker/linearizable/internal/projection"
	"senkei/checker/linearizable/internal/relax"
	"senkei/checker/linearizable/internal/search"
	"senkei/checker/linearizable/porcupine"
	"senkei/checker/model"
	"senkei/history"
)

// bit is a boolean cell that behaves like projection.Model.
type bit struct{ projection.Model }

func (bit) Access(op *history.Op) model.Access[bool] {
	a := model.Access[bool]{Kind: model.Nothing, Found: op.In.Expect == projection.It, Stored: op.In.Value == projection.It}
	switch op.In.F {
	case projection.Finds:
		a.Kind = model.Finds
	case projection.Stores:
		a.Kind = model.Stores
	case projection.Swaps:
		a.Kind = model.Swaps
	}
	return a
}

func (bit) Infer([]history.Op) (model.Cell[bool], bool) { return nil, false }

// legalBitOps returns a random legal history of a bit.
func legalBitOps(r *rand.Rand, operations, clients int) []history.Op {
	ops := enginetest.SomeOps(r, operations, clients, 20)
	holds := false
	for i := range ops { // each takes effect at its invocation
		op := &ops[i]
		if op.Complete != history.Never && op.In.F != projection.Stores {
			op.In.Expect = projection.Other
			if holds {
				op.In.Expect = projection.It
			}
		}
		holds, _ = projection.Model{}.Step(holds, *op)
	}
	return ops
}

// competitionTrace records the results of a competition with one-step turns, round by round.
type competitionTrace struct {
	answers  []engine.Answer
	progress []int
}

func compete(ctx context.Context, ops []history.Op, spread func([]func())) competitionTrace {
	p := portfolio{object: objectOf(bit{}), limits: checker.Limits{Spread: spread}}
	line := search.NewTimeline(ops, p.Kind)
	r := &competition{portfolio: p, Timeline: line, memory: 1 << 30, depthFirst: search.NewDepth(p, line)}
	r.addCompetitor(r.depthFirst, 1)
	for _, open := range p.cell.windowOpeners(ops) {
		r.addCompetitor(relax.NewWindows(line, &r.lead, open), 1)
	}
	r.addCompetitor(search.NewFrontier(p, line), 1)
	var f competitionTrace
	for !r.isOver() {
		r.runRound(ctx, 1)
		f.progress = append(f.progress, r.furthest.events)
	}
	for _, c := range r.competitors {
		f.answers = append(f.answers, c.answer)
	}
	return f
}

func TestTurnsOfARoundAreIndependent(t *testing.T) {
	atOnce := func(tasks []func()) {
		var all sync.WaitGroup
		for _, task := range tasks {
			all.Go(task)
		}
		all.Wait()
	}
	backward := func(tasks []func()) {
		for _, task := range slices.Backward(tasks) {
			task()
		}
	}
	rounds := 0
	for seed := range uint64(60) {
		r := rand.New(rand.NewPCG(seed, 6))
		ops := legalBitOps(r, 300, 3+r.IntN(6))
		if seed%3 == 0 {
			ops[200+r.IntN(100)].In.Expect = projection.It
		}
		want := compete(t.Context(), ops, nil)
		require.Equal(t, want, compete(t.Context(), ops, backward))
		require.Equal(t, want, compete(t.Context(), ops, atOnce))
		rounds += len(want.progress)
	}
	require.Greater(t, rounds, 300, "too few rounds in which they could meet")
}

func TestFinishedEngineIsReleased(t *testing.T) {
	p := portfolio{object: objectOf(enginetest.Sum{})}
	line := search.NewTimeline(enginetest.Powers(30), p.Kind)
	r := &competition{portfolio: p, Timeline: line, memory: 1 << 20, depthFirst: search.NewDepth(p, line)}
	r.addCompetitor(r.depthFirst, 3)
	r.addCompetitor(search.NewFrontier(p, line), 1)
	for !r.isOver() {
		r.runRound(t.Context(), turnSteps)
	}
	require.Nil(t, r.depthFirst)
	for _, c := range r.competitors {
		require.Nil(t, c.Engine)
	}
	require.Equal(t, engine.OutOfMemory, r.outcome().Answer)
	require.Equal(t, "depth-first search", r.outcome().engineName, "it got furthest")
}

func TestPorcupineAndPortfolioReportContextCause(t *testing.T) {
	for _, c := range []struct {
		cause error
		want  engine.Answer
	}{{checker.ErrMemory, engine.OutOfMemory}, {context.DeadlineExceeded, engine.OutOfTime}, {nil, engine.OutOfTime}} {
		ctx, cancel := context.WithCancelCause(t.Context())
		cancel(c.cause)
		p := porcupine.New(engine.ObjectOf(enginetest.Sum{}), enginetest.Powers(30))
		require.Equal(t, c.want, p.Turn(ctx, engine.MaxSteps, engine.Beyond))
		require.Equal(t, c.want, portfolio{object: objectOf(enginetest.Sum{}), limits: checker.Limits{MemoryBytes: 1 << 30}}.decide(ctx, enginetest.Powers(30), 0).Answer)
	}
}

func TestPorcupineStopsNearMemoryLimit(t *testing.T) {
	p, got := porcupine.New(engine.ObjectOf(enginetest.Sum{}), enginetest.Powers(30)), engine.Undecided
	for got == engine.Undecided {
		got = p.Turn(t.Context(), turnSteps, 1<<20)
	}
	require.Equal(t, engine.OutOfMemory, got)
}
