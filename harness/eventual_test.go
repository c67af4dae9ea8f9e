package harness

import (
	"cmp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/consistency"
	"senkei/history"
	"senkei/nemesis"
	"senkei/workloads"
)

func TestFinalReadsWaitOnlyForWhatIsMissing(t *testing.T) {
	// The fake's registers are correct. Its counters overwrite where they should add, so that adds seem to be late.
	for _, c := range []struct {
		workload workloads.Workload
		promised string
		waits    bool
	}{
		{workloads.Counter(), consistency.Eventual, true},
		{workloads.Counter(), consistency.Linearizable, false},
		{workloads.Register(), consistency.Eventual, false},
	} {
		f := newFake()
		test := Test{
			Name: "fake", Workload: c.workload.Name, Promised: c.promised, Nodes: f.Nodes(), Clients: 3, Keys: 1,
			OpsPerKey: 100, Rate: 50, Time: Duration(time.Second),
		}
		dir, err := NewDir(t.TempDir(), test.Name, time.Now())
		require.NoError(t, err)
		var awaited string
		progress := func(s Snapshot) { awaited = cmp.Or(s.Awaits, awaited) }
		require.NoError(t, Run(t.Context(), test, Parts{Runtime: f, Workload: c.workload, Progress: progress}, dir))
		require.Equal(t, c.waits, awaited == "the replicas to catch up", awaited)
		h, err := dir.readHistory()
		require.NoError(t, err)
		require.Equal(t, c.waits, h.Ops[len(h.Ops)-1].Start >= recoveryTimeout, "%s, %s", c.workload.Name, c.promised)
	}
}

func TestEventualPromiseCoversSetsCountersAndLogs(t *testing.T) {
	add, read := history.Input{F: history.Add, Key: "x", Value: "1"}, history.Input{F: history.Read, Key: "x"}
	for _, c := range []struct {
		workload          string
		update, read      history.Input
		ack, stale, fresh history.Value
	}{
		{"set", add, read, "", "[]", "[1]"},
		{"counter", add, read, "", "0", "1"},
		{"log", history.Input{F: history.Append, Key: "x", Value: "1"}, history.Input{F: history.Poll, Key: "x", Value: "0"},
			"0", "[]", "[1]"},
	} {
		judge := func(test Test, outcome history.Outcome, final history.Value) (checker.Verdict, string) {
			test.Workload = c.workload
			r, page := judgeScript(t, test, func(s *script) {
				s.do(2, c.update, history.Output{Value: c.ack}, outcome)
				s.do(0, c.read, history.Output{Value: c.fresh}, history.OK)
				s.kill(func() {})
				s.node = "n2"
				s.do(1, c.read, history.Output{Value: c.stale}, history.OK)
				s.now += 61 * time.Second
				s.do(1, c.read, history.Output{Value: final}, history.OK)
			})
			for _, part := range r.Checks.Parts {
				if part.Property == "eventual "+c.workload {
					return part, page
				}
			}
			return r.Checks, page
		}
		eventual := Test{Promised: consistency.Eventual}
		v, _ := judge(Test{}, history.OK, c.fresh)
		require.Equal(t, checker.Invalid, v.Status, "%s: the stale read is not linearizable", c.workload)

		v, page := judge(eventual, history.OK, c.fresh)
		require.Equal(t, checker.Valid, v.Status, v.Reason)
		require.NotContains(t, page, "Invalid: ")

		v, page = judge(eventual, history.OK, c.stale)
		require.Equal(t, checker.Invalid, v.Status, v.Reason)
		requireInReport(t, page, v)
		require.NotContains(t, page, "A valid order")

		v, _ = judge(Test{Promised: consistency.Eventual, Recover: Duration(time.Hour)}, history.OK, c.stale)
		require.Equal(t, checker.Unknown, v.Status, "%s: the store has more time", c.workload)

		unhealed := eventual
		unhealed.Deviations = []nemesis.Deviation{{Cause: nemesis.FaultUnconfirmed, Kind: "partition", To: time.Minute}}
		v, _ = judge(unhealed, history.OK, c.stale)
		require.Equal(t, checker.Unknown, v.Status, "%s: a partition may have kept the replicas apart", c.workload)

		if c.workload != "counter" { // a counter's read does not show which adds it counts
			v, _ = judge(eventual, history.Unknown, c.stale)
			require.Equal(t, checker.Invalid, v.Status, v.Reason)
			v, _ = judge(Test{Promised: consistency.Eventual, Crash: KeepsAcknowledged}, history.Unknown, c.stale)
			require.Equal(t, checker.Unknown, v.Status, v.Reason)
		}
	}
}
