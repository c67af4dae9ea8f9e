package levels_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker/certificate"
	"senkei/checker/verify/levels"
	"senkei/history"
	"senkei/history/txn"
	"senkei/internal/dev/golden"
)

// one is a transaction: client, outcome, and operations such as "wx1 rx1 rx" on registers, or "ax1
// rx1,2" on lists.
type one struct {
	client, ops string
	outcome     txn.Outcome
}

// of returns a history in which all transactions overlap, except that each client runs its own one
// after the other.
func of(t *testing.T, all ...one) *txn.History {
	var b txn.Builder
	event := func(i int, begins bool) {
		e := txn.Event{Line: i + 1, Client: all[i].client, Begins: begins, Outcome: all[i].outcome}
		for _, op := range strings.Fields(all[i].ops) {
			m := history.Micro{
				F:   map[byte]history.Func{'r': history.Read, 'w': history.Write, 'a': history.Append}[op[0]],
				Key: op[1:2], Value: history.Value(op[2:]),
			}
			if m.F == history.Read && strings.Contains(all[0].ops, "a") {
				m.Value = "[" + m.Value + "]"
			}
			e.Ops = append(e.Ops, m)
		}
		require.NoError(t, b.Add(&e))
	}
	open := map[string]bool{}
	for i := range all {
		if !open[all[i].client] {
			open[all[i].client] = true
			event(i, true)
		}
	}
	began := map[string]int{}
	for i := range all {
		if began[all[i].client]++; began[all[i].client] > 1 {
			event(i, true)
		}
		event(i, false)
	}
	h, err := b.History()
	require.NoError(t, err)
	return h
}

func order(numbers ...int32) certificate.Level {
	return certificate.Level{Status: certificate.Valid, Order: certificate.Pack(numbers)}
}

func cycle(steps ...certificate.Step) certificate.Level {
	return certificate.Level{Status: certificate.Invalid, Cases: []certificate.Case{{Cycle: steps}}}
}

func flaw(op int32) certificate.Level {
	return certificate.Level{Status: certificate.Invalid, Flaw: &op}
}

func check(h *txn.History, level string, l certificate.Level) error {
	l.Level = level
	return levels.Certificate(h, certificate.Transactions{History: certificate.DigestTransactions(h),
		Levels: []certificate.Level{l}})
}

const ok, unknown, aborted = txn.Committed, txn.Unknown, txn.Aborted

const (
	ww, wr, rw    = certificate.WriteWrite, certificate.WriteRead, certificate.ReadWrite
	session, time = certificate.InSession, certificate.InTime
	known         = certificate.Known
)

func TestOrderMustExplainReads(t *testing.T) {
	writeSkew := of(t, one{"a", "rx ry wx1", ok}, one{"b", "rx ry wy2", ok})
	stale := of(t, one{"a", "wx1", ok}, one{"a", "wx2", ok}, one{"b", "wy1", ok}, one{"b", "rx1", ok},
		one{"c", "wx3", unknown}, one{"d", "wx4", aborted})
	lists := of(t, one{"a", "ax1 ax2", ok}, one{"b", "ax3", ok}, one{"c", "rx1,2", ok}, one{"d", "ax4 rx1,2,3,4", ok},
		one{"e", "ax5", ok})
	for i, c := range []struct {
		h     *txn.History
		level string
		order certificate.Level
		holds bool
	}{
		{writeSkew, "serializable", order(0, 1), false},
		{writeSkew, "snapshot-isolation", order(0, 2, 1, 3), true},
		{writeSkew, "snapshot-isolation", order(0, 1, 2, 3), false},
		{writeSkew, "snapshot-isolation", order(0, 2, 1), false},
		{writeSkew, "snapshot-isolation", order(0, 2, 1, 1), false},
		{writeSkew, "snapshot-isolation", order(1, 0, 2, 3), false},
		{writeSkew, "causal", order(0, 1), true},
		{writeSkew, "pl-2", order(1, 0), true},
		{writeSkew, "pl-2", order(1, 0, 1), false},
		{writeSkew, "pl-2", order(1, 1), false},
		{stale, "serializable", order(0, 3, 1, 2), true},
		{stale, "serializable", order(0, 4, 1, 3, 2), false},
		{stale, "serializable", order(0, 3, 1, 4, 2), true},
		{stale, "serializable", order(0, 3, 1, 5, 2), false},
		{stale, "serializable", order(1, 0, 3, 2), true},
		{stale, "session-serializable", order(0, 3, 1, 2), false},
		{stale, "session-serializable", order(0, 2, 3, 1), true},
		{stale, "session-serializable", order(1, 0, 2, 3), false},
		{stale, "strict-serializable", order(0, 2, 3, 1), false},
		{stale, "strong-snapshot-isolation", order(0, 1, 4, 5, 6, 7, 2, 3), false},
		{stale, "read-atomic", order(0, 1, 2, 3), true},
		{stale, "read-atomic", order(1, 0, 2, 3), false},
		{lists, "strict-serializable", order(0, 2, 1, 3, 4), true},
		{lists, "strict-serializable", order(0, 2, 1, 4, 3), false},
		{lists, "serializable", order(0, 1, 2, 3, 4), false},
		{lists, "serializable", order(1, 0, 2, 3, 4), false},
		{lists, "pl-2", order(0, 1, 4, 3, 2), true},
		{lists, "pl-2", order(2, 0, 1, 3, 4), false},
		{lists, "causal", order(0, 2, 1, 3, 4), false},
	} {
		err := check(c.h, c.level, c.order)
		require.Equal(t, c.holds, err == nil, "%s %v: %v", c.level, c.order.Order, err)
		if err != nil {
			golden.Says(t, fmt.Sprint("case ", i, ": ", err))
		}
	}
}

func TestRealTimeLevelsNeedTimes(t *testing.T) {
	var b txn.Builder
	require.NoError(t, b.Add(&txn.Event{Client: "a", Outcome: ok,
		Ops: []history.Micro{{F: history.Write, Key: "x", Value: "1"}}}))
	h, err := b.History()
	require.NoError(t, err)
	require.NoError(t, check(h, "session-serializable", order(0)))
	golden.Says(t, check(h, "strict-serializable", order(0)))
}

func TestReadsRespectVisibility(t *testing.T) {
	// T0 writes x, T1 replaces it and writes y, T2 reads that y, and then the old x.
	fractured := of(t, one{"a", "wx1", ok}, one{"b", "wx2 wy2", ok}, one{"c", "ry2 rx1", ok})
	late := of(t, one{"a", "wx1", ok}, one{"b", "wx2 wy2", ok}, one{"c", "rx1 ry2", ok})
	relayed := of(t, one{"a", "wx1", ok}, one{"b", "wx2 wy2", ok}, one{"c", "ry2 wz3", ok}, one{"d", "rz3 rx1", ok})
	own := of(t, one{"a", "wx1", ok}, one{"b", "wx2", ok}, one{"b", "rx1", ok})
	itself := of(t, one{"a", "wx1", ok}, one{"b", "wx2", ok}, one{"c", "wy3 ry3 rx1 wx4", ok})
	const wrong = "begins twice in its order, or did not read what it should"
	for _, c := range []struct {
		h                             *txn.History
		readCommitted, atomic, causal string
	}{
		{fractured, wrong, wrong, wrong},
		{late, "", wrong, wrong},
		{relayed, "", "", wrong},
		{own, "", wrong, wrong},
		{itself, "", "", ""},
	} {
		for level, says := range map[string]string{"pl-2": "", "read-committed": c.readCommitted,
			"read-atomic": c.atomic, "causal": c.causal} {
			numbers := []int32{0, 1, 2, 3}[:len(c.h.Txns)]
			err := check(c.h, level, order(numbers...))
			if says == "" {
				require.NoError(t, err, level)
			} else {
				require.ErrorContains(t, err, says, level)
			}
			numbers[0], numbers[1] = 1, 0 // the version read is the newest
			require.NoError(t, check(c.h, level, order(numbers...)), level)
		}
	}
}

func TestACycleHoldsIfEachStepFollowsFromTheHistory(t *testing.T) {
	writeSkew := of(t, one{"a", "rx ry wx1", ok}, one{"b", "rx ry wy2", ok})
	skew := cycle(certificate.Step{Kind: rw, From: 1, To: 5}, certificate.Step{Kind: rw, From: 3, To: 2})
	require.NoError(t, check(writeSkew, "serializable", skew))
	golden.Says(t, check(writeSkew, "snapshot-isolation", skew))
	golden.Says(t, check(writeSkew, "causal", skew))

	stale := of(t, one{"a", "wx1", ok}, one{"a", "rx", ok})
	again := cycle(certificate.Step{Kind: session, From: 0, To: 1}, certificate.Step{Kind: rw, From: 1, To: 0})
	require.NoError(t, check(stale, "session-snapshot-isolation", again))
	require.ErrorContains(t, check(stale, "serializable", again), "step 1")
	again.Cases[0].Cycle[0].Kind = time
	require.NoError(t, check(stale, "strict-serializable", again))
	require.ErrorContains(t, check(stale, "session-serializable", again), "step 1")
	require.NoError(t, check(stale, "causal", cycle(certificate.Step{Kind: known, From: 0, To: 1})),
		"nothing comes before the beginning")
	require.ErrorContains(t, check(stale, "read-committed", cycle(certificate.Step{Kind: known, From: 0, To: 1})),
		"step 1")

	circular := of(t, one{"a", "wx1 ry2", ok}, one{"b", "wy2 rx1", ok}, one{"c", "wx3", unknown})
	seen := cycle(certificate.Step{Kind: wr, From: 0, To: 3}, certificate.Step{Kind: wr, From: 2, To: 1})
	require.NoError(t, check(circular, "pl-2", seen))
	for _, broken := range []certificate.Level{
		cycle(), cycle(seen.Cases[0].Cycle[0]), cycle(seen.Cases[0].Cycle[0], seen.Cases[0].Cycle[0]),
		cycle(certificate.Step{Kind: wr, From: 0, To: 3}, certificate.Step{Kind: wr, From: 2, To: 9}),
		cycle(certificate.Step{Kind: wr, From: 0, To: 3}, certificate.Step{Kind: wr, From: -1, To: 1}),
		cycle(certificate.Step{Kind: "", From: 0, To: 3}, certificate.Step{Kind: wr, From: 2, To: 1}),
		{Status: certificate.Invalid, Cases: append(seen.Cases, seen.Cases...)},
		{Status: certificate.Invalid, Cases: []certificate.Case{}},
	} {
		require.Error(t, check(circular, "pl-2", broken), "%+v", broken)
	}
}

func TestCaseSplitOnTwoWriters(t *testing.T) {
	// The two readers disagree on the last write to x. Each has already seen the marker that
	// follows the other write.
	h := of(t, one{"a", "wx1", ok}, one{"b", "wx2", ok}, one{"a", "wy1", ok}, one{"b", "wz2", ok},
		one{"c", "rz2 rx1", ok}, one{"d", "ry1 rx2", ok}, one{"e", "wx5", unknown})
	either := certificate.Level{Status: certificate.Invalid, Cases: []certificate.Case{
		{Either: []int32{0, 1}},
		{Cycle: []certificate.Step{{Kind: rw, From: 5, To: 1}, {Kind: session, From: 1, To: 3},
			{Kind: wr, From: 3, To: 4}}},
		{Cycle: []certificate.Step{{Kind: rw, From: 7, To: 0}, {Kind: session, From: 0, To: 2},
			{Kind: wr, From: 2, To: 6}}},
	}}
	require.NoError(t, check(h, "session-serializable", either))
	require.NoError(t, check(h, "session-snapshot-isolation", either))
	require.Error(t, check(h, "serializable", either))
	require.Error(t, check(h, "causal", either))
	golden.Says(t, check(h, "session-serializable", cycle(either.Cases[1].Cycle...)))
	for _, broken := range [][]certificate.Case{
		{either.Cases[0], either.Cases[2], either.Cases[1]}, either.Cases[:2],
		append(either.Cases[:3:3], either.Cases[2]),
		{{Either: []int32{0, 2}}, either.Cases[1], either.Cases[2]},
		{{Either: []int32{0}}, either.Cases[1], either.Cases[2]},
		{{Either: []int32{0, 6}}, either.Cases[1], either.Cases[2]},
		{{Either: []int32{0, 7}}, either.Cases[1], either.Cases[2]},
	} {
		require.Error(t, check(h, "session-serializable",
			certificate.Level{Status: certificate.Invalid, Cases: broken}), "%+v", broken)
	}
}

func TestAFlawIsAReadThatNoOrderExplains(t *testing.T) {
	const registers = "pl-2 read-committed read-atomic causal snapshot-isolation serializable"
	for _, c := range []struct {
		says string
		h    *txn.History
		op   int32
		of   string // the levels that it refutes
	}{
		{"what nobody wrote", of(t, one{"a", "rx1", ok}), 0, registers},
		{"what was aborted", of(t, one{"a", "wx1", aborted}, one{"b", "rx1", ok}), 1, registers},
		{"what may have been", of(t, one{"a", "wx1", unknown}, one{"b", "rx1", ok}), 1, ""},
		{"what was replaced", of(t, one{"a", "wx1 wx2", ok}, one{"b", "rx1", ok}), 2, registers},
		{"what was left behind", of(t, one{"a", "wx1 wx2", ok}, one{"b", "rx2", ok}), 2, ""},
		{"what comes later", of(t, one{"a", "rx1 wx1", ok}), 0, registers},
		{"what came before", of(t, one{"a", "wx1 rx1", ok}), 1, ""},
		{"not what it wrote", of(t, one{"a", "wx1 rx2", ok}, one{"b", "wx2", ok}), 1, registers},
		{"two values", of(t, one{"a", "rx rx2", ok}, one{"b", "wx2", ok}), 1,
			strings.TrimPrefix(registers, "pl-2 read-committed ")},
		{"of one of two", of(t, one{"a", "wx1 wx2", ok}, one{"b", "wx1", ok}, one{"c", "rx1", ok}), 3, ""},
		{"a write", of(t, one{"a", "wx1", ok}, one{"b", "rx2", ok}), 0, ""},
		{"another order", of(t, one{"a", "ax1", ok}, one{"b", "ax2", ok}, one{"c", "rx1,2", ok},
			one{"d", "rx2,1", ok}), 3, "pl-2 serializable"},
		{"a part", of(t, one{"a", "ax1 ax2", ok}, one{"b", "rx1", ok}), 2, "pl-2 serializable"},
		{"the whole", of(t, one{"a", "ax1 ax2", ok}, one{"b", "rx1,2", ok}), 2, ""},
		{"without its own", of(t, one{"a", "ax1 rx", ok}), 1, "pl-2 serializable"},
		{"in reverse", of(t, one{"a", "ax1 ax2", ok}, one{"b", "rx2,1", ok}), 2, "pl-2 serializable"},
		{"two swapped", of(t, one{"a", "ax1 ax2 ax3", ok}, one{"b", "rx2,1,3", ok}), 3, "pl-2 serializable"},
	} {
		for level := range strings.FieldsSeq("pl-2 read-committed read-atomic causal snapshot-isolation serializable") {
			if c.h.Lists && level != "pl-2" && level != "serializable" {
				continue
			}
			err := check(c.h, level, flaw(c.op))
			require.Equal(t, strings.Contains(" "+c.of+" ", " "+level+" "), err == nil, "%s: %s: %v",
				c.says, level, err)
		}
		require.Error(t, check(c.h, "pl-2", flaw(-1)))
		require.Error(t, check(c.h, "pl-2", flaw(99)))
	}
}

func TestWrongHistoryOrLevelIsRejected(t *testing.T) {
	h := of(t, one{"a", "wx1", ok})
	c := certificate.Transactions{History: certificate.DigestTransactions(h)}
	require.NoError(t, levels.Certificate(h, c))
	c.Levels = []certificate.Level{{Level: "causal", Status: certificate.Unknown, Reason: "there was no time"}}
	require.NoError(t, levels.Certificate(h, c))
	c.Levels[0].Level = "casual"
	golden.Says(t, levels.Certificate(h, c))
	golden.Says(t, levels.Certificate(of(t, one{"a", "wx2", ok}), c))
}
