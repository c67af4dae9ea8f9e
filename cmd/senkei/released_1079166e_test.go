package main

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/harness/record/diagnosis"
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

// The scenario fails only if the packets of its delay arrive seconds after the healing, which they did under its rules. So
// it passes although the store is broken.
func TestAScenarioThatTheRulesHaveDisarmedConfirmsNoFix(t *testing.T) {
	needsSimulation(t)
	scenario, err := os.ReadFile("../../internal/dev/released/1079166e/long-delay.scenario.yaml")
	require.NoError(t, err)
	unpackRelease(t, archiveOf("2f1d6f80")) // for its store
	t.Chdir("relay")

	// A later release that measured the scenario again gave it a version, and kept its rules.
	for _, version := range []string{"", "version: fe179104\n"} {
		require.NoError(t, os.WriteFile("old.yaml", append([]byte(version), scenario...), 0o644))

		out := requireExit(t, cli.ExitUnknown, "replay", "old.yaml", "--seeds=5")
		require.Contains(t, strings.Join(strings.Fields(out), " "), "under other rules")
	}
}
