package kv

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

func TestStoreIndexAgreesWithScan(t *testing.T) {
	values := []history.Value{history.Absent, `""`, `"a"`, `"ab"`, `"abc"`, `"b"`, `"a\""`, `1`, `12`, `["a"]`}
	funcs := []history.Func{history.Read, history.Write, history.CAS, history.Append}
	outcomes := []history.Outcome{history.OK, history.OK, history.OK, history.Failed, history.Unknown}
	r := rand.New(rand.NewPCG(1, 2))
	for round := range 500 {
		ops := make([]history.Op, 1+r.IntN(30))
		for i := range ops {
			invoke := r.IntN(40) - 5
			ops[i] = history.Op{
				ID: r.IntN(20) - 2, Invoke: invoke, Complete: invoke + 1 + r.IntN(10),
				In:      history.Input{F: funcs[r.IntN(len(funcs))], Value: values[r.IntN(len(values))]},
				Out:     history.Output{Swapped: r.IntN(2) == 0},
				Outcome: outcomes[r.IntN(len(outcomes))],
			}
		}
		index := newStoreIndex(ops)
		for _, read := range ops {
			for _, found := range values {
				require.Equal(t, scanStores(ops, read, found), index.lastPossibleStore(read, found), "round %d", round)
			}
		}
	}
}

// scanStores is the definition of storeIndex.lastPossibleStore.
func scanStores(ops []history.Op, read history.Op, found history.Value) int {
	var deadlines []int
	for _, op := range ops {
		v, changes := inspect.StoredValue(op)
		isStore := changes && op.In.F != history.Append
		if isStore && op.Invoke < read.Complete && op.ID != read.ID && canGrowFrom(found, v) {
			deadlines = append(deadlines, inspect.Deadline(op))
		}
	}
	if deadlines == nil {
		return noIndex
	}
	return slices.Max(deadlines)
}
