package harness

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/runner"
	"senkei/history"
	"senkei/nemesis"
	"senkei/workloads"
)

// snapshotsOf returns the snapshots of a run of ten seconds.
func snapshotsOf(t *testing.T, f *fake, s nemesis.Schedule) (all []runner.Snapshot) {
	dir, err := NewDir(t.TempDir(), "fake", time.Now())
	require.NoError(t, err)
	test := Test{Name: "fake", Nodes: f.Nodes(), Clients: 3, Keys: 1, OpsPerKey: 100, Rate: 20, Time: Duration(10 * time.Second), Seed: 1}
	require.NoError(t, Run(t.Context(), test, Parts{
		Runtime: f, Workload: workloads.Register(), Schedule: s, Progress: func(s runner.Snapshot) { all = append(all, s) },
	}, dir))
	return all
}

func TestSnapshotsShowNodesThatAreDownAndNoDeadLeader(t *testing.T) {
	f := newFake()
	f.looks = 600 * time.Millisecond // so the kill is not confirmed at once
	killAll := nemesis.Step{At: 2 * time.Second, For: 4 * time.Second, Fault: nemesis.Kill{Targets: nemesis.Targets{Names: f.Nodes()}}}

	var sawInjecting, sawDown bool
	all := snapshotsOf(t, f, nemesis.Schedule{killAll})
	for _, s := range all {
		sawInjecting = sawInjecting || len(s.Injecting) == 1
		if len(s.Down) == len(f.Nodes()) {
			sawDown = true
			require.Empty(t, s.Leader)
		}
	}
	require.True(t, sawInjecting)
	require.True(t, sawDown)

	last := all[len(all)-1]
	require.Empty(t, last.Down)
	require.NotEmpty(t, last.Leader)
}

func TestEachFaultAppearsInOneSnapshot(t *testing.T) {
	brief := killLeader(time.Second, 50*time.Millisecond)
	brief.Times, brief.Every = 4, 2*time.Second

	var injected []history.FaultInterval
	for _, s := range snapshotsOf(t, newFake(), nemesis.Schedule{brief}) {
		injected = append(injected, s.Injected...)
	}
	require.Len(t, injected, 4)
	require.Equal(t, time.Second, injected[0].Start)
	require.Equal(t, "kill n1 (n1 was the leader)", injected[0].Text)
}
