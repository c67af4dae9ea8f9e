package liveness

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
)

// lostWrite returns a write that a client program did not answer.
func lostWrite(from, to float64, kind history.ErrorKind) history.Op {
	op := write(from, to, history.Unknown)
	op.Err, op.ErrKind = "no answer", kind
	return op
}

func TestSilentClientProgramsDoNotShowThatTheStoreIsDown(t *testing.T) {
	judge := func(last history.ErrorKind) checker.Status {
		ops := []history.Op{write(0, 1, history.OK), lostWrite(10, 12, history.ClientSilent), lostWrite(38, 40, last)}
		for i := range ops {
			ops[i].Invoke, ops[i].Complete = 2*i, 2*i+1
		}
		return scan(Served{Healed: 7 * time.Second, Within: 20 * time.Second}, history.History{Ops: ops}).Status
	}

	require.Equal(t, checker.Unknown, judge(history.ClientSilent))
	require.Equal(t, checker.Unknown, judge(history.ClientFailed))
	require.Equal(t, checker.Invalid, judge(history.OtherError))
}

func TestSilentClientProgramsBreakNoExpectation(t *testing.T) {
	for _, expected := range []string{"commits: some", "available: true"} {
		silent := newScene(growing, lostWrite(6, 9, history.ClientSilent), write(15, 15.1, history.OK))
		require.Equal(t, checker.Unknown, silent.judge(expected).Status, expected)

		refused := newScene(growing, lostWrite(6, 9, history.ClientSilent), write(7, 8, history.Failed), write(15, 15.1, history.OK))
		require.Equal(t, checker.Invalid, refused.judge(expected).Status, expected)
	}
}
