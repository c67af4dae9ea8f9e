//go:build linux && (amd64 || arm64) && !portable

package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness"
)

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
