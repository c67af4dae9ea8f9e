package runner

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/history"
	"senkei/nemesis"
)

type testedDisks struct {
	cluster.DiskTester
	results map[history.NodeID]cluster.DiskTest
}

func (d testedDisks) TestDisk(_ context.Context, n history.NodeID, _ string) (cluster.DiskTest, error) {
	return d.results[n], nil
}

func TestAMarkerFileIsNotData(t *testing.T) {
	r := &run{test: record.Record{Test: record.Test{Nodes: []history.NodeID{"n1", "n2"}}}}
	r.successes = newSuccesses()
	for range 10 {
		r.successes.add(history.Op{In: history.Input{F: history.Write}, Outcome: history.Failed})
		for _, f := range []history.Func{history.Write, history.Read, history.CAS, history.Dequeue, history.Generate} {
			r.successes.add(history.Op{In: history.Input{F: f}, Outcome: history.OK})
		}
	}
	steps := []nemesis.Step{{Fault: nemesis.Power{Targets: nemesis.Targets{Names: r.test.Nodes[:1]}}}}
	explain := func(n1, n2 cluster.DiskTest) string {
		return r.explainMissedData(testedDisks{results: map[history.NodeID]cluster.DiskTest{"n1": n1, "n2": n2}}, steps)
	}
	plain := func(bytes int64) cluster.DiskTest { return cluster.DiskTest{OnlyPlainWrites: true, Written: bytes} }

	require.Contains(t, explain(cluster.DiskTest{Unused: true}, plain(100)), "never wrote")
	require.Contains(t, explain(plain(2), plain(7)), "acknowledged 10 writes, but wrote only 9 bytes")
	require.Empty(t, explain(plain(2), plain(8)))
	require.Empty(t, explain(plain(2), cluster.DiskTest{}), "n2 has synced, or its runtime cannot tell")
}

func TestAGatewayWithoutADiskIsNoMistakeInTheDescription(t *testing.T) {
	r := &run{test: record.Record{Test: record.Test{Nodes: []history.NodeID{"gateway", "store"}}}}
	r.successes.storedValues = 10
	isBadLuck := func(f nemesis.Fault, store cluster.DiskTest) bool {
		gateway := cluster.DiskTest{Unused: true, OnlyPlainWrites: true}
		disks := testedDisks{results: map[history.NodeID]cluster.DiskTest{"gateway": gateway, "store": store}}
		return r.hitOnlyDisklessNodes(disks, []nemesis.Step{{Fault: f}})
	}
	gateway, store := nemesis.Targets{Names: r.test.Nodes[:1]}, nemesis.Targets{Names: r.test.Nodes[1:]}
	synced := cluster.DiskTest{}

	require.True(t, isBadLuck(nemesis.Power{Targets: gateway}, synced))
	require.True(t, isBadLuck(nemesis.Disk{Targets: gateway}, synced))
	require.False(t, isBadLuck(nemesis.Disk{Targets: store, Files: "typo"}, synced))
	require.False(t, isBadLuck(nemesis.Power{Targets: gateway}, cluster.DiskTest{Unused: true}), "no node has a disk")
	require.False(t, isBadLuck(nemesis.Power{Targets: gateway}, cluster.DiskTest{OnlyPlainWrites: true, Written: 2}), "only a marker")
}
