package blackbox

import (
	"context"
	"math/rand/v2"
	"reflect"
	"slices"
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

func TestALegalOrderOfCallsCostsOneStepPerOperation(t *testing.T) {
	m, ops := appendsInCallOrder(1000)
	counted, steps := countSteps(m)
	require.Equal(t, porcupine.Ok, MustCheck(counted, ops, 0, Options{}).Verdict)
	require.Equal(t, len(ops), *steps)
}

func TestAnUnfinishedSearchProvesNothing(t *testing.T) {
	m, ops := appendsInCallOrder(20)
	ops[len(ops)-1].Output = "tsrqponmlkjihgfedcba"
	require.Equal(t, porcupine.Unknown, withinSteps(t, m, ops, 50_000))
}

func TestAViolationIsFoundWhileTheSearchesTakeTurns(t *testing.T) {
	m, ops := appendsInCallOrder(7)
	ops[len(ops)-1].Output = "z"
	require.Equal(t, porcupine.Illegal, withinSteps(t, m, ops, 10_000_000))
}

// timeWithDearModel returns the time of a check in a bubble, where each call of Step or Equal takes the given time.
func timeWithDearModel(m porcupine.Model, step, equal time.Duration, check func(porcupine.Model)) time.Duration {
	dear, began := m, time.Now()
	dear.Step = func(state, input, output any) (bool, any) {
		time.Sleep(step)
		return m.Step(state, input, output)
	}
	dear.Equal = func(a, b any) bool {
		time.Sleep(equal)
		return reflect.DeepEqual(a, b)
	}
	check(dear)
	return time.Since(began)
}

func TestACheckTakesAtMostTwiceAsLongAsPorcupine(t *testing.T) {
	type example struct {
		model porcupine.Model
		ops   []porcupine.Operation
	}
	var examples []example
	for _, read := range []string{"abcdefghijkl", "abcdefghlkji"} {
		m, ops := appendsInCallOrder(12)
		ops[12].Output = read
		examples = append(examples, example{m, ops})
	}
	for seed := range uint64(20) {
		ops := randomHistory(rand.New(rand.NewPCG(seed, 6)), 40, 3, 0, float64(seed%2*5))
		for i := range ops { // Porcupine's order among equal times is arbitrary
			ops[i].Call, ops[i].Return = 100*ops[i].Call+int64(i), 100*ops[i].Return+99
		}
		examples = append(examples, example{boxed, ops})
	}
	synctest.Test(t, func(t *testing.T) {
		const dear, cheap = 20 * time.Microsecond, time.Microsecond
		for i, e := range examples {
			for _, cost := range [][2]time.Duration{{dear, cheap}, {cheap, dear}} {
				var want porcupine.CheckResult
				theirs := timeWithDearModel(e.model, cost[0], cost[1], func(m porcupine.Model) {
					want = porcupine.CheckOperationsTimeout(m, e.ops, 0)
				})
				ours := timeWithDearModel(e.model, cost[0], cost[1], func(m porcupine.Model) {
					require.Equal(t, want, MustCheck(Model{Model: m}, e.ops, 0, Options{}).Verdict)
				})
				require.LessOrEqual(t, ours, 2*theirs+time.Millisecond, "example %d, costs %v", i, cost)
			}
		}
	})
}

// The model appends and pops without copying, which Porcupine's own search gets wrong.
func TestAStackThatSharesItsArrayGetsTheRightVerdict(t *testing.T) {
	stack := func(prepare func([]int) []int) porcupine.Model {
		return porcupine.Model{
			Init: func() any { return make([]int, 0, 16) },
			Step: func(state, input, output any) (bool, any) {
				s := prepare(state.([]int))
				if input != nil {
					return true, append(s, input.(int))
				}
				if len(s) == 0 {
					return false, s
				}
				return output == s[len(s)-1], s[:len(s)-1]
			},
			Equal: func(a, b any) bool { return slices.Equal(a.([]int), b.([]int)) },
		}
	}
	sharing, copying := stack(func(s []int) []int { return s }), stack(slices.Clone)
	for seed := range uint64(500) {
		r := rand.New(rand.NewPCG(seed, 7))
		var ops []porcupine.Operation
		for i := range 8 {
			op := porcupine.Operation{Input: r.IntN(2), Call: int64(i - r.IntN(4)), Return: int64(i + r.IntN(4))}
			if i > 1 && r.IntN(2) == 0 {
				op.Input, op.Output = nil, op.Input
			}
			ops = append(ops, op)
		}
		want := porcupine.CheckOperationsTimeout(copying, ops, 0)
		requireEachModeAgrees(t, Model{Model: sharing}, ops, want, seed)
	}
}

func TestTheCallOrderSearchKeepsFewStates(t *testing.T) {
	const n = 20 * statesKept
	p := checkInMode(t, Model{Model: boxed}, randomHistory(rand.New(rand.NewPCG(1, 14)), n, 2, 0, 0), callOrderOnly)
	require.Equal(t, porcupine.Ok, p.result.Verdict)
	kept := slices.DeleteFunc(p.callOrder.prefixes, func(p prefix) bool { return p.state == droppedState{} })
	require.Less(t, len(kept), n/5)
}

func TestASlowInitRunsOnlyForOneSearchAndTheReplay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, calls := Model{Model: number}, 0
		m.Init = func() any {
			calls++
			time.Sleep(time.Second)
			return number.Init()
		}
		ops := []porcupine.Operation{
			{Input: request{verb: 'w', a: 1}, Output: 0, Call: 0, Return: 2},
			{Input: request{verb: 'r'}, Output: 0, Call: 1, Return: 3},
		}
		require.Equal(t, porcupine.Ok, MustCheck(m, ops, 0, Options{}).Verdict)
		require.Equal(t, 2, calls)
	})
}
