package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/harness"
	"senkei/internal/run/experiment"
)

func TestAReleasedInputIsReadWhole(t *testing.T) {
	unpackRelease(t, archiveOf("ac84d271"))
	type input struct {
		Test   map[string]any
		Faults []any
		Disks  bool
	}

	for run := range releasedRuns["ac84d271"] {
		spec, err := experiment.ReadSpec(harness.Dir(run))
		require.NoError(t, err, run)
		dir := t.TempDir()
		require.NoError(t, spec.Save(harness.Dir(dir)))

		stored := readJSON[input](t, filepath.Join(run, "input.json"))
		again := readJSON[input](t, filepath.Join(dir, "input.json"))
		if stored.Test["dialect"] != nil {
			delete(stored.Test, "dialect")
			stored.Test["written_schedule"] = true
		}
		require.Subset(t, again.Test, stored.Test, run)
		require.Equal(t, stored.Faults, again.Faults, run)
		require.Equal(t, stored.Disks, again.Disks, run)
	}
}

func TestAReleasedPlanOfScenesIsPlayedAgain(t *testing.T) {
	unpackRelease(t, archiveOf("ac84d271"))
	require.Contains(t, requireExit(t, 0, "replay", "runs/scenes"), "3 kill, 2 partition, 1 pause")
}

// A probe that was ignored would leave the run valid too, so the test falsifies one of its answers.
func TestAReleasedProbeIsChecked(t *testing.T) {
	unpackRelease(t, archiveOf("ac84d271"))
	const path, read = "runs/triggered/probe.jsonl", `"type":"ok","f":"read","key":"k3","value":`
	stored, err := os.ReadFile(path)
	require.NoError(t, err)

	falsified := strings.Replace(string(stored), read+"null", read+"999", 1)
	require.NoError(t, os.WriteFile(path, []byte(falsified), 0o644))
	require.Contains(t, requireExit(t, cli.ExitInvalid, "check", "runs/triggered"), "a wrong answer after the final reads")
}
