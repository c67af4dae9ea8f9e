package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/harness"
	"senkei/nemesis"
)

func TestAReleasedRunKeepsItsOmissionsAndDeviations(t *testing.T) {
	unpackRelease(t, archiveOf("2f1d6f80"))
	const dir = harness.Dir("relay/runs/skipped")
	result := filepath.Join(string(dir), "result.json")
	stored := readJSON[harness.Result](t, result)
	require.NotEmpty(t, stored.NotTested)

	require.NoError(t, os.Remove(result))
	require.Contains(t, requireExit(t, 0, "check", string(dir)), "Not tested: cas, perhaps failover, restart of all nodes")
	require.Equal(t, stored.NotTested, readJSON[harness.Result](t, result).NotTested)

	test, err := dir.ReadTest()
	require.NoError(t, err)
	require.Len(t, test.Deviations, 1)
	skipped := test.Deviations[0]
	require.Equal(t, nemesis.Deviation{Cause: nemesis.FaultSkipped, Step: 2, Kind: "kill", To: skipped.To}, skipped)
	require.Positive(t, skipped.To)
}

func TestAReleasedSimulationIsReplayedByTheCurrentRules(t *testing.T) {
	needsSimulation(t)
	unpackRelease(t, archiveOf("2f1d6f80"))
	t.Chdir("relay")

	out := requireExit(t, 0, "replay", "runs/queue")
	require.Contains(t, out, "The seed ran differently")
	require.Contains(t, out, "recorded under other rules")
}

func TestAFailureUnderOtherRulesConfirmsAFixOnceItIsMeasuredAgain(t *testing.T) {
	needsSimulation(t)
	unpackRelease(t, archiveOf("2f1d6f80"))

	for _, recorded := range []string{"runs/lost", "scenario.yaml"} {
		out := requireExit(t, cli.ExitUnknown, "replay", recorded, "--set=defect=none")
		require.Contains(t, strings.Join(strings.Fields(out), " "), "under other rules")
	}

	requireExit(t, 0, "replay", "scenario.yaml", "--save", "scenario.yaml")
	require.Contains(t, requireExit(t, 0, "replay", "scenario.yaml", "--set=defect=none"), "the fix is confirmed")
}
