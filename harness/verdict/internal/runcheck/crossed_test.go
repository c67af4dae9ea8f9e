package runcheck

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

func TestCrossedPartitionIsUnknown(t *testing.T) {
	op := func(f history.Func, n history.NodeID, value string, from, to int) history.Op {
		op := history.Op{In: history.Input{F: f, Key: "x"}, Node: n, Outcome: history.OK, Start: time.Duration(from) * time.Second, End: time.Duration(to) * time.Second}
		if f == history.Read {
			op.Out.Value = history.Value(value)
		} else {
			op.In.Value = history.Value(value)
		}
		return op
	}
	write, read := history.Write, history.Read
	isolated := nemesis.Partition{Shape: nemesis.Isolate, Targets: nemesis.Targets{Names: []history.NodeID{"n2"}}}
	oneWay := nemesis.Partition{Shape: nemesis.Listed, Links: []nemesis.Link{{From: "n1", To: "n2"}}}
	silent := nemesis.Partition{Shape: nemesis.Listed, Links: []nemesis.Link{{From: "n1", To: "n2"}, {From: "n3", To: "n2"}}}
	for _, test := range []struct {
		says  string
		fault nemesis.Partition
		ops   []history.Op
		want  checker.Status
	}{
		{"written on one side and read on the other", isolated, []history.Op{op(write, "n1", "7", 4, 5), op(read, "n2", "7", 5, 6)}, checker.Unknown},
		{"written before the cut", isolated, []history.Op{op(write, "n1", "7", 2, 5), op(read, "n2", "7", 5, 6)}, checker.Valid},
		{"read after the cut", isolated, []history.Op{op(write, "n1", "7", 4, 5), op(read, "n2", "7", 12, 14)}, checker.Valid},
		{"read on the same side", isolated, []history.Op{op(write, "n1", "7", 4, 5), op(read, "n3", "7", 5, 6)}, checker.Valid},
		{"written twice", isolated, []history.Op{op(write, "n1", "7", 1, 2), op(write, "n1", "7", 4, 5), op(read, "n2", "7", 5, 6)}, checker.Valid},
		{"a way over n3 is left", oneWay, []history.Op{op(write, "n1", "7", 4, 5), op(read, "n2", "7", 5, 6)}, checker.Valid},
		{"n2 hears nobody", silent, []history.Op{op(write, "n1", "7", 4, 5), op(read, "n2", "7", 5, 6)}, checker.Unknown},
		{"n2 hears nobody, but all hear n2", silent, []history.Op{op(write, "n2", "7", 4, 5), op(read, "n1", "7", 5, 6)}, checker.Valid},
	} {
		c := Crossed{Nodes: []history.NodeID{"n1", "n2", "n3"}, Applied: nemesis.Schedule{{At: 3 * time.Second, For: 10 * time.Second, Fault: test.fault}}}
		v := scan(c, nil, test.ops...)
		require.Equal(t, test.want, v.Status, "%s: %s", test.says, v.Reason)

		c.Repeated = []time.Duration{test.ops[0].Start}
		require.Equal(t, checker.Valid, scan(c, nil, test.ops...).Status, "%s, but sent to both sides", test.says)
	}
	all := reaches([]history.NodeID{"n1", "n2", "n3"}, []cluster.Link{{From: "n1", To: "n2"}})
	require.True(t, all[cluster.Link{From: "n1", To: "n2"}], "over n3")
}
