package harness

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/golden"
	"senkei/history"
	"senkei/nemesis"
	"senkei/workloads"
)

func TestSkippedFunctionIsReported(t *testing.T) {
	r := Recorded{Workload: workloads.Register(), Test: Test{Without: []history.Func{history.CAS}}}
	b := history.NewBuilder()
	b.Invoke(0, "n1", history.Input{F: history.Write, Key: "k", Value: "1"}, 0)
	b.Invoke(1, "n1", history.Input{F: history.Read, Key: "k"}, 1)
	b.Complete(0, history.Output{}, history.OK, "", 2)
	b.Complete(1, history.Output{Value: "1"}, history.OK, "", 3)
	var parts []checker.Verdict
	for _, of := range []RunProperty{coverage(nemesis.Kinds()), skippedFunctions} {
		p, err := of(r)
		require.NoError(t, err)
		parts = append(parts, p.Check(t.Context(), b.History(4), checker.Limits{}))
	}
	v := checker.Merge("run", parts...)
	require.Equal(t, checker.Valid, v.Status, v.Reason)
	require.Empty(t, v.Summary, "the headline must not run on")
	golden.Says(t, notesOf(v)[0])
}
