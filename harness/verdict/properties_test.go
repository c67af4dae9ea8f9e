package verdict

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/history"
	"senkei/nemesis"
	"senkei/workloads"
)

func TestASkippedFunctionNeedNotSucceed(t *testing.T) {
	r := Recorded{Workload: workloads.Register(), Test: record.Record{Test: record.Test{Without: []history.Func{history.CAS}}}}
	b := history.NewBuilder()
	b.Invoke(0, "n1", history.Input{F: history.Write, Key: "k", Value: "1"}, 0)
	b.Invoke(1, "n1", history.Input{F: history.Read, Key: "k"}, 1)
	b.Complete(0, history.Output{}, history.OK, "", 2)
	b.Complete(1, history.Output{Value: "1"}, history.OK, "", 3)

	p, err := coverage(nemesis.Kinds())(r)
	require.NoError(t, err)
	v := p.Check(t.Context(), b.History(4), checker.Limits{})
	require.Equal(t, checker.Valid, v.Status, v.Reason)
}
