package verdict

import (
	"maps"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/history"
)

func writeThrough(n history.NodeID, start, end time.Duration, outcome history.Outcome) history.Op {
	b := history.NewBuilder()
	b.Invoke(0, n, history.Input{F: history.Write, Key: "x", Value: "1"}, start*time.Second)
	return b.Complete(0, history.Output{}, outcome, "", end*time.Second)
}

func scanOps(s checker.Scanner, faults []history.FaultInterval, ops ...history.Op) checker.Verdict {
	return s.Scan(maps.All(map[string][]history.Op{"x": ops}), faults)
}

func TestManyUnknownOutcomesWarnUnlessAFaultExplainsThem(t *testing.T) {
	var ops []history.Op
	for range minUnknown {
		ops = append(ops, writeThrough("n1", 3, 4, history.Unknown), writeThrough("n1", 3, 4, history.OK))
	}
	ops = append(ops, writeThrough("n1", 1, 2, history.OK))
	require.Contains(t, scanOps(unknownOutcomes{}, nil, ops...).Reason, "10 of 20 operations")
	require.Empty(t, scanOps(unknownOutcomes{}, nil, ops[1:]...).Reason)
	require.Empty(t, scanOps(unknownOutcomes{}, []history.FaultInterval{{Start: time.Second}}, ops...).Reason)
}

func TestTimeoutsDuringTheStoresStartDoNotWarn(t *testing.T) {
	var ops []history.Op
	for range minUnknown {
		ops = append(ops, writeThrough("n1", 1, 3, history.Unknown), writeThrough("n1", 3, 4, history.OK), writeThrough("n1", 4, 5, history.OK))
	}
	require.Empty(t, scanOps(unknownOutcomes{}, nil, ops...).Reason)
}

func TestOnlyTimeoutsGetAdviceOnTheRate(t *testing.T) {
	var ops []history.Op
	for range minUnknown {
		ops = append(ops, writeThrough("n1", 3, 4, history.Unknown))
	}
	took := ops[0].End - ops[0].Start
	require.Contains(t, scanOps(unknownOutcomes{OpTimeout: took}, nil, ops...).Reason, "--rate")

	prompt := scanOps(unknownOutcomes{OpTimeout: 100 * took}, nil, ops...)
	require.Equal(t, record.PromptUnknowns, prompt.Kind)
	require.NotContains(t, prompt.Reason, "--rate")
}
