package blackbox

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"
)

// inMap returns the number model with a map as its state. Step writes to the map that prepare returns.
func inMap(prepare func(map[string]int) map[string]int) Model {
	return Model{Model: porcupine.Model{
		Init: func() any { return map[string]int{"n": 0} },
		Step: func(state, input, output any) (bool, any) {
			m := prepare(state.(map[string]int))
			ok, next := stepNumber(m["n"], input, output)
			m["n"] = next.(int)
			return ok, m
		},
		Equal: func(a, b any) bool { return a.(map[string]int)["n"] == b.(map[string]int)["n"] },
	}}
}

func TestAStepThatChangesItsStateCausesNoWrongVerdict(t *testing.T) {
	mutating := inMap(func(m map[string]int) map[string]int { return m })
	synctest.Test(t, func(t *testing.T) { // the probe's reach then does not depend on the machine
		verdicts := map[porcupine.CheckResult]int{}
		for seed := range uint64(*histories / 5) {
			r := rand.New(rand.NewPCG(seed, 8))
			ops := randomHistory(r, 1+r.IntN(12), 1+r.IntN(3), 0, 1)
			got, err := CheckOperations(t.Context(), mutating, ops, Options{})
			verdicts[got.Verdict]++
			if err != nil {
				require.ErrorIs(t, err, ErrBrokenContract)
				continue
			}
			require.Equal(t, porcupine.CheckOperationsTimeout(number, ops, 0), got.Verdict, "seed %d: %v", seed, ops)
		}
		require.Positive(t, verdicts[porcupine.Ok])
		require.Positive(t, verdicts[porcupine.Unknown])
	})
}

func TestAStepThatChangesItsStateIsNamed(t *testing.T) {
	ops := []porcupine.Operation{
		{Input: request{verb: 'w', a: 1}, Output: 0, Call: 0, Return: 2},
		{Input: request{verb: 'w', a: 2}, Output: 0, Call: 1, Return: 3},
		{Input: request{verb: 'r'}, Output: 3, Call: 4, Return: 5},
	}
	_, err := CheckOperations(t.Context(), inMap(func(m map[string]int) map[string]int { return m }), ops, Options{})
	require.ErrorContains(t, err, "changes the state that it is given, from map[n:0] to map[n:")
}

func TestAWriteThatEqualIgnoresIsNoBreach(t *testing.T) {
	counting := inMap(func(m map[string]int) map[string]int {
		m["steps"]++
		return maps.Clone(m)
	})
	for seed := range uint64(100) {
		ops := randomHistory(rand.New(rand.NewPCG(seed, 9)), 6, 3, 0, 2)
		requireEachModeAgrees(t, counting, ops, porcupine.CheckOperationsTimeout(number, ops, 0), seed)
	}
}

func TestAnAppendToASharedArrayIsNotAViolation(t *testing.T) {
	m := Model{Model: porcupine.Model{
		Init: func() any { return map[string][]int{"log": make([]int, 0, 8)} },
		Step: func(state, input, output any) (bool, any) {
			log := state.(map[string][]int)["log"]
			if input == nil {
				return slices.Equal(log, output.([]int)), state
			}
			return true, map[string][]int{"log": append(log, input.(int))}
		},
	}}
	for _, read := range [][]int{{1, 2, 3}, {1, 3, 2}, {2, 1, 3}, {2, 3, 1}, {3, 1, 2}, {3, 2, 1}} {
		ops := []porcupine.Operation{
			{Input: 1, Return: 3}, {Input: 2, Return: 2}, {Input: 3, Return: 1}, {Output: read, Call: 4, Return: 5},
		}
		got, _ := CheckOperations(t.Context(), m, ops, Options{})
		require.NotEqual(t, porcupine.Illegal, got.Verdict, "%v", read)
	}
}

// Equal sees only the parity of the number, but Step reads all of it.
func TestAnEqualThatIgnoresPartOfTheStateDoesNotMisleadTheFrontierSearch(t *testing.T) {
	coarse := Model{Model: boxed}
	coarse.Equal = func(a, b any) bool { return a.([]int)[0]%2 == b.([]int)[0]%2 }
	relied := 0
	for seed := range uint64(*histories / 10) {
		r := rand.New(rand.NewPCG(seed, 10))
		ops := randomHistory(r, []int{10, 10, 10, 200}[seed%4], 1+r.IntN(4), 0, 1)
		want := checkInMode(t, Model{Model: number}, ops, callOrderOnly).result.Verdict
		p := checkInMode(t, coarse, ops, frontierOnly)
		require.Equal(t, want, p.result.Verdict, "seed %d", seed)
		if p.search.distrustsEqual {
			relied++
		}
	}
	require.Positive(t, relied)
}

func TestTheProbeSkipsOperationsCalledAfterTheViolation(t *testing.T) {
	m := Model{Model: boxed}
	m.Step = func(state, input, output any) (bool, any) {
		if isWrite(input, output) {
			t.Error("the write was run")
		}
		return boxed.Step(state, input, output)
	}
	ops := []porcupine.Operation{
		{Input: request{verb: 'r'}, Output: 5, Call: 0, Return: 2},
		{Input: request{verb: 'r'}, Output: 0, Call: 1, Return: 3},
		{Input: request{verb: 'w', a: 1}, Output: 0, Call: 4, Return: 5},
	}
	require.Equal(t, porcupine.Illegal, checkInMode(t, m, ops, callOrderOnly).result.Verdict)
}
