package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// runProgram runs a program in dir, and returns its exit code and all its output.
func runProgram(t *testing.T, dir, program string, args ...string) (code int, output string) {
	t.Helper()
	cmd := exec.Command(program, args...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	require.NotNil(t, cmd.ProcessState, "%v", err)
	return cmd.ProcessState.ExitCode(), string(out)
}

func TestLiveViolationReplaysAndShrinksToABundle(t *testing.T) {
	binary, store := builtSenkei(t), t.TempDir()
	schedule := writeTempFile(t, "- {at: 1s, for: 500ms, every: 1s, fault: pause, targets: follower}\n")
	// Two clients that swap the same value both succeed, whatever else happens.
	code, out := runProgram(t, ".", binary, "run", "--runtime", "local", "--nodes", "3", "--bug", "compared-before-appended",
		"--schedule", schedule, "--time", "3s", "--results", store)
	require.Equal(t, exitInvalid, code, out)
	found, err := filepath.EvalSymlinks(filepath.Join(store, "latest"))
	require.NoError(t, err)
	code, out = runProgram(t, ".", binary, "run", "--replay", filepath.Join(store, "latest"), "--tries", "2", "--results", store)
	require.Equal(t, exitInvalid, code, out)
	require.FileExists(t, filepath.Join(found, "replays.json"),
		"the count is of the run that was found, not of the latest")

	code, out = runProgram(t, ".", binary, "shrink", found, "--budget", "40s", "--results", store)
	require.Equal(t, 0, code, out)
	bundles, err := filepath.Glob(filepath.Join(store, "*", "*", "reproduce.sh"))
	require.NoError(t, err)
	require.Len(t, bundles, 1)
	elsewhere := filepath.Join(t.TempDir(), "bundle")
	require.NoError(t, os.Rename(filepath.Dir(bundles[0]), elsewhere))
	// Shrinking accepts a run that fails in only three tries of five, so a try of the bundle may pass, or show
	// another symptom of the bug first.
	for range 20 {
		code, out := runProgram(t, t.TempDir(), filepath.Join(elsewhere, "reproduce.sh"), "--tries", "1", "--results", t.TempDir())
		if strings.Contains(out, "came back in 1 of 1") {
			require.Equal(t, exitInvalid, code, out)
			return
		}
		require.Contains(t, []int{0, exitInvalid, exitUnknown}, code, out)
	}
	t.Fatal("the bundle never showed the violation")
}
