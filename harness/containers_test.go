//go:build !race

package harness_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/harness/cluster/docker"
	"senkei/harness/cluster/local"
	"senkei/harness/systems/node"
	"senkei/history"
	"senkei/internal/base/testscope"
	"senkei/internal/dev/testlevel"
	"senkei/internal/dev/testprogram"
	"senkei/nemesis"
	"senkei/node/api"
	"senkei/workloads"
)

// agentBinary builds senkei-agent, and returns its path. It skips the test if containers cannot be used.
func agentBinary(t *testing.T) string {
	testlevel.Slow(t, testlevel.Containers)
	if err := docker.Available(t.Context()); err != nil {
		t.Skipf("needs Docker: %v", err)
	}

	return testprogram.Build(t, "senkei/cmd/senkei-agent")
}

// recordOn runs a test of the reference node on the runtime that test.Runtime names, and returns its operations. The
// run must show no violation.
func recordOn(t *testing.T, test harness.Test, s nemesis.Schedule) []history.Op {
	dir, err := harness.NewDir(t.TempDir(), test.Name, test.Started)
	require.NoError(t, err)

	run, timeout := "kills-"+testscope.Current()+test.Started.Format("150405.000"), time.Duration(test.OpTimeout)
	var runtime cluster.Runtime = local.New(local.Options{Run: run, Dir: string(dir), OpTimeout: timeout})
	if test.Runtime == "docker" {
		runtime = docker.New(docker.Options{Run: run, AgentBinary: agentBinary(t), OpTimeout: timeout})
	}

	w := workloads.Register()
	parts := harness.Parts{Runtime: runtime, System: node.System{Path: nodeBinary(t, "")}, Workload: w, Schedule: s}
	require.NoError(t, harness.Run(t.Context(), test, parts, dir))

	result, err := harness.Judge(t.Context(), dir, w, harness.RunProperties(), checker.Limits{})
	require.NoError(t, err)
	require.NotEqual(t, checker.Invalid, result.Checks.Status, result.Reason)

	h, err := history.ReadFile(dir.History())
	require.NoError(t, err)
	return h.Ops
}

func killOf(n history.NodeID) nemesis.Kill {
	return nemesis.Kill{Targets: nemesis.Targets{Names: []history.NodeID{n}}}
}

func TestADeadContainerLeavesAsFewUnknownOutcomesAsADeadProcess(t *testing.T) {
	const clients = 6
	unknownOn := func(runtime string) (unknown int) {
		test := testOf("dead", 3, 5*time.Second, "kill")
		test.Runtime, test.Clients, test.Rate = runtime, clients, 200
		test.OpTimeout = harness.Duration(time.Minute) // a busy machine must not add timeouts

		// Answers of other nodes are left out, because they depend on whether n1 happened to lead. Such a node may
		// also answer in n1's place.
		var unanswered []history.Op
		diedBy := time.Hour
		for _, op := range recordOn(t, test, nemesis.Schedule{{At: time.Second, For: 3 * time.Second, Fault: killOf("n1")}}) {
			if op.Node == "n1" && op.Outcome == history.Unknown && strings.HasPrefix(op.Err, string(api.Unanswered)) {
				unanswered = append(unanswered, op)
				diedBy = min(diedBy, op.End)
			}
		}

		// Requests pile up while the process dies, and a busy machine makes that slow. Count only the later ones.
		for _, op := range unanswered {
			if op.Start > diedBy {
				unknown++
			}
		}
		return unknown
	}

	// In either run, each client may still use a connection whose end it has not noticed.
	inContainers := unknownOn("docker")
	require.LessOrEqual(t, inContainers, 2*max(unknownOn("local"), clients))
}

func TestNoFailedWriteIsReadAfterKillsOfContainers(t *testing.T) {
	test := testOf("kills", 3, 12*time.Second, "kill")
	test.Runtime, test.Rate = "docker", 1000
	var schedule nemesis.Schedule
	for i := range 10 {
		at := time.Duration(i+1) * time.Second
		schedule = append(schedule, nemesis.Step{At: at, For: 200 * time.Millisecond, Fault: killOf(test.Nodes[i%3])})
	}
	ops := recordOn(t, test, schedule)

	// The workload writes each value to a key only once.
	type write struct {
		key   string
		value history.Value
	}
	failed := map[write]bool{}
	for _, op := range ops {
		if op.Outcome == history.Failed && !op.In.ReadOnly() {
			failed[write{op.In.Key, op.In.Value}] = true
		}
	}
	require.NotEmpty(t, failed)

	for _, op := range ops {
		if op.Outcome == history.OK {
			require.False(t, failed[write{op.In.Key, op.Out.Value}], "%v saw a failed write", op)
		}
	}
}
