package expect

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/dev/golden"
)

func TestUnparsedRepliesAreCounted(t *testing.T) {
	judge := func(ops ...history.Op) checker.Verdict {
		return scan(Understood{}, history.History{Ops: ops})
	}
	timedOut := write(1, 2, history.Unknown)
	timedOut.Err = "timed out"
	v := judge(write(0, 1, history.OK), timedOut)
	require.Equal(t, checker.Valid, v.Status)
	require.Empty(t, v.Reason)

	busy, late := write(2, 3, history.Unknown), write(4, 5, history.Unknown)
	busy.Invoke, busy.Err = 5, cluster.ErrMayServe.Error()+": busy"
	late.Invoke, late.Err = 7, cluster.ErrMayServe.Error()+": late"
	v = judge(late, busy, timedOut)
	require.Equal(t, checker.Valid, v.Status)
	golden.Says(t, v.Reason)
}

func TestErrorsWithoutARuleAreCountedToo(t *testing.T) {
	first, later := write(0, 1, history.Unknown), write(2, 3, history.Unknown)
	first.ErrKind, later.ErrKind = history.ReplyUnclear, history.ErrorUnlisted
	require.Empty(t, scan(Understood{}, history.History{Ops: []history.Op{later}}).Reason)
	require.Contains(t, scan(Understood{}, history.History{Ops: []history.Op{first, later}}).Reason, "2 operations")
}
