package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
)

// This file tests --budget and --schedule for state machines. virtual_flags_test.go tests them for a Go store.

func TestABudgetEndsASweepAndNamesTheNextSeed(t *testing.T) {
	for seeds, advice := range map[string]string{"": "To go on with other seeds", "--seeds=1-90000000": "Time ran out"} {
		args := append([]string{"sim", "--budget=1s", "--profile=calm", "--jobs=2", "--results", t.TempDir()}, strings.Fields(seeds)...)
		code, stdout, stderr := senkei(args...)
		require.Zero(t, code, stdout+stderr)
		require.Contains(t, stdout, advice)

		// Each worker ends on its own, so seeds after the first one that was skipped may have run.
		numbers := regexp.MustCompile(`(?s)VALID: ([\d,]+) runs.*--seeds (\d+)-`).FindStringSubmatch(stdout)
		require.NotNil(t, numbers, stdout)
		runs, _ := strconv.Atoi(strings.ReplaceAll(numbers[1], ",", ""))
		next, _ := strconv.Atoi(numbers[2])
		require.Greater(t, next, 2, "each worker runs a seed")
		require.LessOrEqual(t, next, runs+1)
	}
}

func TestSeedsEndASweepBeforeItsBudget(t *testing.T) {
	code, stdout, stderr := senkei("sim", "--budget=1h", "--seeds=1-2", "--profile=calm", "--jobs=1", "--results", t.TempDir())
	require.Zero(t, code, stdout+stderr)
	require.Contains(t, stdout, "VALID: 2 runs")
	require.NotContains(t, stdout, "--seeds")
}

func TestEachSeedPlaysTheSchedule(t *testing.T) {
	// The second step begins after the profile's own end.
	schedule := writeTempFile(t, "- {at: 2s, for: 1s, fault: pod-failure, targets: leader}\n- {at: 50s, for: 1s, fault: pause}\n")
	code, stdout, stderr := senkei("sim", "--schedule", schedule, "--seeds=1-3", "--jobs=2", "--verbose", "--results", t.TempDir())
	require.Zero(t, code, stdout+stderr)
	require.Contains(t, stdout, "Faults: 3 kill, 3 pause\n")
	require.Equal(t, 1, strings.Count(stderr, "line 1 is read as"))
}

func TestAScheduleWhoseFaultNeverHappensProvesNothing(t *testing.T) {
	schedule := writeTempFile(t, "- {after: [1h], for: 1s, fault: kill}\n")
	code, stdout, stderr := senkei("sim", "--schedule", schedule, "--seeds=1", "--jobs=1", "--results", t.TempDir())
	require.Equal(t, cli.ExitUnknown, code, stdout+stderr)
	require.Contains(t, stdout, "no run had the schedule's kill")
}

func TestASweepWarnsOfAStepThatWaitsInVain(t *testing.T) {
	schedule := writeTempFile(t, "- {at: 1s, for: 1s, fault: kill}\n- {after: [1h], for: 1s, fault: kill}\n")
	code, stdout, stderr := senkei("sim", "--schedule", schedule, "--seeds=1-2", "--jobs=1", "--results", t.TempDir())
	require.Zero(t, code, stdout+stderr)
	require.Contains(t, stdout, "The runs skipped 2 steps")
}

func TestAnEmptyFlagReachesTheWorkersEmpty(t *testing.T) {
	code, stdout, stderr := senkei("sim", "--schedule", "", "--seeds=1", "--profile=calm", "--jobs=1", "--results", t.TempDir())
	require.Zero(t, code, stdout+stderr)
}

func TestAUserNodeFailsUnderAScheduleAndAgainInItsReplay(t *testing.T) {
	needsPython(t)
	source, err := os.ReadFile("../../examples/python/first.py")
	require.NoError(t, err)
	t.Chdir(t.TempDir())
	forgetful := strings.Replace(string(source), `event["disk"]`, "{}", 1)
	require.NoError(t, os.WriteFile("node.py", []byte(forgetful), 0o644))
	sweep := []string{"sim", "--node", "python3 node.py", "--nodes=1", "--profile=write", "--seeds=1-3", "--jobs=1", "--schedule"}

	code, stdout, stderr := senkei(append(sweep, writeTempFile(t, "- {at: 2s, for: 1s, fault: pause}\n"))...)
	require.Zero(t, code, stdout+stderr)

	code, stdout, stderr = senkei(append(sweep, writeTempFile(t, "- {at: 2s, for: 1s, every: 2s, fault: kill}\n"))...)
	require.Equal(t, cli.ExitInvalid, code, stdout+stderr)
	found, err := filepath.Glob("store/sim/*/failure.json")
	require.NoError(t, err)
	require.Len(t, found, 1)
	code, stdout, stderr = senkei("replay", found[0])
	require.Equal(t, cli.ExitInvalid, code, stdout+stderr)
}

func TestBadFocusIsRefused(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"kill.yaml":    "- {at: 1s, for: 1s, fault: kill, targets: [n9]}",
		"load.yaml":    "- {at: 1s, for: 1s, fault: kill, load: burst}",
		"expect.yaml":  "- {at: 1s, for: 5s, fault: kill, targets: leader, expect: {recovers-within: 3s}}",
		"clock.yaml":   "- {at: 1s, fault: clock, jump: 5s}",
		"replace.yaml": "- {at: 1s, fault: replace}",
		"log.yaml":     "- {after: {log: ready}, for: 1s, fault: kill}",
	} {
		require.NoError(t, os.WriteFile(name, []byte(text), 0o644))
	}

	l := newTranscript(t)
	for _, args := range []string{
		"--budget 0s", "--schedule none.yaml", "--schedule .", "--schedule kill.yaml",
		"--schedule load.yaml", "--schedule expect.yaml", "--schedule clock.yaml", "--schedule replace.yaml",
		"--node cat --schedule replace.yaml", "--schedule kill.yaml --corpus plans", "--profile isolate-all",
		"node --schedule kill.yaml --profile mixed", "node --schedule kill.yaml --skip power", "node --schedule kill.yaml",
		"node --schedule load.yaml --time 1s", "--schedule log.yaml",
	} {
		l.senkei(cli.ExitUsage, append([]string{"sim"}, strings.Fields(args)...)...)
	}
}
