package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/harness/systems/node"
	"senkei/internal/dev/testlevel"
	"senkei/internal/dev/testprogram"
	"senkei/internal/extras/hunt"
	"senkei/internal/run/runsetup"
)

const quarryDescription = "../../internal/extras/hunt/testdata/quarry/quarry.yaml"

// quarry builds the small store with switchable bugs, and returns the flags that name it.
func quarry(t *testing.T, bug string) []string {
	testlevel.Slow(t, testlevel.Build)
	dir := t.TempDir()
	testprogram.BuildIn(t, dir, "senkei/internal/extras/hunt/testdata/quarry")
	return []string{
		"--system", quarryDescription, "--binary", "quarry=" + filepath.Join(dir, "quarry"), "--set", "bug=" + bug,
		"--runtime", "local", "--seed", "1", "--store", filepath.Join(dir, "store"),
	}
}

// The bug shows whichever node a fault hits. One that needs a fault on the leader would make the test depend on the
// machine's load, because quarry reports no leader, and the hunt guesses it from latencies.
func TestAHuntOnRealNodesReportsAViolation(t *testing.T) {
	junit := filepath.Join(t.TempDir(), "junit.xml")

	// The first run shows the bug. A larger budget would be spent on shrinking it.
	code, stdout, stderr := senkei(append(quarry(t, "follower-answers"), "hunt", "--budget=45s", "--json", "--junit", junit)...)
	require.Equal(t, cli.ExitInvalid, code, stderr)

	var outcome hunt.Outcome
	require.NoError(t, json.Unmarshal([]byte(stdout), &outcome))
	report, err := os.ReadFile(filepath.Join(string(outcome.Run), "bug-report.md"))
	require.NoError(t, err)
	require.Contains(t, string(report), "bug=follower-answers")
	xml, err := os.ReadFile(junit)
	require.NoError(t, err)
	require.Contains(t, string(xml), "<failure")
}

func TestARunNamesItsCrashPoint(t *testing.T) {
	if err := live.Offers(node.System{}, true)[cluster.CanCrashAtCalls]; err != nil {
		t.Skip(err)
	}
	flags := quarry(t, "")
	schedule := filepath.Join(t.TempDir(), "crash.yaml")
	step := "- {at: 500ms, for: 200ms, fault: crash, targets: [n2], when: after, call: rename, files: CURRENT, down: 100ms}"
	require.NoError(t, os.WriteFile(schedule, []byte(step), 0o644))
	code, stdout, stderr := senkei(append(flags, "run", "--schedule", schedule, "--time", "4s", "--rate", "50", "--verbose")...)
	require.Zero(t, code, stdout+stderr)
	require.Contains(t, stdout, "Try more:  senkei hunt")
	applied, err := os.ReadFile(filepath.Join(flags[len(flags)-1], "latest", "schedule.yaml"))
	require.NoError(t, err)
	require.Contains(t, string(applied), "n2 crashed after renaming CURRENT.new and before syncing data")
}

func TestAHuntsBankIsDecidedAfterAnOutage(t *testing.T) {
	schedule := writeTempFile(t, `
- {at: 1s, for: 1.2s, fault: pause, targets: all}
- {at: 3s, for: 0.7s, fault: pause, targets: all}
- {at: 4.5s, for: 0.3s, fault: kill, targets: all}
`)
	opsPerKey := runsetup.DecidableOpsPerKey("bank", runsetup.DefaultOpsPerKey)
	code, stdout, stderr := senkei("run", "--runtime=sim", "--workload=bank", "--nodes=3", "--rate=400", "--time=7s",
		"--seed=1", "--ops-per-key", strconv.Itoa(opsPerKey), "--schedule", schedule, "--store", t.TempDir())
	require.Zero(t, code, stdout+stderr)
}
