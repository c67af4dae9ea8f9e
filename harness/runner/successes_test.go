package runner

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
)

func TestAnElementIsUndeliveredUntilAClientGetsIt(t *testing.T) {
	s := newSuccesses()
	succeed := func(f history.Func, in, out history.Value) {
		s.add(history.Op{In: history.Input{F: f, Key: "q", Value: in}, Out: history.Output{Value: out}, Outcome: history.OK})
	}

	succeed(history.Dequeue, "", "1") // before its enqueue is acknowledged
	for _, value := range []history.Value{"1", "2", "3", "4"} {
		succeed(history.Enqueue, value, "")
	}
	succeed(history.Dequeue, "", history.Absent)
	succeed(history.Dequeue, "", "9") // its enqueue had an unknown outcome
	require.Equal(t, 3, s.undelivered())

	succeed(history.Drain, "", "[2,3,4]")
	require.Zero(t, s.undelivered())
}
