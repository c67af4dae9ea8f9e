package harness

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
	"senkei/workloads"
)

// obscureStore is a fake cluster that serves, but whose answers to polls never show a leader.
type obscureStore struct {
	*fake
	name string // of the leader
	err  error
}

func (s *obscureStore) Start(context.Context, cluster.System, history.Object, []history.NodeID) (cluster.Cluster, error) {
	return s, nil
}

func (s *obscureStore) Status(_ context.Context, n history.NodeID) (cluster.Status, error) {
	return cluster.Status{Node: n, UnknownLeader: s.name}, s.err
}

func TestAVerdictSaysWhyNoLeaderWasSeen(t *testing.T) {
	for want, s := range map[string]*obscureStore{
		`n1 calls its leader "http://a:1"`:             {fake: newFake(), name: "http://a:1"},
		"the status polls of n1 timed out after 400ms": {fake: newFake(), err: context.DeadlineExceeded},
	} {
		schedule := nemesis.Schedule{killLeader(time.Second, time.Second)}
		test := Test{
			Name: "obscure", Workload: "register", Nodes: s.Nodes(), Clients: 6, Keys: 1, OpsPerKey: 100, Rate: 50,
			Time: Duration(3 * time.Second), Recover: Duration(5 * time.Second), Seed: 1, Nemesis: schedule.Kinds(),
		}
		dir, err := NewDir(t.TempDir(), test.Name, time.Now())
		require.NoError(t, err)
		w := workloads.Register()
		require.NoError(t, Run(t.Context(), test, Parts{Runtime: s, Workload: w, Schedule: schedule}, dir))

		r, err := Judge(t.Context(), dir, w, RunProperties(), checker.Limits{})
		require.NoError(t, err)
		require.Equal(t, checker.Unknown, r.Checks.Status)
		require.Contains(t, r.Reason, want)
		if s.name != "" {
			require.NotContains(t, r.Reason, "did not agree")
		}
	}
}
