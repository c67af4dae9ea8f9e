package harness

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
	"senkei/workloads"
)

// termStore is led by n1 in term 5 until its first restart, and then by n2 in laterTerm.
type termStore struct {
	*fake
	laterTerm    uint64
	hasRestarted bool
}

func (s *termStore) Offers(cluster.System) cluster.Offers {
	return cluster.Offer(cluster.CanKill, cluster.CanInspect, cluster.CanTellStatus)
}

func (s *termStore) Start(context.Context, cluster.System, history.Object, []history.NodeID) (cluster.Cluster, error) {
	return s, nil
}

func (s *termStore) Restart(ctx context.Context, nodes ...history.NodeID) error {
	s.hasRestarted = true
	return s.fake.Restart(ctx, nodes...)
}

func (s *termStore) Status(ctx context.Context, n history.NodeID) (cluster.Status, error) {
	status, err := s.fake.Status(ctx, n)
	status.Term = 5
	if s.hasRestarted {
		status.Leader, status.Term, status.IsLeader = "n2", s.laterTerm, n == "n2"
	}
	return status, err
}

func TestARunFollowsTheLeaderWhenTermsStartAgain(t *testing.T) {
	schedule, err := nemesis.ReadSchedule(strings.NewReader(`
- {at: 2s, for: 3s, fault: kill, targets: [n1], expect: {leader: new}}
- {at: 3s, for: 1s, fault: kill, targets: [n2, n3]}
- {after: [new-leader, write], for: 1s, fault: kill, targets: leader}
`), nemesis.Kinds())
	require.NoError(t, err)

	for _, term := range []uint64{1, 5, 6} {
		t.Run(fmt.Sprint(term), func(t *testing.T) {
			store, w := &termStore{fake: newFake(), laterTerm: term}, workloads.Register()
			test := Test{Nodes: store.Nodes(), Clients: 6, Keys: 1, OpsPerKey: 100, Rate: 200, Time: Duration(10 * time.Second)}
			dir, err := NewDir(t.TempDir(), "terms", time.Now())
			require.NoError(t, err)
			require.NoError(t, Run(t.Context(), test, Parts{Runtime: store, Workload: w, Schedule: schedule}, dir))

			r, err := Judge(t.Context(), dir, w, RunProperties(), checker.Limits{})
			require.NoError(t, err)
			require.Equal(t, "valid", r.Verdict, r.Reason)
			require.Equal(t, 1, r.Leaders)

			h, err := history.ReadFile(dir.History())
			require.NoError(t, err)
			require.Equal(t, term, h.Leaders[1].Term)
			require.Equal(t, "kill n2", h.Faults[len(h.Faults)-1].Text)
		})
	}
}
