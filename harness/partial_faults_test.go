package harness

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/history"
	"senkei/nemesis"
	"senkei/workloads"
)

var allNodes = nemesis.Targets{Spec: nemesis.All}

// runWithCrashPromise runs one step on the fake, for a store with the given Test.Crash.
func runWithCrashPromise(t *testing.T, f *fake, crash string, step nemesis.Step) (Result, nemesis.Schedule) {
	test := Test{
		Name: "fake", Workload: "register", Nodes: f.Nodes(), Clients: 6, Keys: 6, OpsPerKey: 1000, Rate: 200,
		Time: Duration(5 * time.Second), Seed: 1, Crash: crash,
	}
	dir, err := NewDir(t.TempDir(), test.Name, time.Now())
	require.NoError(t, err)
	w := workloads.Register()
	require.NoError(t, Run(t.Context(), test, Parts{Runtime: f, Workload: w, Schedule: nemesis.Schedule{step}}, dir))

	r, err := Judge(t.Context(), dir, w, RunProperties(), checker.Limits{})
	require.NoError(t, err)
	applied, err := dir.Schedule(nemesis.Kinds())
	require.NoError(t, err)
	return r, applied
}

func TestPartialKillIsRecordedAndHealed(t *testing.T) {
	f := newFake()
	f.killing, f.survivor = errors.New("the daemon said no"), "n2"
	kill := nemesis.Step{At: 3 * time.Second, For: time.Second, Fault: nemesis.Kill{Targets: allNodes}}
	r, h := simulate(t, t.Context(), f, nemesis.Schedule{kill})

	require.Len(t, h.Faults, 1)
	require.Equal(t, history.Value(`["n1","n3"]`), h.Faults[0].Targets)
	require.Equal(t, []string{"step 1 at 3s, kill n1, n2, n3, except for a brief kill of n1, n3: the daemon said no"}, r.Missed)
	require.Empty(t, f.down)
}

func TestKillOfAnExitedNodeCountsAsACrash(t *testing.T) {
	for _, step := range []nemesis.Step{
		{At: 3 * time.Second, For: time.Second, Fault: nemesis.Kill{Targets: allNodes}},
		{At: 3 * time.Second, Fault: nemesis.Restart{Targets: allNodes}},
	} {
		run := func(crash string) (Result, nemesis.Schedule) {
			f := newFake()
			f.killing, f.forgets = errors.New("kill n2: not running"), 3
			return runWithCrashPromise(t, f, crash, step)
		}

		r, applied := run("")
		require.Len(t, applied, 1)
		require.Equal(t, step.Fault.Kind()+" n1, n2, n3", applied[0].Fault.String())
		require.Equal(t, "durability: missing writes, across a kill", r.Signature.String())

		r, _ = run(record.KeepsNothing)
		require.NotEqual(t, "invalid", r.Verdict, r.Reason)
	}
}

func TestFailedRollingRestartIsRecordedAsFarAsItCame(t *testing.T) {
	f := newFake()
	f.restarting, f.restarts = errors.New("no port"), 1
	restart := nemesis.Restart{Targets: allNodes, Order: nemesis.Rolling}
	_, applied := runWithCrashPromise(t, f, "", nemesis.Step{At: 3 * time.Second, Fault: restart})

	require.Len(t, applied, 1)
	require.Equal(t, "restart n1 (rolling)", applied[0].Fault.String())
}

func TestNothingIsExpectedOfAPartialFault(t *testing.T) {
	f := newFake()
	f.killing = errors.New("the daemon said no")
	kill := killLeader(time.Second, 3*time.Second)
	kill.Expect = nemesis.Expectations{{Of: nemesis.ExpectLeader, Is: "new"}}
	r, _ := runWithCrashPromise(t, f, "", kill)

	require.Equal(t, "unknown", r.Verdict, r.Reason)
	require.Equal(t, "its fault was never in force", r.Expectations[0].Reason)
}
