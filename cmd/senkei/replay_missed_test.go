package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/record/rundir"
	"senkei/internal/sim/simulation"
)

func TestAPlanThatRunsDifferentlyProvesNoFix(t *testing.T) {
	needsPython(t)
	unpackRelease(t, archiveOf("1079166e"))
	t.Chdir("node")
	require.NoError(t, os.Rename("lost/failure.json", "alone.json"))
	require.NotContains(t, requireExit(t, cli.ExitInvalid, "replay", "alone.json"), "no longer runs")

	for _, command := range []string{"replay", "shrink"} {
		_, stdout, stderr := senkei(command, "alone.json", "--node=python3 first.py")
		require.Contains(t, stdout+stderr, "no longer runs as it was recorded")
		require.NotContains(t, stdout, "no finding")
	}
}

func TestAnotherVersionsRateConfirmsNoFixOfAPlan(t *testing.T) {
	needsPython(t)
	unpackRelease(t, archiveOf("1079166e"))
	t.Chdir("node")
	const fix = "--node=python3 first.py"

	requireExit(t, cli.ExitUnknown, "replay", "lost", fix, "--seeds")
	require.Equal(t, 10, readJSON[record.Replays](t, "lost/replays.json").Found)

	requireExit(t, cli.ExitInvalid, "replay", "lost", "--seeds")
	require.Contains(t, requireExit(t, 0, "replay", "lost", fix, "--seeds"), "the fix is confirmed")
}

func TestAPlanThatMissesItsBuiltInBugIsUnknown(t *testing.T) {
	chdirToSourceRoot(t)
	store := t.TempDir()
	results := "--results=" + store
	latest := func() string {
		dir, err := filepath.EvalSymlinks(filepath.Join(store, "latest"))
		require.NoError(t, err)
		return dir
	}
	requireExit(t, cli.ExitInvalid, "replay", "vote-forgotten-on-restart", results)
	failed := latest()
	require.NoError(t, harness.Dir(failed).WriteReplays(record.Replays{Tries: 10, Found: 10}))

	// A plan without faults stands for one whose faults no longer hit.
	requireExit(t, 0, "replay", "1", "--profile=calm", results)
	path := filepath.Join(failed, "failure.json")
	failure := readFailure(t, path)
	failure.Plan = readJSON[simulation.Failure](t, filepath.Join(latest(), "plan.json")).Plan
	require.NoError(t, rundir.WriteJSON(path, failure))

	require.Contains(t, requireExit(t, cli.ExitUnknown, "replay", failed, results), "still built in")
	require.Contains(t, requireExit(t, cli.ExitUnknown, "replay", failed, results, "--seeds=10"), "still built in")
}
