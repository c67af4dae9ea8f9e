package harness

import (
	"context"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/runner"
	"senkei/history"
	"senkei/nemesis"
	"senkei/workloads"
)

// detachableFake is a fake that can be left running. After forgetsAt, its reads find nothing.
type detachableFake struct {
	*fake
	forgetsAt    time.Duration
	kept, closed bool
}

func (f *detachableFake) Start(context.Context, cluster.System, history.Object, []history.NodeID) (cluster.Cluster, error) {
	return f, nil
}

func (f *detachableFake) Invoke(p history.Process, n history.NodeID, in history.Input) {
	if f.now >= f.forgetsAt {
		clear(f.values)
	}
	f.fake.Invoke(p, n, in)
}

func (f *detachableFake) Detach() (map[history.NodeID]string, error) {
	f.kept = true
	return map[history.NodeID]string{"n1": "host:1", "n2": "host:2", "n3": "host:3"}, nil
}

func (f *detachableFake) Close() error {
	f.closed = true
	return nil
}

// forever is longer than any test may take, even on a simulated clock.
const forever = 24 * time.Hour

// drive runs the register workload, watched by check if that is not nil.
func drive(t *testing.T, ctx context.Context, k *detachableFake, test Test, p Parts, check checker.Keyed) Dir {
	test.Name, test.Nodes, test.Clients, test.Keys, test.Seed = "fake", k.Nodes(), 6, 1, 1
	test.OpsPerKey, test.Rate = 100, 200
	dir, err := NewDir(t.TempDir(), test.Name, time.Now())
	require.NoError(t, err)
	p.Runtime, p.Workload = k, workloads.Register()
	if check != nil {
		p.Workload.Property = check
	}
	require.NoError(t, Run(ctx, test, p, dir))
	return dir
}

func TestViolationIsFoundOnline(t *testing.T) {
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	k := &detachableFake{fake: newFake(), forgetsAt: 2 * time.Second}
	var seen []runner.Violation
	drive(t, ctx, k, Test{Time: Duration(forever)}, Parts{Progress: func(s runner.Snapshot) {
		if seen = append(seen, s.Noticed...); len(seen) > 1 {
			require.Equal(t, len(seen), s.Violations)
			cancel()
		}
	}}, nil)
	require.GreaterOrEqual(t, len(seen), 2)
	require.NotEqual(t, seen[0].Key, seen[1].Key, "a key is noticed once")
	require.Greater(t, seen[0].At, k.forgetsAt)
	require.Less(t, k.now, forever)
	require.True(t, k.closed)
	require.False(t, k.kept)
}

func TestFailFastKeepsClusterAndFaults(t *testing.T) {
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
	k := &detachableFake{fake: newFake(), forgetsAt: 2 * time.Second}
	dir := drive(t, t.Context(), k, Test{Time: Duration(forever), FailFast: true, Nemesis: []string{"kill"}},
		Parts{Schedule: nemesis.Schedule{killLeader(time.Second, forever)}}, nil)
	require.True(t, k.kept)
	require.False(t, k.closed)
	require.Equal(t, map[history.NodeID]bool{"n1": true}, k.down, "the fault was healed")
	for _, p := range k.due { // a status poll or a probe may still be in flight
		require.NotNil(t, p.Action, "an operation was still open")
	}

	test, err := dir.ReadTest()
	require.NoError(t, err)
	require.Equal(t, "host:2", test.Kept["n2"])
	applied, err := os.ReadFile(dir.Files().Schedule())
	require.NoError(t, err)
	require.Contains(t, string(applied), "[n1]")
	require.FileExists(t, dir.NodeLogs()+"/n2.log")
	r, err := Judge(t.Context(), dir, workloads.Register(), RunProperties(), checker.Limits{})
	require.NoError(t, err)
	require.Equal(t, "invalid", r.Verdict, r.Reason)
	require.NotNil(t, checker.CoreOf(r.Checks.Evidence))
	require.Less(t, time.Duration(r.Duration), forever)
}

func TestValidRunRemovesCluster(t *testing.T) {
	k := &detachableFake{fake: newFake(), forgetsAt: forever}
	drive(t, t.Context(), k, Test{Time: Duration(10 * time.Second), FailFast: true}, Parts{}, nil)
	require.True(t, k.closed)
	require.False(t, k.kept)
}

// fixedChecker always returns the same status, once goOn allows it.
type fixedChecker struct {
	checker.Keyed
	status checker.Status
	goOn   chan struct{}
}

func (c fixedChecker) CheckKey(context.Context, string, history.History, checker.Limits) checker.Verdict {
	<-c.goOn
	return checker.Verdict{Status: c.status}
}

func TestASlowCheckDelaysNothing(t *testing.T) {
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
	slow := fixedChecker{goOn: make(chan struct{})}
	k := &detachableFake{fake: newFake(), forgetsAt: forever}
	ended := false
	dir := drive(t, t.Context(), k, Test{Time: Duration(time.Minute)}, Parts{Progress: func(s runner.Snapshot) {
		if s.Elapsed > 59*time.Second && !ended {
			ended = true
			close(slow.goOn)
		}
	}}, slow)
	h, err := history.ReadFile(dir.History())
	require.NoError(t, err)
	require.InDelta(t, 12300, len(h.Ops), 300, "200 operations a second for a minute, and the final reads on each node")
}

func TestUndecidedOnlineCheckIsIgnored(t *testing.T) {
	unsure := fixedChecker{status: checker.Unknown, goOn: make(chan struct{})}
	close(unsure.goOn)
	k := &detachableFake{fake: newFake(), forgetsAt: time.Second}
	drive(t, t.Context(), k, Test{Time: Duration(10 * time.Second), FailFast: true}, Parts{Progress: func(s runner.Snapshot) {
		require.Zero(t, s.Violations)
	}}, unsure)
	require.True(t, k.closed)
}
