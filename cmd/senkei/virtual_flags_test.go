//go:build linux && (amd64 || arm64) && !portable

package main

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/harness"
	"senkei/harness/record/signature"
)

// The store never exits by itself, so all its coverage comes from killed processes.
func TestASweepCoversKilledNodesAndStillReplays(t *testing.T) {
	s := newSimulator(t)
	profile := filepath.Join(t.TempDir(), "cover.out")
	out := s.run(1, "sim", goStore, "--set=defect=unsynced", "--time=30s", "--fail-fast", "--jobs=1", "--cover", profile)
	require.Contains(t, out, "startChild  senkei/cmd/senkei/testdata/gostore/main.go:")
	require.NotContains(t, out, "store.put")

	functions, err := exec.Command("go", "tool", "cover", "-func", profile).CombinedOutput()
	require.NoError(t, err, "%s", functions)
	require.Regexp(t, `\sget\s+100.0%`, string(functions))
	require.Regexp(t, `\sstartChild\s+0.0%`, string(functions))

	out = s.run(1, "replay", s.latest())
	require.Contains(t, out, "The run repeated exactly")
	require.NotContains(t, out, "has changed")
}

func TestCoverIsRefusedBeforeTheBuild(t *testing.T) {
	s := simulator{t, t.TempDir()}
	profile := filepath.Join(t.TempDir(), "cover.out")
	require.Contains(t, s.run(cli.ExitUsage, "sim", "--cover", profile), "needs a system")
	require.Contains(t, s.run(cli.ExitUsage, "sim", "node", "--bug=fsync-after-ack", "--cover", profile), "leave out --bug")
	require.NotContains(t, s.run(cli.ExitUsage, "sim", goStore, "--cover", t.TempDir()), "Building")
}

func TestAGoStorePlaysOneScheduleOnEachSeed(t *testing.T) {
	s := newSimulator(t)
	schedule := writeTempFile(t, "- {at: 3s, for: 1s, fault: power}\n- {at: 70s, for: 1s, fault: pause}\n")
	out := s.run(1, "sim", goStore, "--set=defect=unsynced", "--schedule", schedule, "--seeds=1-8", "--rate=20", "--jobs=1", "--fail-fast")
	require.Contains(t, out, "of the schedule")

	found := s.latest()
	test, err := harness.Dir(found).ReadTest()
	require.NoError(t, err)
	require.ElementsMatch(t, []string{"pause", "power"}, test.Nemesis)
	require.Contains(t, test.Replay, "--schedule")

	s.run(1, strings.Fields(test.Replay)[1:]...)
	require.Equal(t, s.read(found, "history.jsonl"), s.read(s.latest(), "history.jsonl"))
}

func TestABudgetEndsTheSweepOfAGoStore(t *testing.T) {
	s := newSimulator(t)
	out := s.run(0, "sim", goStore, "--budget=1s", "--profile=kill-all-twice", "--time=15s", "--rate=20", "--jobs=1")
	require.Contains(t, out, "To go on with other seeds")
}

func TestASweepPlaysTheSceneOfAMaintenanceRequest(t *testing.T) {
	s := newSimulator(t)
	out := s.run(0, "sim", goStoreWith(t, compaction), "--profile=compact and a kill", "--seeds=1", "--time=15s", "--verbose")
	require.Regexp(t, `Faults: \d+ compact, \d+ kill`, out)
}

func TestOnlyAFailureThatNeedsABrokenOrderIsMarked(t *testing.T) {
	s := newSimulator(t)

	// run returns the output and the fault of the first seed that fails. A cut may also spare everything.
	run := func(mode string) (string, signature.Fault) {
		for seed := 1; ; seed++ {
			code, stdout, stderr := senkei("run", "testdata/orderstore/orderstore.yaml", "--runtime=sim",
				"--set=mode="+mode, "--schedule=testdata/orderstore/cut.yaml", "--time=3s", "--rate=30", "--reads=0.8",
				fmt.Sprint("--seed=", seed), "--results", s.store, "--verbose")
			if code == cli.ExitInvalid {
				result, err := harness.Dir(s.latest()).ReadResult()
				require.NoError(t, err)
				return stdout, result.Signature.Fault
			}
			require.Less(t, seed, 10, "%s%s", stdout, stderr)
		}
	}

	// The cut also takes data that a journal does not protect, so only an experiment can tell.
	out, fault := run("commits")
	require.Equal(t, signature.UnorderedPowerCut, fault)
	require.Contains(t, out, "Only POSIX allows this, not ext4 or XFS. They would have saved the rename to `state`")
	require.Contains(t, out, "--disk journal")
	require.Contains(t, s.read(s.latest(), "bug-report.md"), "Only POSIX allows this")

	s.run(0, "replay", s.latest(), "--disk=journal")
	require.Contains(t, s.run(0, "replay", s.latest()), "The run repeated exactly")

	// In the mode "forgets", the cut takes only what a journal would have saved, but that is not the cause.
	for _, mode := range []string{"idle", "forgets"} {
		out, fault = run(mode)
		require.Equal(t, signature.PowerCut, fault, mode)
		require.NotContains(t, out, "Only POSIX")
	}
}
