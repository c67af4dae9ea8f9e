//go:build linux && (amd64 || arm64) && !portable

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness"
)

const compaction = "maintenance: {compact: {http: POST /compact}}\n"

// goStoreWith returns the path of gostore's description with further fields.
func goStoreWith(t *testing.T, fields string) string {
	text, err := os.ReadFile(goStore)
	require.NoError(t, err)
	source, err := filepath.Abs(filepath.Dir(goStore))
	require.NoError(t, err)
	path := filepath.Join(t.TempDir(), "gostore.yaml")
	description := strings.Replace(string(text), "package: .", "package: "+source, 1) + fields
	require.NoError(t, os.WriteFile(path, []byte(description), 0o644))
	return path
}

func TestSeedsFindABugThatNeedsASettingAndACrashInMaintenance(t *testing.T) {
	s := newSimulator(t)
	store := goStoreWith(t, compaction+"choices: {defect: [in-place]}")
	sweep := []string{"sim", store, "--time=15s", "--rate=20", "--jobs=1", "--fail-fast"}
	out := s.run(0, append(sweep, "--seeds=1-20", "--set=defect=none")...)
	require.NotContains(t, out, "Long values")

	s.run(1, append(sweep, "--seeds=1-300")...)
	found := s.latest()
	require.Regexp(t, "The seed chose .*--set=defect=in-place", s.read(found, "bug-report.md"))
	require.Contains(t, s.run(1, "replay", found), "The run repeated exactly")

	out = s.run(1, "shrink", found)
	require.Contains(t, out, "compact n1")
	require.Contains(t, out, "Choices:   --set=defect=in-place\n")
}

func TestAScheduleTimesMaintenanceOnEveryRuntime(t *testing.T) {
	s := newSimulator(t)
	store := goStoreWith(t, compaction)
	schedule := writeTempFile(t, "- {at: 500ms, every: 500ms, times: 2, fault: compact}\n")
	for _, runtime := range []string{"sim", "local"} {
		s.run(0, "run", store, "--runtime", runtime, "--schedule", schedule, "--time=4s", "--rate=50")
		require.Contains(t, s.read(s.latest(), "schedule.yaml"), "fault: compact, targets: [n1]")
	}
}

func TestRefusedMaintenanceIsNotTakenForTested(t *testing.T) {
	s := newSimulator(t)
	store := goStoreWith(t, "maintenance: {compact: {http: POST /typo}}")
	require.Contains(t, s.run(2, "run", store, "--runtime=sim", "--nemesis=compact", "--time=10s"), "it answered 405")
	require.Contains(t, s.run(0, "sim", store, "--seeds=1-12", "--time=15s", "--rate=20"), "no such request succeeded: compact")
}

func TestUnansweredMaintenanceIsNotTakenForTested(t *testing.T) {
	s := newSimulator(t)
	run := []string{"run", goStoreWith(t, compaction), "--runtime=sim", "--nemesis=compact", "--time=10s", "--seed=1"}
	require.NotContains(t, s.run(0, run...), "no such request")
	require.Contains(t, s.run(2, append(run, "--set=defect=mute-compaction")...), "never answered the maintenance request compact")

	result, err := harness.Dir(s.latest()).ReadResult()
	require.NoError(t, err)
	require.Empty(t, result.Faults)
}

func TestAnUnansweredRequestAfterAFaultIsOnlyUntested(t *testing.T) {
	schedule := writeTempFile(t, "- {at: 1s, for: 500ms, fault: pause, targets: all}\n- {at: 2s, fault: compact}\n")
	out := newSimulator(t).run(0, "run", goStoreWith(t, compaction), "--runtime=sim", "--schedule", schedule, "--time=10s", "--seed=1",
		"--set=defect=mute-compaction")
	require.Contains(t, out, "no such request was answered: compact")
}

func TestARequestThatAPowerCutInterruptsCountsAsTested(t *testing.T) {
	// The node is back, and the clients have stopped, before the request's answer counts as lost.
	schedule := writeTempFile(t, "- {at: 2s, fault: compact}\n"+
		"- {after: {function: store.compact}, for: 300ms, fault: power, targets: trigger}\n")
	out := newSimulator(t).run(0, "run", goStoreWith(t, compaction), "--runtime=sim", "--schedule", schedule, "--time=4s", "--seed=1")
	require.NotContains(t, out, "no such request")
	require.Contains(t, out, "1 compact")
}

func TestACrashPointCanTerminateARecoveringNode(t *testing.T) {
	s := newSimulator(t)
	schedule := writeTempFile(t, "- {at: 1s, for: 100ms, fault: crash, targets: all, call: sync, down: 100ms, terminate: true}\n")
	s.run(0, "run", goStore, "--runtime=sim", "--schedule", schedule, "--time=5s")
	require.Contains(t, s.read(s.latest(), "history.jsonl"), "terminate n1: n1 crashed before syncing")
}
