package nemesis

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
)

// frozenCluster is a cluster whose nodes are frozen whenever they are inspected.
type frozenCluster struct {
	cluster.Cluster
	limits cluster.Limits
}

func (c frozenCluster) Inspect(context.Context, history.NodeID) (cluster.NodeState, error) {
	return cluster.NodeState{State: cluster.Frozen, Limits: c.limits}, nil
}

func TestAThrottledNodeNeedNotBeSeenRunning(t *testing.T) {
	f := CPU{Targets{Names: nodes(1)}, 1}
	_, err := f.Probe(t.Context(), frozenCluster{limits: cluster.Limits{CPU: 1}}, Active)
	require.NoError(t, err)

	for _, want := range []FaultState{Active, Healed} {
		_, err = f.Probe(t.Context(), frozenCluster{}, want)
		require.ErrorIs(t, err, ErrProbeMismatch)
	}
}
