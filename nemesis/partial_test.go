package nemesis

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
)

// motionCluster reports a fixed state for each node.
type motionCluster struct {
	cluster.Cluster
	motions map[history.NodeID]cluster.ProcessState
}

func (c motionCluster) Inspect(_ context.Context, n history.NodeID) (cluster.NodeState, error) {
	return cluster.NodeState{State: c.motions[n]}, nil
}

func TestPartialNamesOnlyTheTargetsThatWereHit(t *testing.T) {
	c := motionCluster{motions: map[history.NodeID]cluster.ProcessState{
		"n1": cluster.Running, "n2": cluster.Stopped, "n3": cluster.Frozen,
	}}
	on := func(names ...history.NodeID) Targets { return Targets{Names: names} }
	all := on("n1", "n2", "n3")

	for _, test := range []struct{ fault, want Fault }{
		{Kill{all}, Kill{on("n2")}},
		{Terminate{all}, Terminate{on("n2")}},
		{Power{all}, Kill{on("n2")}},
		{Crash{Targets: all, Power: true}, Kill{on("n2")}},
		{Pause{all}, Pause{on("n3")}},
		{Pause{on("n2")}, nil},
		{Kill{on("n1")}, nil},
	} {
		require.Equal(t, test.want, Partial(t.Context(), c, test.fault, errors.New("not running")), test.fault)
	}
}
