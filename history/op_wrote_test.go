package history

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOnlyAChangeOfDataShowsThatWritesAreAccepted(t *testing.T) {
	look, store := Micro{F: Read, Key: "x"}, Micro{F: Write, Key: "y", Value: "7"}

	writes := []Op{
		{In: Input{F: Write, Value: "7"}},
		{In: Input{F: Delete}},
		{In: Input{F: CAS, Value: "7"}, Out: Output{Swapped: true}},
		{In: Input{F: Txn, Value: Transaction(look, store)}},
		{In: Input{F: Acquire}},
		{In: Input{F: Dequeue}, Out: Output{Value: "7"}},
		{In: Input{F: Pop}, Out: Output{Value: "7"}},
		{In: Input{F: Drain}, Out: Output{Value: "[7]"}},
	}
	for _, op := range writes {
		for _, op.Outcome = range []Outcome{OK, Failed, Unknown} {
			assert.Equal(t, op.Outcome == OK, op.Wrote(), "%s: %s", op.In, op.Outcome)
		}
	}

	for _, op := range []Op{
		{In: Input{F: Read}, Out: Output{Value: "7"}},
		{In: Input{F: CAS, Value: "7"}, Out: Output{Value: "6"}},
		{In: Input{F: Txn, Value: Transaction(look, look)}},
		{In: Input{F: Dequeue}},
		{In: Input{F: Pop}},
		{In: Input{F: Drain}},
		{In: Input{F: Drain}, Out: Output{Value: "[]"}},
	} {
		op.Outcome = OK
		assert.False(t, op.Wrote(), op.In)
	}
}
