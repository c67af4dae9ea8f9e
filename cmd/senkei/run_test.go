package main

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/cmd/senkei/internal/cli"
	"senkei/harness"
	"senkei/internal/dev/testlevel"
)

func TestRunReportsMetExpectations(t *testing.T) {
	store := t.TempDir()
	schedule := filepath.Join(store, "schedule.yaml")
	require.NoError(t,
		os.WriteFile(schedule, []byte("- {at: 1s, for: 1s, fault: kill, targets: leader, expect: {leader: new}}\n"),
			0o644))
	code, stdout, stderr := senkei("run", "--runtime", "sim", "--nodes", "3", "--clients", "3", "--time", "5s",
		"--seed", "7", "--schedule", schedule, "--results", store)
	require.Zero(t, code, stdout+stderr)
	result, err := harness.Dir(filepath.Join(store, "latest")).ReadResult()
	require.NoError(t, err)
	require.NotContains(t, stdout, "Warning")
	require.Len(t, result.Expectations, 1)
	require.Equal(t, checker.Valid, result.Expectations[0].Status)
}

func TestCourseExercisesMeetTheirExpectations(t *testing.T) {
	testlevel.Slow(t, testlevel.Campaign)
	exercises, err := filepath.Glob("../../docs/exercises/*.yaml")
	require.NoError(t, err)
	require.Len(t, exercises, 3)
	run := func(schedule string) (code int, says string) {
		code, stdout, stderr := senkei("run", "--runtime", "sim", "--time", "20s", "--seed", "1", "--schedule",
			schedule, "--results", t.TempDir())
		return code, stdout + stderr
	}
	for _, exercise := range exercises {
		code, says := run(exercise)
		require.Zero(t, code, says)
		text, err := os.ReadFile(exercise)
		require.NoError(t, err)
		wrong := filepath.Join(t.TempDir(), "wrong.yaml")
		text = regexp.MustCompile(`expect: {.*}}`).ReplaceAll(text,
			[]byte("expect: {available: false, commits: some}}"))
		require.NoError(t, os.WriteFile(wrong, text, 0o644))
		code, says = run(wrong)
		require.Equal(t, cli.ExitInvalid, code, says)
	}
}

func TestTheDemoCanBeSimulated(t *testing.T) {
	// Without the bug, nothing has to be built.
	requireExit(t, 0, "demo", "--runtime=sim", "--bug=", "--time=7s", "--rate=50", "--seed=1", "--results", t.TempDir())
}
