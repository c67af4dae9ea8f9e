package verdict

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/replicas"
	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/history"
	"senkei/nemesis"
)

func TestFaultsThatExcuseReplicas(t *testing.T) {
	n3 := nemesis.Targets{Names: []history.NodeID{"n3"}}
	nodes := []history.NodeID{"n1", "n3"}
	diverged, stuck := &replicas.Comparison{Nodes: nodes}, &replicas.Comparison{Nodes: nodes, Within: time.Second}
	for i := range uint64(9) {
		s := replicas.Sample{At: time.Duration(i+2) * time.Second, Node: "n1", Index: i + 1, Hash: "a", Final: true}
		diverged.Add(s)
		stuck.Add(s)
		s.Node, s.Hash = "n3", "b"
		diverged.Add(s)
		s.Index, s.Hash = 1, "a"
		stuck.Add(s)
	}
	for _, row := range []struct {
		fault           nemesis.Fault
		diverged, stuck checker.Status
	}{
		{nemesis.Kill{Targets: n3}, checker.Invalid, checker.Invalid},
		{nemesis.Disk{Targets: n3, Trouble: cluster.DiskSlow}, checker.Invalid, checker.Invalid},
		{nemesis.Disk{Targets: n3, Trouble: cluster.DiskFull}, checker.Invalid, checker.Unknown},
		{nemesis.Disk{Targets: n3, Trouble: cluster.DiskRotten}, checker.Unknown, checker.Unknown},
		{nemesis.Restart{Targets: n3, Version: cluster.New}, checker.Unknown, checker.Unknown},
	} {
		p := replicaProperty{test: record.Record{Outcome: record.Outcome{Ended: time.Now(), Healed: 1}}, applied: nemesis.Schedule{{Fault: row.fault}}}
		faults := []history.FaultInterval{{Kind: row.fault.Kind(), Start: time.Second}}
		p.comparison = diverged
		require.Equal(t, row.diverged, p.Scan(nil, faults).Status, "%+v", row.fault)
		p.comparison = stuck
		require.Equal(t, row.stuck, p.Scan(nil, faults).Status, "%+v", row.fault)
	}
}
