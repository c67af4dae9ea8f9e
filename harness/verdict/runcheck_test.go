package verdict

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/history"
	"senkei/nemesis"
)

// checkWrites applies the run properties to a run of one node, which got 20 writes with the given outcome from 3 s on.
// It returns the verdicts by the name of the property.
func checkWrites(t *testing.T, applied nemesis.Schedule, outcome history.Outcome) map[string]checker.Verdict {
	b := history.NewBuilder()
	for p := range history.Process(20) {
		b.Invoke(p, "n1", history.Input{F: history.Write, Key: "x", Value: "1"}, 3*time.Second)
		b.Complete(p, history.Output{}, outcome, "", 4*time.Second)
	}
	dir := record.Dir(t.TempDir())
	require.NoError(t, dir.Files().WriteSchedule(applied))
	properties, err := propertiesOf(Recorded{Dir: dir, Test: record.Record{Test: record.Test{Nodes: []history.NodeID{"n1"}}}}, RunProperties())
	require.NoError(t, err)
	verdicts := map[string]checker.Verdict{}
	for _, p := range properties {
		verdicts[p.Name()] = p.Check(t.Context(), b.History(8*time.Second), checker.Limits{})
	}
	return verdicts
}

func TestRunWarnsOfUnknownOutcomesWithoutAFault(t *testing.T) {
	require.Contains(t, checkWrites(t, nil, history.Unknown)["known outcomes"].Reason, "20 of 20 operations")
}

func TestRunIsUnknownIfAKilledNodeAnswered(t *testing.T) {
	kill := nemesis.Kill{Targets: nemesis.Targets{Names: []history.NodeID{"n1"}}}
	v := checkWrites(t, nemesis.Schedule{{At: 2 * time.Second, For: 4 * time.Second, Fault: kill}}, history.OK)["effective kills and pauses"]
	require.Contains(t, v.Reason, "did not hold")
	require.Equal(t, checker.Unknown, v.Status)
}
