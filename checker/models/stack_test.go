package models_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker/models"
	"senkei/history"
)

// crowdedStack returns a stack history of 15 clients, in which 2% of the operations have an unknown
// outcome.
func crowdedStack(r *rand.Rand, operations int) []history.Op {
	const clients, unknown = 15, 50
	var ops []history.Op
	var open []int
	var held []history.Value
	done := map[int]bool{}
	for position := 0; len(ops) < operations || len(open) > 0; {
		if len(ops) < operations && len(open) < clients && (len(open) == 0 || r.IntN(2) == 0) {
			in := history.Input{F: history.Pop}
			if r.IntN(2) == 0 {
				in = history.Input{F: history.Push, Value: history.Int(int64(len(ops)))}
			}
			open = append(open, len(ops))
			ops = append(ops, history.Op{ID: len(ops), Process: history.Process(len(ops)), In: in, Invoke: position, Complete: history.Never})
			position++
			continue
		}
		at := r.IntN(len(open))
		op, top := &ops[open[at]], len(held)-1
		switch {
		case done[op.ID]:
			op.Outcome, op.Complete = history.OK, position
			position++
		case op.In.F == history.Push:
			held = append(held, op.In.Value)
		case top >= 0:
			op.Out.Value, held = held[top], held[:top]
		}
		lost := !done[op.ID] && r.IntN(unknown) == 0 // it took effect, but the reply is lost
		done[op.ID] = true
		if lost || op.Outcome == history.OK {
			open = slices.Delete(open, at, at+1)
		}
	}
	for i := range ops {
		if ops[i].Outcome != history.OK {
			ops[i].Out = history.Output{}
		}
	}
	return ops
}

func TestLongHistoriesOfAStackAreDecided(t *testing.T) {
	const tries = 50
	decided := 0
	for seed := range uint64(tries) {
		ops := crowdedStack(rand.New(rand.NewPCG(seed, 1)), 2000)
		if d, applies := (models.Stack{}).Decide(ops); applies {
			require.True(t, d.Legal, "seed %d: %s", seed, d.Why)
			decided++
		}
	}
	require.Greater(t, decided, tries*9/10)
}
