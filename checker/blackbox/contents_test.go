package blackbox

import (
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDeepEqualAgreesWithReflect(t *testing.T) {
	type node struct {
		next   *node
		values map[string][]any
		counts map[string]int
		pair   [2]float64
	}
	ring := func(n int, last float64) *node {
		first := &node{}
		first.next, first.pair[1] = first, last
		for range n {
			first.next = &node{next: first.next}
		}
		return first.next
	}
	values := func() []any {
		return []any{
			nil, 1, int64(1), "a", []int(nil), []int{}, []int{1, 2}, []int{1, 3}, []string{strings.Repeat("x", 2)},
			[]*int{new(1)}, []*int{new(2)}, []*int{nil}, map[int]int(nil), map[int]int{}, map[int]int{1: 0}, map[int]int{2: 0},
			map[bool]any{true: nil}, map[bool]any{false: nil}, map[string]string{"a": "b"}, map[string]int64{"a": 1},
			node{}, node{counts: map[string]int{"a": 1}}, node{counts: map[string]int{"a": 2}},
			node{values: map[string][]any{"a": {1, "b"}}}, node{values: map[string][]any{"a": {1, "c"}}},
			ring(2, 1), ring(30, 1), ring(30, 2),
		}
	}
	for i, a := range values() {
		for j, b := range values() {
			require.Equal(t, reflect.DeepEqual(a, b), deepEqual(a, b), "values %d and %d", i, j)
			if i == j {
				require.Equal(t, contentHash(reflect.ValueOf(a), 0), contentHash(reflect.ValueOf(b), 0), "value %d", i)
			}
		}
	}
}

func TestOnlyAShallowCopyHasTheSameBits(t *testing.T) {
	type pair struct{ a, b int }
	numbers := []int{1, 2}
	require.True(t, sameBits(numbers, numbers[:2]))
	require.True(t, sameBits(pair{numbers[0], 2}, pair{1, numbers[1]}))
	require.True(t, sameBits(nil, nil))
	require.False(t, sameBits(numbers, numbers[:1]))
	require.False(t, sameBits(numbers, []int{1, 2}))
	require.False(t, sameBits(pair{1, 2}, [2]int{1, 2}))
	require.False(t, sameBits(new(1), new(1)))
	require.False(t, sameBits(nil, numbers))
}

func TestSharedMemoryIsNotNew(t *testing.T) {
	type state struct {
		log   []int64
		index map[int32]int32
	}
	before := state{make([]int64, 10, 20), map[int32]int32{1: 1}}
	estimate := func(after state) int { return newBytes(reflect.ValueOf(before), reflect.ValueOf(after), 0) }
	require.Zero(t, estimate(state{append(before.log, 1), before.index}))
	require.Zero(t, estimate(state{before.log[1:], before.index}))
	require.Equal(t, 11*8+2*8, estimate(state{make([]int64, 11), map[int32]int32{1: 1, 2: 2}}))
}
