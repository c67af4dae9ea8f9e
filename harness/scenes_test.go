package harness

import (
	"context"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/history"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
	"senkei/workloads"
)

// slowStore serves no requests until five seconds after the last restart of a node, and reports no log
// positions.
type slowStore struct {
	*fake
	until time.Duration
}

func (s *slowStore) Start(context.Context, cluster.System, history.Object, []history.NodeID) (cluster.Cluster, error) {
	return s, nil
}

func (s *slowStore) Restart(ctx context.Context, nodes ...history.NodeID) error {
	s.until = s.now + 5*time.Second
	return s.fake.Restart(ctx, nodes...)
}

func (s *slowStore) Invoke(p history.Process, n history.NodeID, in history.Input) {
	s.dead = len(s.down) > 0 || s.now < s.until
	s.fake.Invoke(p, n, in)
}

// runScenes runs a plan of scenes on a slowStore.
func runScenes(t *testing.T, lasts time.Duration, s nemesis.Schedule) (record.Record, history.History) {
	f := &slowStore{fake: newFake()}
	dir, err := NewDir(t.TempDir(), "slow", time.Now())
	require.NoError(t, err)
	test := Test{Name: "slow", Nodes: f.Nodes(), Clients: 6, Keys: 1, OpsPerKey: 100, Rate: 100, Time: Duration(lasts), Seed: 1, Nemesis: s.Kinds()}
	require.NoError(t, Run(t.Context(), test, Parts{Runtime: f, Workload: workloads.Register(), Schedule: s}, dir))
	h, err := history.ReadFile(dir.History())
	require.NoError(t, err)
	ended, err := dir.ReadTest()
	require.NoError(t, err)
	return ended, h
}

func TestASlowStoreGetsTimeToServeBetweenScenes(t *testing.T) {
	adaptive, err := scenes.FindMix(nil, "adaptive")
	require.NoError(t, err)
	f := newFake()
	s, err := adaptive.Plan(rand.New(rand.NewPCG(1, 3)), nemesis.Profile{Nodes: f.Nodes(), Kinds: nemesis.Kinds(), Offers: cluster.Offer(cluster.CanKill, cluster.CanInspect, cluster.CanTellStatus), Duration: 3 * time.Minute})
	require.NoError(t, err)
	test, h := runScenes(t, 3*time.Minute, s)
	succeeded := 0
	for _, op := range h.Ops {
		if op.Outcome == history.OK {
			succeeded++
		}
	}
	require.Greater(t, succeeded, len(h.Ops)/3)
	require.Greater(t, len(h.Faults), 8)
	require.Equal(t, []string{"kill"}, test.Nemesis)
	_, again := runScenes(t, 3*time.Minute, s)
	require.Equal(t, h, again, "what is played follows from the plan and from what was seen")
}

func TestScenesAbandonMissingTriggers(t *testing.T) {
	var s nemesis.Schedule
	kill := nemesis.Kill{Targets: nemesis.Targets{Spec: nemesis.One}}
	for i := range 200 {
		step := nemesis.Step{At: time.Duration(i) * time.Second, For: time.Second, Fault: kill, Scene: "sudden", After: nemesis.Events{"1ms"}}
		if i%2 == 0 {
			step.Scene, step.After = "kill-leader-uncommitted", nemesis.Events{nemesis.Uncommitted}
		}
		s = append(s, step)
	}
	_, h := runScenes(t, 200*time.Second, s)
	// A kill takes twelve seconds including recovery, and waiting for a trigger takes five. Strict alternation
	// would give twelve.
	require.Greater(t, len(h.Faults), 13)
}
