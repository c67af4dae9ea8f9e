package models

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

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
		v, changes := storedValue(op)
		isStore := changes && op.In.F != history.Append
		if isStore && op.Invoke < read.Complete && op.ID != read.ID && canGrowFrom(found, v) {
			deadlines = append(deadlines, deadlineOf(op))
		}
	}
	if deadlines == nil {
		return noIndex
	}
	return slices.Max(deadlines)
}

// BenchmarkKVDecide runs rounds of a write, an append and a read on one key.
func BenchmarkKVDecide(b *testing.B) {
	var ops []history.Op
	add := func(f history.Func, in, out history.Value) {
		i := len(ops)
		ops = append(ops, history.Op{
			ID: i, Invoke: 2 * i, Complete: 2*i + 1, Outcome: history.OK,
			In: history.Input{F: f, Value: in}, Out: history.Output{Value: out},
		})
	}
	for round := range 10_000 {
		text := fmt.Sprint(round, ":")
		add(history.Write, history.Text(text), history.Absent)
		add(history.Append, history.Text("a"), history.Absent)
		add(history.Read, history.Absent, history.Text(text+"a"))
	}
	for b.Loop() {
		if _, decided := (KV{}).Decide(ops); decided {
			b.Fatal("found a violation in a legal history")
		}
	}
}
