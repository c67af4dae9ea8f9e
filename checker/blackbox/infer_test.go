package blackbox

import (
	"math"
	"testing"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"
)

// The operation max(state, 2) looks like write(2) on the states 0 and 1. If it really were a write, it could
// erase the concurrent write(3), and the read of 2 would be legal. In fact the state is 3 in either order.
func TestAWrongInferenceDoesNotMakeAHistoryLegal(t *testing.T) {
	ops := []porcupine.Operation{
		{Input: request{verb: 'w', a: 1}, Output: 0, Call: 0, Return: 1},
		{Input: request{verb: 'm', a: 2}, Output: 0, Call: 2, Return: 4},
		{Input: request{verb: 'w', a: 3}, Output: 0, Call: 3, Return: 5},
		{Input: request{verb: 'r'}, Output: 2, Call: 6, Return: 7},
	}
	p := checkInMode(t, Model{Model: number}, ops, inferringOnly)
	require.Equal(t, porcupine.Illegal, p.result.Verdict)
	require.False(t, p.search.infersOverwrites, "the check has searched again")
}

func TestAModelMayPanicOnAProbe(t *testing.T) {
	fragile := number
	fragile.Step = func(state, input, output any) (bool, any) {
		if state == 0 && isRead(input, output) {
			panic("a read before the first write")
		}
		return stepNumber(state, input, output)
	}
	ops := []porcupine.Operation{
		{Input: request{verb: 'w', a: 1}, Output: 0, Call: 0, Return: 1},
		{Input: request{verb: 'r'}, Output: 1, Call: 2, Return: 3},
	}
	got := checkInMode(t, Model{Model: fragile}, ops, inferringOnly).result
	require.Equal(t, porcupine.Ok, got.Verdict)
}

func TestConcurrentWritesNeedNoHint(t *testing.T) {
	ops := []porcupine.Operation{{Input: request{verb: 'w', a: 1}, Output: 0, Call: 0, Return: 1}}
	for i := range 24 {
		ops = append(ops, porcupine.Operation{Input: request{verb: 'w', a: 10 + i}, Output: 0, Call: 2, Return: 3})
	}
	ops = append(ops, porcupine.Operation{Input: request{verb: 'r'}, Output: 1, Call: 4, Return: 5})
	m, steps := countSteps(number)
	got := checkInMode(t, m, ops, frontierOnly).result
	require.Equal(t, porcupine.Illegal, got.Verdict)
	require.Less(t, *steps, 100_000)
}

// The read accepts only one order, in which the append of "z" jumps ahead of five operations that return
// sooner. Every other order of the twelve appends gives a different state, so trying them all would take too
// long.
func TestOneReorderingIsTriedBeforeAllPermutations(t *testing.T) {
	m, steps := countSteps(porcupine.Model{
		Init: func() any { return "" },
		Step: func(state, input, output any) (bool, any) {
			return output == nil || output == state, state.(string) + input.(string)
		},
	})
	ops := []porcupine.Operation{{Input: "", Output: "zabcde", Call: 20, Return: 21}}
	for i := range int64(50) { // earlier returns, so that there are lower queues for penalized candidates
		ops = append(ops, porcupine.Operation{Input: "", Output: "", Call: 2*i - 100, Return: 2*i - 99})
	}
	for i, letter := range "abcde" {
		ops = append(ops, porcupine.Operation{Input: string(letter), Call: int64(2 * i), Return: int64(2*i + 1)})
	}
	for _, letter := range "tuvwxyz" {
		ops = append(ops, porcupine.Operation{Input: string(letter), Return: math.MaxInt64})
	}
	got := checkInMode(t, m, ops, frontierOnly).result
	require.Equal(t, porcupine.Ok, got.Verdict)
	require.Less(t, *steps, 5_000)
}
