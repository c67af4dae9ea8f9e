package maelstrom

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/verdict"
	"senkei/history"
	"senkei/internal/dev/testlevel"
	"senkei/internal/maelstrom/workload"
)

func TestARoundNumberIsNotTheLostValue(t *testing.T) {
	r := newTrial(t, workload.Broadcast, "ping", "n0", "n1", "n2").
		withFaults("{at: 500ms, for: 1s, fault: partition, shape: links, links: [n0>n2]}")
	verdict := r.verdict()
	require.Regexp(t,
		`^invalid: .*'s broadcast of \d+ .* It stopped at n0, whose gossip to n2 .* \(the link was cut\)`, verdict)
	require.NotContains(t, verdict, "did get a message")
	require.Regexp(t, `read → \d+ elements, without \d+`, r.file("report.html"))
}

func TestADefaultForAMissingKeyGetsARemedy(t *testing.T) {
	for name, want := range map[string]string{
		workload.TxnRWRegister: `key \d+ returned 0, which clients never write.* must be read as null`,
		workload.LinKV:         `key \d+ returned 0, which clients never write.* must get error 20`,
	} {
		t.Run(name, func(t *testing.T) {
			r := newTrial(t, name, "zero", "n0")
			o := &r.settings.Workload
			o.KeyCount, o.TxnLength, o.WritesPerKey = 10, 1, 16
			require.Regexp(t, "^invalid: .*"+want, r.verdict())
		})
	}
}

func TestAStalledNodeIsNamedWithItsLog(t *testing.T) {
	testlevel.Slow(t, testlevel.Process)
	r := newTrial(t, workload.Broadcast, "stall", "n0")
	r.test.Clients = 3 // their final reads time out side by side

	// The node stalls after its first broadcast. The next requests time out after 5 s, so a shorter run would save nothing.
	r.test.Time = harness.Duration(4 * time.Second)
	require.NoError(t, r.run())
	result, err := Check(t.Context(), r.dir, verdict.Options{})
	require.NoError(t, err)
	require.Equal(t, "unknown", result.Verdict)
	require.Regexp(t, `^n0 stopped serving at .*not even a final read.*no reply to read within 5s`, result.Reason)
	require.Contains(t, result.Notes, "The log of n0, nodes/n0.log, ends with: the main loop died")
}

func TestOneMalformedReplyLeavesTheRunUnknown(t *testing.T) {
	r := newTrial(t, workload.Broadcast, "garble-a-read", "n0")
	require.Regexp(t, "^unknown: .*1 operation is unknown, because the reply broke the protocol", r.verdict())
}

func TestOnlyFruitlessRequestsAfterTheFaultsAreAStall(t *testing.T) {
	const s = time.Second
	op := func(outcome history.Outcome, start, end time.Duration) history.Op {
		return history.Op{Node: "n0", Outcome: outcome, Start: start, End: end}
	}
	served := op(history.OK, s, s)
	refused := []history.Op{served, op(history.Failed, 2*s, 2*s), op(history.Failed, 3*s, 3*s)}
	silent := []history.Op{served, op(history.Unknown, 2*s, 7*s), op(history.Unknown, 7*s, 12*s)}
	for name, c := range map[string]struct {
		workload string
		history  history.History
		stalls   int
	}{
		"timeouts":              {workload.LinKV, history.History{Ops: silent}, 1},
		"timeouts under faults": {workload.LinKV, history.History{Ops: silent, Faults: []history.FaultInterval{{End: 9 * s}}}, 0},
		"recovery":              {workload.LinKV, history.History{Ops: append(silent, op(history.OK, 13*s, 13*s))}, 0},
		"conflicts":             {workload.TxnRWRegister, history.History{Ops: refused}, 0},
		"refused final reads":   {workload.GCounter, history.History{Ops: refused}, 1},
	} {
		w, err := workload.New(c.workload, workload.Options{Topology: "grid"})
		require.NoError(t, err)
		j := checkedRun{test: record.Record{Test: harness.Test{Nodes: []history.NodeID{"n0"}}}, workload: w, history: c.history}
		require.Len(t, j.findStalls(), c.stalls, name)

		isStall := func(v checker.Verdict) bool { return v.Kind == nodeStalled && v.Status == checker.Unknown }
		require.Equal(t, c.stalls > 0, slices.ContainsFunc(j.checkFigures(j.measure()), isStall), name)
	}
}

func TestAPassShowsItsFiguresAndThenItsMessages(t *testing.T) {
	r := newTrial(t, workload.Broadcast, "none", "n0", "n1")
	require.Regexp(t, "^valid", r.verdict())
	page := r.file("report.html")
	require.Regexp(t, `(?s)<dt>Messages per operation.*<dt>Median stable latency.*id="trace".*n0 → n1.*id="run"`, page)
	require.Contains(t, page, `<th scope="row">broadcast</th>`)
	require.NotContains(t, page, `<th scope="row">add</th>`)
	require.NotContains(t, page, "</i>elections")
	require.NotContains(t, page, `id="notes"`, "figures are no reservations")
}

func TestOnlyAReadAfterItsOwnWriteCanMissIt(t *testing.T) {
	for text, want := range map[string]bool{
		`[["w",1,2],["r",1,1]]`: true, `[["w",1,2],["r",1,null]]`: true, `[["append",1,2],["r",1,[1]]]`: true,
		`[["w",1,2],["r",1,2]]`: false, `[["r",1,1],["w",1,2],["r",2,1]]`: false,
		`[["append",1,2],["r",1,[1,2]]]`: false,
	} {
		done, err := history.ParseTransaction([]byte(text))
		require.NoError(t, err)
		require.Equal(t, want, missesOwnWrite(history.Op{Out: history.Output{Value: done}}), text)
	}
}
