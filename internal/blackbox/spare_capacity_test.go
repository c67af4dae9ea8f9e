package blackbox

import (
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
