package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/harness/matrix"
	"senkei/harness/simulation"
	"senkei/internal/run/systems"
	"senkei/nemesis"
)

func TestProfilesHaveTwoSpellings(t *testing.T) {
	for live, simulated := range map[string]string{
		"partitions": "partition", "disks": "disk", "clocks": "clock", "membership": "member",
	} {
		mix, err := nemesis.FindMix(simulated)
		require.NoError(t, err)
		require.Equal(t, live, mix.Name)

		profile, err := simulation.FindProfile(live)
		require.NoError(t, err)
		require.Equal(t, simulated, profile.Name)

		require.Contains(t, matrix.Matrix{}.Args(matrix.Cell{Faults: simulated}), "--nemesis="+simulated)
		require.Contains(t, matrix.Matrix{}.Args(matrix.Cell{Faults: live}), "--profile="+live)
	}
}

func TestNemesisPointsToTheFlagForFilesAndProfiles(t *testing.T) {
	for value, hint := range map[string]string{"mine.yaml": "--schedule mine.yaml", "storm": "--profile storm"} {
		code, _, stderr := senkei("run", "--runtime", "sim", "--nemesis", value)
		require.Equal(t, cli.ExitUsage, code)
		require.Contains(t, stderr, hint)
	}
}

func TestExampleSchedulesPassOnTheReferenceNode(t *testing.T) {
	paths, err := filepath.Glob(filepath.Join(repository, "examples/schedules/*.yaml"))
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	for _, path := range paths {
		code, stdout, stderr := senkei("run", "--runtime", "sim", "--schedule", path,
			"--time", "20s", "--clients", "3", "--seed", "1", "--store", t.TempDir())
		require.Zero(t, code, "%s\n%s%s", path, stdout, stderr)
		require.Contains(t, stdout, "Faults: ", path)
		require.NotContains(t, stdout, "skipped", path)
	}
}

func TestABadFlagIsAnErrorInTheJUnitFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "junit.xml")
	for _, bad := range []string{"--time=3", "--bogus"} {
		code, _, _ := senkei("run", bad, "--junit", path)
		require.Equal(t, cli.ExitUsage, code)
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		require.Contains(t, string(text), `errors="1"`)
		require.NoError(t, os.Remove(path))
	}
}

func TestCompletionOffersOnlySystemsThatExist(t *testing.T) {
	var want string
	for _, s := range systems.All() {
		want += s.Name + "\n"
	}
	for command, flag := range map[string]string{"run": "--system", "matrix": "--systems"} {
		_, stdout, _ := senkei("__complete", command, flag, "")
		require.Equal(t, want+":0\n", stdout, "directive 0 lets the shell complete file names too")
	}
}
