package verdict

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/consistency"
	"senkei/harness/record"
	"senkei/history"
	"senkei/nemesis"
)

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
		judge := func(test record.Record, outcome history.Outcome, final history.Value) (checker.Verdict, string) {
			test.Workload = c.workload
			r, page := checkScript(t, test, func(s *script) {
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
		eventual := record.Record{Test: record.Test{PromisedModel: consistency.Eventual}}
		v, _ := judge(record.Record{}, history.OK, c.fresh)
		require.Equal(t, checker.Invalid, v.Status, "%s: the stale read is not linearizable", c.workload)

		v, page := judge(eventual, history.OK, c.fresh)
		require.Equal(t, checker.Valid, v.Status, v.Reason)
		require.NotContains(t, page, "Invalid: ")

		v, page = judge(eventual, history.OK, c.stale)
		require.Equal(t, checker.Invalid, v.Status, v.Reason)
		requireInReport(t, page, v)
		require.NotContains(t, page, "A valid order")

		v, _ = judge(record.Record{Test: record.Test{PromisedModel: consistency.Eventual, Recover: record.Duration(time.Hour)}}, history.OK, c.stale)
		require.Equal(t, checker.Unknown, v.Status, "%s: the store has more time", c.workload)

		unhealed := eventual
		unhealed.Deviations = []nemesis.Deviation{{Cause: nemesis.FaultUnconfirmed, Kind: "partition", To: time.Minute}}
		v, _ = judge(unhealed, history.OK, c.stale)
		require.Equal(t, checker.Unknown, v.Status, "%s: a partition may have kept the replicas apart", c.workload)

		if c.workload != "counter" { // a counter's read does not show which adds it counts
			v, _ = judge(eventual, history.Unknown, c.stale)
			require.Equal(t, checker.Invalid, v.Status, v.Reason)
			v, _ = judge(record.Record{Test: record.Test{PromisedModel: consistency.Eventual, Crash: record.KeepsAcknowledged}}, history.Unknown, c.stale)
			require.Equal(t, checker.Unknown, v.Status, v.Reason)
		}
	}
}
