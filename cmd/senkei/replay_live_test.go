package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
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

	// The node takes most adds of ten clients for repeats of each other, and drops them. So every try loses elements
	// for good, however busy the machine is.
	code, out := runProgram(t, ".", binary, "run", "--runtime", "local", "--nodes", "3", "--bug", "one-session-for-all",
		"--workload", "set", "--rate", "100", "--schedule", schedule, "--time", "3s", "--results", store)
	require.Equal(t, cli.ExitInvalid, code, out)
	found, err := filepath.EvalSymlinks(filepath.Join(store, "latest"))
	require.NoError(t, err)
	code, out = runProgram(t, ".", binary, "replay", filepath.Join(store, "latest"), "--tries", "2", "--results", store)
	require.Equal(t, cli.ExitInvalid, code, out)
	require.FileExists(t, filepath.Join(found, "replays.json"),
		"the count is of the run that was found, not of the latest")

	// Three runs confirm the first smaller run. A limit on time would depend on the machine.
	code, out = runProgram(t, ".", binary, "shrink", found, "--runs", "3", "--results", store)
	require.Equal(t, 0, code, out)
	require.Contains(t, out, "the failure in 3 of 3 tries")
	bundles, err := filepath.Glob(filepath.Join(store, "*", "*", "reproduce.sh"))
	require.NoError(t, err)
	require.Len(t, bundles, 1)

	elsewhere := filepath.Join(t.TempDir(), "bundle")
	require.NoError(t, os.Rename(filepath.Dir(bundles[0]), elsewhere))
	code, out = runProgram(t, t.TempDir(), filepath.Join(elsewhere, "reproduce.sh"), "--tries", "3", "--results", t.TempDir())
	require.Equal(t, cli.ExitInvalid, code, out)
	require.Contains(t, out, "came back in 3 of 3 tries")
}
