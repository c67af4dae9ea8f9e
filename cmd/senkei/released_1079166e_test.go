package main

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/internal/check/diagnosis"
)

// Hashes that were ignored would leave the run valid too, so the test falsifies those of one node.
func TestReleasedReplicasAreCompared(t *testing.T) {
	unpackRelease(t, archiveOf("1079166e"))
	require.Contains(t, requireExit(t, 0, "check", "runs/replicas"), "the replicas agree")

	const path = "runs/replicas/replicas.jsonl"
	samples := lines(t, path)
	for i, sample := range samples {
		if strings.Contains(sample, `"n3"`) {
			samples[i] = strings.Replace(sample, `"hash":"`, `"hash":"f`, 1)
		}
	}
	require.NoError(t, os.WriteFile(path, []byte(strings.Join(samples, "\n")+"\n"), 0o644))
	requireExit(t, cli.ExitInvalid, "check", "runs/replicas")
}

func TestReleasedAssertionsAreChecked(t *testing.T) {
	unpackRelease(t, archiveOf("1079166e"))
	require.Contains(t, requireExit(t, 0, "check", "runs/program-valid"), "2 assertions")
	require.Contains(t, requireExit(t, cli.ExitInvalid, "check", "runs/program-failed"), "a stored document is read whole")
}

func TestAReleasedDiagnosisKeepsItsLog(t *testing.T) {
	unpackRelease(t, archiveOf("1079166e"))
	const path = "runs/explained/why.json"
	stored, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Contains(t, string(stored), `"log":`)

	again, err := json.Marshal(readJSON[diagnosis.Diagnosis](t, path))
	require.NoError(t, err)
	require.JSONEq(t, string(stored), string(again))
}

// The scenario fails only if the packets of its delay arrive seconds after the healing, as they did in release 7.
func TestAScenarioWithALongDelayFailsUntilItsBugIsFixed(t *testing.T) {
	needsSimulation(t)
	scenario, err := os.ReadFile("../../internal/dev/released/1079166e/long-delay.scenario.yaml")
	require.NoError(t, err)
	unpackRelease(t, archiveOf("2f1d6f80")) // for its store
	t.Chdir("relay")
	require.NoError(t, os.WriteFile("old.yaml", scenario, 0o644))

	require.Contains(t, requireExit(t, cli.ExitInvalid, "replay", "old.yaml"), "this build has the failure")

	// The file has no version, so its rate counts only once it has been measured again.
	unconfirmed := requireExit(t, cli.ExitUnknown, "replay", "old.yaml", "--set=defect=none")
	require.Contains(t, strings.Join(strings.Fields(unconfirmed), " "), "senkei replay old.yaml --save")
	requireExit(t, 0, "replay", "old.yaml", "--save", "old.yaml")
	require.Contains(t, requireExit(t, 0, "replay", "old.yaml", "--set=defect=none"), "the fix is confirmed")
}
