package proving

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
)

// opaqueLeaderCluster names its leader by an ID that only the leader reveals.
type opaqueLeaderCluster struct {
	cluster.Cluster
	now   time.Duration
	asked map[history.NodeID]bool
}

func (*opaqueLeaderCluster) Nodes() []history.NodeID { return []history.NodeID{"n1", "n2", "n3"} }

func (c *opaqueLeaderCluster) Now() time.Duration { return c.now }

func (c *opaqueLeaderCluster) Await(_ context.Context, until time.Duration) (cluster.Completion, bool) {
	c.now = until
	return cluster.Completion{}, false
}

func (c *opaqueLeaderCluster) Status(_ context.Context, n history.NodeID) (cluster.Status, error) {
	c.asked[n] = true
	s := cluster.Status{Node: n, IsLeader: n == "n3"}
	if c.asked["n3"] {
		s.Leader = "n3"
	}
	return s, nil
}

func TestHealthCheckAsksAllNodes(t *testing.T) {
	require.NoError(t, awaitHealthy(t.Context(), &opaqueLeaderCluster{asked: map[history.NodeID]bool{}}))
}
