package blackbox

import (
	"context"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"
)

// appendsInCallOrder returns a model and a history of n concurrent appends. They take effect in the order of
// their calls, but return in a random order. A final read returns them all.
func appendsInCallOrder(n int) (porcupine.Model, []porcupine.Operation) {
	m := porcupine.Model{
		Init: func() any { return "" },
		Step: func(state, input, output any) (bool, any) {
			return output == nil || output == state, state.(string) + input.(string)
		},
	}
	var ops []porcupine.Operation
	all := ""
	for i, end := range rand.New(rand.NewPCG(1, 4)).Perm(n) {
		letter := string(rune('a' + i))
		ops = append(ops, porcupine.Operation{Input: letter, Call: int64(i), Return: int64(n + end)})
		all += letter
	}
	return m, append(ops, porcupine.Operation{Input: "", Output: all, Call: int64(2 * n), Return: int64(2 * n)})
}

// withinSteps checks a history, and gives up after the given number of steps of the model.
func withinSteps(t *testing.T, m porcupine.Model, ops []porcupine.Operation, steps int) porcupine.CheckResult {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	step := m.Step
	m.Step = func(state, input, output any) (bool, any) {
		if steps--; steps == 0 {
			cancel()
		}
		return step(state, input, output)
	}
	got, err := CheckOperations(ctx, Model{Model: m}, ops, Options{})
	require.NoError(t, err)
	return got.Verdict
}

func TestAHistoryThatIsEasyForPorcupineIsDecided(t *testing.T) {
	m, ops := appendsInCallOrder(20)
	require.Equal(t, porcupine.Ok, withinSteps(t, m, ops, 1_000_000))
}

func TestPorcupinesFailureWithinItsBudgetProvesNothing(t *testing.T) {
	m, ops := appendsInCallOrder(20)
	ops[len(ops)-1].Output = "tsrqponmlkjihgfedcba"
	require.Equal(t, porcupine.Unknown, withinSteps(t, m, ops, 300_000))
}

func TestAViolationSurvivesTheAttemptsWithPorcupine(t *testing.T) {
	m, ops := appendsInCallOrder(8)
	ops[len(ops)-1].Output = "z"
	require.Equal(t, porcupine.Illegal, withinSteps(t, m, ops, 10_000_000))
}

func TestAPanicWaitsForTheOtherPartitions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var running atomic.Int32
		s := &scheduler{model: &Model{}, parent: t.Context(), unstarted: [][]porcupine.Operation{{{}}}}
		s.ctx, s.cancel = context.WithCancel(s.parent)
		running.Add(1)
		s.workers.Go(func() {
			<-s.ctx.Done()
			time.Sleep(time.Second)
			running.Add(-1)
		})
		require.Panics(t, s.run, "the model has no Init")
		require.Zero(t, running.Load())
	})
}
