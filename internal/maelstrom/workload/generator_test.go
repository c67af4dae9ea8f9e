package workload

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/workloads"
)

func TestEachNodeIsAskedAfterTheFaults(t *testing.T) {
	for _, outcome := range []history.Outcome{history.OK, history.Unknown} {
		phases := newUniqueIDs(Options{Nodes: []history.NodeID{"n1", "n2"}, Rate: 1}).Phases(workloads.Options{})
		final, v := phases.Final(), workloads.View{Free: []workloads.Client{{Node: "n1"}}}

		asked := map[history.NodeID]int{}
		for next := final.Next(v); next.Status == workloads.Ready; next = final.Next(v) {
			asked[next.Client.Node]++
			final.Done(history.Op{Node: next.Client.Node, In: next.Input, Outcome: outcome})
		}
		require.Equal(t, map[history.NodeID]int{"n1": 3, "n2": 3}, asked)
		require.Equal(t, workloads.Exhausted, phases.Final().Next(v).Status)
	}
}
