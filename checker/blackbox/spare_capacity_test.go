package blackbox

import (
	"slices"
	"testing"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"
)

func TestAppendingToANestedSliceLeavesItsSiblingsAlone(t *testing.T) {
	type queue struct{ items []int }
	type state struct {
		name  string
		queue queue
	}
	inStruct := porcupine.Model{
		Init: func() any { return state{"q", queue{make([]int, 0, 4)}} },
		Step: func(before, input, _ any) (bool, any) {
			after := before.(state)
			after.queue.items = append(after.queue.items, input.(int))
			return true, after
		},
	}
	nondeterministic := porcupine.NondeterministicModel{
		Init: func() []any { return []any{make([]int, 0, 4)} },
		Step: func(before, input, _ any) []any { return []any{append(before.([]int), input.(int))} },
	}
	for _, c := range []struct {
		model porcupine.Model
		want  any
	}{
		{inStruct, state{"q", queue{[]int{1}}}},
		{nondeterministic.ToModel(), []any{[]int{1}}},
	} {
		m, initial := Model{Model: c.model}, c.model.Init()
		_, first := m.step(t.Context(), initial, &porcupine.Operation{Input: 1})
		m.step(t.Context(), initial, &porcupine.Operation{Input: 2})
		require.Equal(t, c.want, first)
	}
}

// stepList appends an int to a list without copying it, or replaces the list with a slice. The input "pop" removes the
// last element, and nil reads the list.
func stepList(state, input, output any) (bool, any) {
	list := state.([]int)
	switch input := input.(type) {
	case int:
		return true, append(list, input)
	case []int:
		return true, input
	case string:
		return true, list[:max(0, len(list)-1)]
	}
	return slices.Equal(list, output.([]int)), list
}

func equalLists(a, b any) bool { return slices.Equal(a.([]int), b.([]int)) }

// The prefixes (1, replace) and (2, replace) both have the input's array as their state.
func TestAppendingToAnInputsSliceIsNotAViolation(t *testing.T) {
	m := Model{Model: porcupine.Model{Init: func() any { return []int{} }, Step: stepList, Equal: equalLists}}
	for last, want := range map[int]porcupine.CheckResult{1: porcupine.Ok, 2: porcupine.Ok, 3: porcupine.Illegal} {
		ops := []porcupine.Operation{
			{Input: append(make([]int, 0, 8), 9, 9), Call: 0, Return: 10},
			{Input: 1, Call: 1, Return: 11},
			{Input: 2, Call: 2, Return: 12},
			{Output: []int{9, 9, last}, Call: 20, Return: 30},
		}
		for _, how := range []mode{callOrderOnly, frontierOnly} {
			require.Equal(t, want, checkInMode(t, m, ops, how).result.Verdict, "last %d, mode %d", last, how)
		}
	}
}

// Each pop may fail, which leaves two possible states in one array.
func TestAReplayKeepsPossibleStatesApart(t *testing.T) {
	nondeterministic := porcupine.NondeterministicModel{
		Init: func() []any { return []any{make([]int, 0, 8)} },
		Step: func(state, input, output any) []any {
			switch ok, next := stepList(state, input, output); {
			case !ok:
				return nil
			case input == "pop":
				return []any{state, next}
			default:
				return []any{next}
			}
		},
		Equal: equalLists,
	}
	m := Model{Model: nondeterministic.ToModel()}
	for first, want := range map[int]porcupine.CheckResult{1: porcupine.Ok, 2: porcupine.Illegal} {
		ops := inSequence(1, "pop", 2, nil)
		ops[3].Output = []int{first, 2}
		require.Equal(t, want, MustCheck(m, ops, 0, Options{}).Verdict)
		require.Equal(t, want, checkInMode(t, m, ops, frontierOnly).result.Verdict)
	}
}

func TestAReplayKeepsTwoFieldsApart(t *testing.T) {
	type fork struct{ left, right []int }
	m := Model{Model: porcupine.Model{
		Init: func() any { return fork{left: make([]int, 0, 8)} },
		Step: func(state, input, _ any) (bool, any) {
			f := state.(fork)
			switch input {
			case "fork":
				return true, fork{f.left, f.left}
			case "append":
				return true, fork{append(f.left, 1), append(f.right, 2)}
			}
			return f.left[0] != f.right[0], f
		},
	}}
	require.Equal(t, porcupine.Ok, MustCheck(m, inSequence("fork", "append", "differ"), 0, Options{}).Verdict)
}

// inSequence returns a history in which no operations overlap.
func inSequence(inputs ...any) (ops []porcupine.Operation) {
	for i, input := range inputs {
		ops = append(ops, porcupine.Operation{Input: input, Call: int64(i), Return: int64(i)})
	}
	return ops
}
