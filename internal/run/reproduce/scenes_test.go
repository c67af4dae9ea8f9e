package reproduce

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/harness/record"
	"senkei/history"
	"senkei/nemesis"
	"senkei/workloads"
)

func TestAReplayRepeatsACommandAndCutsOffAPausedNode(t *testing.T) {
	nodes := []history.NodeID{"n1", "n2", "n3"}
	test := record.Record{
		Test:    record.Test{Nodes: nodes, Clients: 1, Time: harness.Duration(time.Minute)},
		Outcome: record.Outcome{Repeated: []time.Duration{time.Second}},
	}
	repeated := history.Op{Node: "n3", Start: time.Second, In: history.Input{F: history.Write, Key: "k1", Value: "1"}}
	isolation := nemesis.Partition{Shape: nemesis.Isolate, Targets: nemesis.Targets{Names: nodes[:1]}}
	r := newRecorded(test, history.History{Ops: []history.Op{repeated}}, nemesis.Schedule{{Led: "n1", Fault: isolation}}, nil)
	w, faults := r.Again(workloads.Register())

	// This time, n3 has the role of n1.
	bound, err := faults[0].Fault.Bind(nemesis.View{Nodes: nodes, Leader: "n3", Held: []nemesis.Damage{{Nodes: nodes[2:]}}})
	require.NoError(t, err)
	require.Equal(t, nodes[2:], nemesis.HitBy(bound))

	next := w.Phases(workloads.Options{}).Main.Next(workloads.View{Now: time.Second, Free: []workloads.Client{{Node: "n1"}}})
	require.Equal(t, []history.NodeID{"n3", "n1"}, []history.NodeID{next.Client.Node, next.Fallback})
}
