package blackbox

import (
	"context"
	"maps"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"
)

// fragileQueue enqueues its input. A nil input is a dequeue, which panics if the queue is empty.
var fragileQueue = porcupine.Model{
	Init: func() any { return []int{} },
	Step: func(state, input, output any) (bool, any) {
		queue := state.([]int)
		if input != nil {
			return true, append(slices.Clone(queue), input.(int))
		}
		if len(queue) == 0 {
			panic("empty queue")
		}
		return output == queue[0], queue[1:]
	},
	Equal: func(a, b any) bool { return slices.Equal(a.([]int), b.([]int)) },
}

// Porcupine tries operations in order of call, so it never dequeues from the empty queue.
func TestAPanicDoesNotHideALegalOrder(t *testing.T) {
	ops := []porcupine.Operation{{Input: 1, Call: 0, Return: 3}, {Output: 1, Call: 1, Return: 2}}
	require.True(t, porcupine.CheckOperations(fragileQueue, ops))
	got, err := CheckOperations(t.Context(), Model{Model: fragileQueue}, ops, Options{})
	require.NoError(t, err)
	require.Equal(t, porcupine.Ok, got.Verdict)
}

func TestAPanicIsNotAViolation(t *testing.T) {
	ops := []porcupine.Operation{{Input: 1, Call: 0, Return: 3}, {Output: 2, Call: 1, Return: 2}}
	require.PanicsWithValue(t, "empty queue", func() {
		_, _ = CheckOperations(t.Context(), Model{Model: fragileQueue}, ops, Options{})
	})
}

// The search wrongly infers that max(state, 2) is a write, which could erase write(3). It therefore runs the
// read on the state 2, which no real order produces, and the model panics.
func TestAModelMayPanicAfterAWrongInference(t *testing.T) {
	fragile := number
	fragile.Step = func(state, input, output any) (bool, any) {
		if state != 3 && isRead(input, output) {
			panic("impossible")
		}
		return stepNumber(state, input, output)
	}
	for found, want := range map[int]porcupine.CheckResult{3: porcupine.Ok, 0: porcupine.Illegal} {
		ops := []porcupine.Operation{
			{Input: request{verb: 'w', a: 1}, Output: 0, Call: 0, Return: 1},
			{Input: request{verb: 'm', a: 2}, Output: 0, Call: 2, Return: 4},
			{Input: request{verb: 'w', a: 3}, Output: 0, Call: 3, Return: 5},
			{Input: request{verb: 'r'}, Output: found, Call: 6, Return: 7},
		}
		got := checkInMode(t, Model{Model: fragile}, ops, inferringOnly).result
		require.Equal(t, want, got.Verdict)
	}
}

func TestOnlyStepMustAcceptTheInitialState(t *testing.T) {
	m := Model{Model: porcupine.Model{
		Init: func() any { return nil },
		Step: func(state, input, output any) (bool, any) {
			if input != nil {
				return true, input
			}
			return output == state, state
		},
		Equal:         func(a, b any) bool { return a.(string) == b.(string) },
		Hash:          func(state any) uint64 { return uint64(len(state.(string))) },
		DescribeState: func(state any) string { return state.(string) },
	}}
	ops := []porcupine.Operation{{Output: "z", Return: 1}}
	for _, letter := range "abcdef" {
		ops = append(ops, porcupine.Operation{Input: string(letter), Return: 2})
	}
	require.False(t, porcupine.CheckOperations(m.Model, ops))
	got, err := CheckOperations(t.Context(), m, ops, Options{Explain: true})
	require.NoError(t, err)
	states := map[string]bool{}
	for _, state := range got.Partitions[0].Violation.States {
		states[m.StateText(state)] = true
	}
	require.Equal(t, []string{"<nil>", "a", "b", "c", "d", "e", "f"}, slices.Sorted(maps.Keys(states)))
}

func TestAPanicWaitsForTheOtherPartitions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var running atomic.Int32
		s := &scheduler{model: &Model{}, parent: t.Context(), parts: [][]porcupine.Operation{{{}}}}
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
