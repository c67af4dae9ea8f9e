package harness

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/dev/golden"
	"senkei/nemesis"
	"senkei/workloads"
)

// slowClientFake is a cluster whose clients are slow to start.
type slowClientFake struct {
	*fake
	t       *testing.T
	started map[history.NodeID]int // started clients not yet assigned to a process
	known   map[history.Process]bool
	open    int
	broken  error
}

func (f *slowClientFake) Start(context.Context, cluster.System, history.Object, []history.NodeID) (cluster.Cluster, error) {
	return f, nil
}

func (f *slowClientFake) StartClient(_ context.Context, n history.NodeID) (bool, error) {
	f.looking.Lock() // the initial clients start concurrently
	defer f.looking.Unlock()
	f.started[n]++
	return false, f.broken
}

func (f *slowClientFake) Invoke(p history.Process, n history.NodeID, in history.Input) {
	if !f.known[p] {
		f.known[p] = true
		f.started[n]--
		require.GreaterOrEqual(f.t, f.started[n], 0, "process %d has no client that was started", p)
	}
	f.fake.Invoke(p, n, in)
	f.open++
	require.LessOrEqual(f.t, f.open, 6, "as many as there are clients")
}

func (f *slowClientFake) Await(ctx context.Context, until time.Duration) (cluster.Completion, bool) {
	c, ok := f.fake.Await(ctx, until)
	if ok && c.Action == nil {
		f.open--
	}
	return c, ok
}

func TestProcessWaitsForItsClient(t *testing.T) {
	f := newFake()
	f.refusal = errors.New("no answer") // a node that is down times out, so the process is replaced
	l := &slowClientFake{fake: f, t: t, started: map[history.NodeID]int{}, known: map[history.Process]bool{}}
	test := Test{Name: "lazy", Nodes: f.Nodes(), Clients: 6, Keys: 1, OpsPerKey: 100, Rate: 200, Time: Duration(5 * time.Second), Seed: 1, Nemesis: []string{"kill"}}
	dir, err := NewDir(t.TempDir(), test.Name, time.Now())
	require.NoError(t, err)
	parts := Parts{Runtime: l, Workload: workloads.Register(), Schedule: nemesis.Schedule{killLeader(time.Second, time.Second)}}
	require.NoError(t, Run(t.Context(), test, parts, dir))
	require.Greater(t, len(l.known), test.Clients)

	l.broken = errors.New("no module named store")
	dir, err = NewDir(t.TempDir(), test.Name, time.Now())
	require.NoError(t, err)
	golden.Says(t, Run(t.Context(), test, parts, dir))
}
