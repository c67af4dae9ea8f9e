package expect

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

func TestACrashedClientProgramIsNoUnclearAnswer(t *testing.T) {
	v := scan(Understood{}, history.History{Ops: []history.Op{lostWrite(0, 1, history.ClientFailed)}})
	require.Equal(t, checker.Valid, v.Status)
	require.Contains(t, v.Reason, "The client program crashed or hung in 1 operation")
	require.NotContains(t, v.Reason, "understood")
}

func TestASilentClientProgramIsNamedOnlyWhileTheStoreServes(t *testing.T) {
	silent := lostWrite(1, 3, history.ClientSilent)
	served := write(1.2, 1.3, history.OK)
	reason := func(faults []history.FaultInterval, ops ...history.Op) string {
		return scan(Understood{}, history.History{Ops: ops, Faults: faults}).Reason
	}

	require.Contains(t, reason(nil, silent, served), "gave no answer to 1 operation")
	require.Empty(t, reason(nil, silent), "the store served nobody")
	require.Empty(t, reason(nil, silent, write(2.8, 2.9, history.OK)), "the store served only at the last moment")
	require.Empty(t, reason([]history.FaultInterval{{Start: 0, End: 1100 * time.Millisecond}}, silent, served), "a fault was in force")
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
