package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLiveViolationReplaysAndShrinksToABundle(t *testing.T) {
	binary, store := builtSenkei(t), t.TempDir()
	run := func(code int, dir, program string, args ...string) {
		t.Helper()
		cmd := exec.Command(program, args...)
		cmd.Dir = dir
		out, err := cmd.CombinedOutput()
		require.Equal(t, code, cmd.ProcessState.ExitCode(), "%v: %s", err, out)
	}
	schedule := filepath.Join(t.TempDir(), "pauses.yaml")
	require.NoError(t,
		os.WriteFile(schedule, []byte("- {at: 1s, for: 500ms, every: 1s, fault: pause, targets: follower}\n"), 0o644))
	// Two clients that swap the same value both succeed, whatever else happens.
	run(exitInvalid, ".", binary, "run", "--runtime", "local", "--nodes", "3", "--bug", "compared-before-appended",
		"--schedule", schedule, "--time", "3s", "--store", store)
	found, err := filepath.EvalSymlinks(filepath.Join(store, "latest"))
	require.NoError(t, err)
	run(exitInvalid, ".", binary, "run", "--replay", filepath.Join(store, "latest"), "--tries", "2", "--store", store)
	require.FileExists(t, filepath.Join(found, "replays.json"),
		"the count is of the run that was found, not of the latest")

	run(0, ".", binary, "shrink", found, "--time", "40s", "--store", store)
	bundles, err := filepath.Glob(filepath.Join(store, "*", "*", "reproduce.sh"))
	require.NoError(t, err)
	require.Len(t, bundles, 1)
	elsewhere := filepath.Join(t.TempDir(), "bundle")
	require.NoError(t, os.Rename(filepath.Dir(bundles[0]), elsewhere))
	// Shrinking accepts a run that fails in only three tries of five, so a try of the bundle may pass.
	for range 20 {
		cmd := exec.Command(filepath.Join(elsewhere, "reproduce.sh"), "--tries", "1", "--store", t.TempDir())
		cmd.Dir = t.TempDir()
		out, err := cmd.CombinedOutput()
		code := cmd.ProcessState.ExitCode()
		if code == exitInvalid {
			require.Contains(t, string(out), "came back in 1 of 1")
			return
		}
		require.Contains(t, []int{0, exitUnknown}, code, "%v: %s", err, out)
	}
	t.Fatal("the bundle never showed the violation")
}
