package runcheck

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/dev/golden"
)

func TestUnparsedRepliesAreCounted(t *testing.T) {
	judge := func(ops ...history.Op) checker.Verdict {
		return scan(Understood{}, nil, ops...)
	}
	timedOut := anonymousWrite(1, 2, history.Unknown)
	timedOut.Err = "timed out"
	v := judge(anonymousWrite(0, 1, history.OK), timedOut)
	require.Equal(t, checker.Valid, v.Status)
	require.Empty(t, v.Reason)

	busy, late := anonymousWrite(2, 3, history.Unknown), anonymousWrite(4, 5, history.Unknown)
	busy.Invoke, busy.Err = 5, cluster.ErrMayServe.Error()+": busy"
	late.Invoke, late.Err = 7, cluster.ErrMayServe.Error()+": late"
	v = judge(late, busy, timedOut)
	require.Equal(t, checker.Valid, v.Status)
	golden.Says(t, v.Reason)
}

func TestErrorsWithoutARuleAreCountedToo(t *testing.T) {
	first, later := anonymousWrite(0, 1, history.Unknown), anonymousWrite(2, 3, history.Unknown)
	first.ErrKind, later.ErrKind = history.ReplyUnclear, history.ErrorUnlisted
	require.Empty(t, scan(Understood{}, nil, later).Reason)
	require.Contains(t, scan(Understood{}, nil, first, later).Reason, "2 operations")
}

// lostWrite returns a write that a client program did not answer.
func lostWrite(from, to float64, kind history.ErrorKind) history.Op {
	op := anonymousWrite(from, to, history.Unknown)
	op.Err, op.ErrKind = "no answer", kind
	return op
}

// anonymousWrite returns a write through no particular node. Its times are in seconds.
func anonymousWrite(from, to float64, outcome history.Outcome) history.Op {
	return history.Op{
		In: history.Input{F: history.Write, Key: "x", Value: "1"}, Outcome: outcome,
		Start: time.Duration(from * float64(time.Second)), End: time.Duration(to * float64(time.Second)),
	}
}

func TestACrashedClientProgramIsNoUnclearAnswer(t *testing.T) {
	v := scan(Understood{}, nil, lostWrite(0, 1, history.ClientFailed))
	require.Equal(t, checker.Valid, v.Status)
	require.Contains(t, v.Reason, "The client program crashed or hung in 1 operation")
	require.NotContains(t, v.Reason, "understood")
}

func TestASilentClientProgramIsNamedOnlyWhileTheStoreServes(t *testing.T) {
	silent := lostWrite(1, 3, history.ClientSilent)
	served := anonymousWrite(1.2, 1.3, history.OK)
	reason := func(faults []history.FaultInterval, ops ...history.Op) string {
		return scan(Understood{}, faults, ops...).Reason
	}

	require.Contains(t, reason(nil, silent, served), "gave no answer to 1 operation")
	require.Empty(t, reason(nil, silent), "the store served nobody")
	require.Empty(t, reason(nil, silent, anonymousWrite(2.8, 2.9, history.OK)), "the store served only at the last moment")
	require.Empty(t, reason([]history.FaultInterval{{Start: 0, End: 1100 * time.Millisecond}}, silent, served), "a fault was in force")
}
