package harness

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/dev/golden"
	"senkei/nemesis"
	"senkei/workloads"
)

func TestKeepsNothingMayLoseDataOnlyInOutage(t *testing.T) {
	all := nemesis.Step{At: 2 * time.Second, For: time.Second, Fault: nemesis.Kill{Targets: nemesis.Targets{Spec: nemesis.All}}}
	for _, c := range []struct {
		says, crash, verdict string
		forgets              int // the data is lost once this many nodes are down
		schedule             nemesis.Schedule
	}{
		{"it keeps its promise", record.KeepsNothing, "valid", 3, nemesis.Schedule{all}},
		{"it keeps more than it promises", record.KeepsNothing, "valid", 0, nemesis.Schedule{all}},
		{"it promises to keep all", "", "invalid", 3, nemesis.Schedule{all}},
		{"one node takes the data with it", record.KeepsNothing, "invalid", 1, nemesis.Schedule{killLeader(2*time.Second, time.Second)}},
		{"one node takes the data with it later", record.KeepsNothing, "invalid", 1, nemesis.Schedule{all, killLeader(6*time.Second, time.Second)}},
	} {
		f := newFake()
		f.forgets = c.forgets
		test := Test{Name: "cache", Nodes: f.Nodes(), Clients: 6, Keys: 1, OpsPerKey: 5000, Rate: 200, Time: Duration(9 * time.Second), Seed: 1, Nemesis: []string{"kill"}, Crash: c.crash}
		dir, err := NewDir(t.TempDir(), test.Name, time.Now())
		require.NoError(t, err)
		w := workloads.Register()
		require.NoError(t, Run(t.Context(), test, Parts{Runtime: f, Workload: w, Schedule: c.schedule}, dir))
		r, err := Judge(t.Context(), dir, w, RunProperties(), checker.Limits{})
		require.NoError(t, err)
		require.Equal(t, c.verdict, r.Verdict, "%s: %s", c.says, r.Reason)
		if c.forgets == 3 && c.crash == record.KeepsNothing {
			golden.Says(t, r.Checks.Summary)
		}
	}
}

func TestNodeThatExitedCompletesAnOutage(t *testing.T) {
	// The data is lost when n1 and n2 are killed. That is allowed only if n3 has exited by then.
	blamesLoss := func(exitAt time.Duration) bool {
		f := newFake()
		f.forgets = 2
		f.meddle = func(now time.Duration) {
			if now >= exitAt {
				f.down["n3"] = true
			}
		}

		kill := nemesis.Kill{Targets: nemesis.Targets{Names: []history.NodeID{"n1", "n2"}}}
		step := nemesis.Step{At: 2500 * time.Millisecond, For: 200 * time.Millisecond, Fault: kill}
		r, _ := runWithCrashPromise(t, f, record.KeepsNothing, step)
		return r.Signature.Property == "durability" || r.Signature.Property == "linearizability"
	}

	require.False(t, blamesLoss(time.Second))
	require.False(t, blamesLoss(2400*time.Millisecond), "the exit is seen only after the kill has been healed")
	require.True(t, blamesLoss(4500*time.Millisecond))
}
