package isolation

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/certificate"
	"senkei/checker/verify/levels"
	"senkei/history"
	"senkei/history/txn"
)

// serial returns transactions that run one after another, each by its own client. Their operations are
// written as in "wx1 rx1 rx" or "ax1 rx[1]".
func serial(txns ...string) *txn.History {
	var o oracle
	for n, text := range txns {
		t := tx{client: n, begin: 2 * n, end: 2*n + 1, outcome: txn.Committed}
		for _, op := range strings.Fields(text) {
			f := map[byte]history.Func{'r': history.Read, 'w': history.Write, 'a': history.Append}[op[0]]
			t.ops = append(t.ops, history.Micro{F: f, Key: op[1:2], Value: history.Value(op[2:])})
		}
		o.txs = append(o.txs, t)
	}
	return o.history()
}

func TestCheckGivesTheVerdictAndItsCertificateHolds(t *testing.T) {
	zero, oneTwo := history.Initial{Every: "0"}, history.Initial{Keys: map[string]history.Value{"x": "[1,2]"}}
	for _, c := range []struct {
		h       *txn.History
		options Options
		says    string
	}{
		{serial("rx0 wx1", "rx1"), Options{Initial: zero}, "VALID: strict"},
		{serial("rx0 wx1", "rx1"), Options{}, "give it with --initial"},
		{serial("rx"), Options{Initial: zero}, "INVALID: garbage read"},
		{serial("wx1", "rx0"), Options{Initial: zero}, "T2 read 0 from x, although"},
		{serial("wx1", "wx0", "rx0"), Options{Initial: zero}, "VALID: strict"},
		{serial("ax3", "rx[1,2,3]"), Options{Initial: oneTwo}, "VALID: strict"},
		{serial("ax3", "rx[3]"), Options{Initial: oneTwo}, "without its initial element 1"},
		{serial("ax1", "ax2", "ax3", "rx[1,3]"), Options{}, "T2 read [1 3] from x, which lacks 2"},
		{serial("ax1 ax2 ax3", "rx[2,1,3]"), Options{Level: "read-uncommitted"}, "misordered appends"},
		{serial("ax1 ax2", "rx[1]"), Options{Level: ":PL-1"}, "VALID: read uncommitted"},
		{serial("ax1 ay1", "ax2 ay2", "rx[1,2] ry[2,1]"), Options{Level: "read-uncommitted"}, "uncommitted: G0"},
		{serial("ax1", "rx[]"), Options{Level: "read-committed", Model: "list-append"}, "VALID: read committed"},
		{serial("wx1 wy1", "ry1 rx"), Options{Level: "read-committed"}, "pl-2, which holds"},
		{serial("wx1", "wx0", "wx1", "wx0", "rx1"), Options{}, "INVALID: stale read"},
		{serial("wx1", "wx0", "wx1", "rx1"), Options{Level: "strong-serializable"}, "VALID: strict"},
		{serial("wx1", "rx1"), Options{MemoryBytes: 1}, "because the memory ran out"},
	} {
		result, err := Check(t.Context(), c.h, c.options)
		require.NoError(t, err)
		require.Contains(t, strings.Join(result.Lines(), "\n"), c.says)
		require.Equal(t, strings.HasPrefix(c.says, "VALID"), result.Verdict == checker.Valid, c.says)
		require.NoError(t, levels.Certificate(c.h, result.Certificate(t.Context())), c.says)
	}
}

func TestStopReasonFollowsContextCause(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(checker.ErrMemory)
	require.Equal(t, outOfMemory, CheckLevels(ctx, serial("wx1", "rx1"), Serializable)[0].Reason)
}

func TestALongCycleIsAbridgedAndProved(t *testing.T) {
	const n = 500
	var o oracle
	for i := range n {
		o.txs = append(o.txs, tx{client: i, end: 1, outcome: txn.Committed, ops: []history.Micro{
			{F: history.Read, Key: fmt.Sprint(i)}, {F: history.Write, Key: fmt.Sprint((i + 1) % n), Value: "1"}}})
	}
	h := o.history()
	result, err := Check(t.Context(), h, Options{Level: "serializable"})
	require.NoError(t, err)
	require.Less(t, len(result.Lines()), 15)
	c := result.Certificate(t.Context())
	require.Equal(t, certificate.Invalid, c.Levels[0].Status)
	require.NoError(t, levels.Certificate(h, c))
}

func TestEachStepOfAnExplanationFollowsFromItsTransactions(t *testing.T) {
	for seed := range uint64(1500) {
		h := randomHistory(rand.New(rand.NewPCG(seed, 8)), seed%2 == 0).history()
		e := Examine(h)
		for _, v := range e.CheckLevels(t.Context(), Levels...) {
			if v.Status != checker.Invalid || v.Flaw != nil {
				continue
			}
			f := e.Explain(t.Context(), v)
			named := withSources(h, f.Core...)
			require.True(t, e.r.isViolatedBy(t.Context(), v.Broken, named, exhaustiveSearch), "seed %d: %s",
				seed, v.Level)
			if f.Cycle == nil || !h.Lists {
				continue
			}
			for _, s := range f.Cycle.Steps {
				requireStep(t, h, f, s, fmt.Sprintf("seed %d: %+v", seed, s))
			}
		}
	}
}

// requireStep checks a step between transactions on lists against their operations.
func requireStep(t *testing.T, h *txn.History, f Refutation, s Step, where string) {
	position := func(op int32) int { return slices.Index(h.Orders[s.Key], h.Ops[op].Version) }
	shows := func(read, write int32) bool {
		return position(write) >= 0 && position(write) < int(h.Ops[read].Version)
	}
	switch s.Kind {
	case InSession:
		require.True(t, s.From < s.To && h.Txns[s.From].Session == h.Txns[s.To].Session, where)
	case InTime:
		require.Less(t, s.From, h.Txns[s.To].Began, where)
	case WriteRead:
		require.True(t, shows(s.ToOp, s.FromOp), where)
	case ReadWrite:
		require.False(t, shows(s.FromOp, s.ToOp), where)
	case WriteWrite:
		require.True(t, position(s.ToOp) < 0 || position(s.FromOp) >= 0 && position(s.FromOp) < position(s.ToOp), where)
		if position(s.FromOp) >= 0 {
			require.Contains(t, f.Core, s.Witness, where)
		}
	}
}

func TestVerdictIsAnnouncedOnceBeforeItIsExplained(t *testing.T) {
	h := snapshotsBySession(rand.New(rand.NewPCG(1, 11)), 300, 20)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var announced []Answer
	result, err := Check(ctx, h, Options{OnVerdict: func(a Answer) {
		announced = append(announced, a)
		cancel() // the verdict stands even if no further work is possible
	}})
	require.NoError(t, err)
	require.Equal(t, []Answer{{Level: SessionSerializable, Verdict: checker.Invalid}}, announced)
	require.Equal(t, checker.Invalid, result.Verdict)
	require.NotEmpty(t, result.Why)
}
