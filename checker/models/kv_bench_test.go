package models_test

import (
	"fmt"
	"testing"

	"senkei/checker/models"
	"senkei/history"
)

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
		if _, decided := (models.KV{}).Decide(ops); decided {
			b.Fatal("found a violation in a legal history")
		}
	}
}
