//go:build !race

package harness_test

import (
	"context"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/cluster/docker"
	"senkei/harness/runner"
	"senkei/harness/systems/node"
	"senkei/internal/base/testscope"
	"senkei/nemesis"
	"senkei/workloads"
)

// TestManualContainerChangesAreDetected runs testdata/meddle.sh during a test.
func TestManualContainerChangesAreDetected(t *testing.T) {
	agent := agentBinary(t)
	for _, tool := range []string{"docker", "nsenter", "nft"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("needs %s to meddle with: %v", tool, err)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	test := testOf("meddled", 3, 5*time.Minute, "partition") // it ends with ctx
	test.Runtime = "docker"
	dir, err := harness.NewDir(t.TempDir(), test.Name, test.Started)
	require.NoError(t, err)
	run := "meddled-" + testscope.Current() + test.Started.Format("150405.000")
	cut := nemesis.Partition{Shape: nemesis.Isolate, Targets: nemesis.Targets{Names: test.Nodes[:1]}}
	seen := make(chan runner.Snapshot, 1)
	ended := make(chan error, 1)
	w := workloads.Register()
	go func() {
		ended <- harness.Run(ctx, test, harness.Parts{
			Runtime: docker.New(docker.Options{Run: run, AgentBinary: agent, OpTimeout: time.Second}),
			System:  node.System{Path: nodeBinary(t, "")}, Workload: w,
			Schedule: nemesis.Schedule{{At: time.Second, For: 4 * time.Minute, Fault: cut}},
			Progress: func(s runner.Snapshot) {
				select {
				case seen <- s:
				default:
				}
			},
		}, dir)
	}()
	until := func(what func(runner.Snapshot) bool) {
		t.Helper()
		for {
			select {
			case s := <-seen:
				if what(s) {
					return
				}
			case err := <-ended:
				t.Fatalf("the run has ended: %v", err)
			}
		}
	}
	meddle := func(how string) {
		t.Helper()
		out, err := exec.Command("testdata/meddle.sh", how, "senkei-"+run).CombinedOutput()
		require.NoError(t, err, "%s: %s", how, out)
	}
	inForce := func(s runner.Snapshot) bool {
		return slices.ContainsFunc(s.Faults, func(f string) bool { return f == "partition: n1 cut off from n2, n3" })
	}
	until(inForce)
	meddle("flush")
	until(func(s runner.Snapshot) bool { return !inForce(s) })
	for _, how := range []string{"restart", "empty", "disconnect"} {
		meddle(how)
		var from time.Duration
		until(func(s runner.Snapshot) bool { // wait for a few inspections
			if from == 0 {
				from = s.Elapsed
			}
			return s.Elapsed > from+6*time.Second
		})
	}
	cancel()
	require.NoError(t, <-ended)

	r, err := harness.Judge(context.Background(), dir, w, harness.RunProperties(), checker.Limits{})
	require.NoError(t, err)
	require.Equal(t, "unknown", r.Verdict)
	for _, says := range []string{"step 1: partition: n1 cut off from n2, n3 was not seen in force", "n2 was restarted (", "it had another disk before", "n3 was in another network ("} {
		require.Contains(t, r.Reason+strings.Join(r.Notes, "\n"), says)
	}
}
