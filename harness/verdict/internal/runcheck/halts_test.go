package runcheck

import (
	"maps"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
	"senkei/nemesis"
)

func write(n history.NodeID, start, end time.Duration, outcome history.Outcome) history.Op {
	b := history.NewBuilder()
	b.Invoke(0, n, history.Input{F: history.Write, Key: "x", Value: "1"}, start*time.Second)
	return b.Complete(0, history.Output{}, outcome, "", end*time.Second)
}

func scan(s checker.Scanner, faults []history.FaultInterval, ops ...history.Op) checker.Verdict {
	return s.Scan(maps.All(map[string][]history.Op{"x": ops}), faults)
}

func TestAnswerDuringHaltMakesRunUnknown(t *testing.T) {
	pause := nemesis.Pause{Targets: nemesis.Targets{Names: []history.NodeID{"n1"}}}
	h := Halts{Applied: nemesis.Schedule{{At: 2 * time.Second, For: 4 * time.Second, Fault: pause}}, Nodes: []history.NodeID{"n1", "n2"}, ClientsPinned: true}
	inside := write("n1", 3, 4, history.OK)
	require.Equal(t, checker.Unknown, scan(h, nil, inside).Status)
	require.Equal(t, checker.Valid, scan(h, nil,
		write("n1", 1, 3, history.OK), write("n1", 5, 7, history.OK), write("n2", 3, 4, history.OK),
		write("n1", 3, 4, history.Failed), write("n1", 3, 4, history.Unknown)).Status)
	h.ClientsPinned = false
	require.Equal(t, checker.Valid, scan(h, nil, inside).Status, "n2 may have answered")
	h.Nodes = h.Nodes[:1]
	require.Equal(t, checker.Unknown, scan(h, nil, inside).Status)
}
