package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/internal/sweep"
)

func TestFailingUserNodeIsSavedAndReplayed(t *testing.T) {
	needsPython(t)
	source, err := os.ReadFile("../../examples/python/first.py")
	require.NoError(t, err)
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("first.py", source, 0o644))

	code, stdout, stderr := senkei("sim", "--node", "python3 first.py", "--nodes", "2", "--profile", "write", "--seeds", "1-20",
		"--junit", "junit.xml")
	require.Equal(t, cli.ExitInvalid, code, stdout+stderr)
	requireFailedSeeds(t, "junit.xml")
	found, err := filepath.Glob("store/sim/write-*/failure.json")
	require.NoError(t, err)
	require.Len(t, found, 1)
	require.Contains(t, stdout, found[0], "the command that runs it again")

	_, stdout, stderr = senkei("view")
	require.Contains(t, stdout, "INVALID", stderr)

	code, stdout, stderr = senkei("replay", found[0])
	require.Equal(t, cli.ExitInvalid, code, stdout+stderr)
	require.Equal(t, readFailure(t, found[0]).Hash, readFailure(t, "store/latest/failure.json").Hash,
		"the same happens again")
	report, err := os.ReadFile("store/latest/report.html")
	require.NoError(t, err)
	require.Contains(t, string(report), "<h2 id=\"trace\">Messages")

	_, stdout, stderr = senkei("shrink", found[0], "--json", "--runs", "1")
	var shrunk sweep.Shrunk
	require.NoError(t, json.Unmarshal([]byte(stdout), &shrunk), stderr)
	require.Equal(t, "python3 first.py", shrunk.Failure.Node)
}

func TestBadUserNodeFlagsAreRefused(t *testing.T) {
	l := newTranscript(t)
	for _, args := range [][]string{
		{"--node", "./no-such-program"},
		{"--node", "'"},
		{"--nodes", "3"},
		{"--node", "cat", "--nodes", "99"},
		{"--node", "cat", "--corpus", "x"},
		{"--node", "cat"}, // it echoes the event
	} {
		l.senkei(cli.ExitUsage, append([]string{"sim", "--seeds", "1", "--results", t.TempDir()}, args...)...)
	}
}

func TestUserNodeIsToldWhichRulesWereNotChecked(t *testing.T) {
	needsPython(t)
	code, stdout, stderr := senkei("sim", "--node", "python3 ../../examples/python/first.py", "--nodes", "1",
		"--profile", "write", "--seeds", "2", "--results", t.TempDir())
	require.Zero(t, code, stdout+stderr)
	require.Contains(t, stdout, `leader append-only, log matching: report "log"`)
	require.NotContains(t, stdout, "one change at a time", "no plan changed the members")
}

func TestReproduceLineKeepsTheChoiceOfRules(t *testing.T) {
	needsPython(t)
	t.Chdir(t.TempDir())
	const random = `import json, os, sys
for _ in sys.stdin:
    print(json.dumps([{"write": {"k": os.urandom(8).hex()}}]))
`
	require.NoError(t, os.WriteFile("random_node.py", []byte(random), 0o644))
	for _, flags := range [][]string{{"--blind"}, {"--rules", "safety"}} {
		args := []string{"sim", "--node", "python3 random_node.py", "--nodes", "1", "--profile=elect", "--seeds=1"}
		code, stdout, stderr := senkei(append(args, flags...)...)
		require.Equal(t, cli.ExitInvalid, code, stdout+stderr)
		require.Contains(t, stdout, "--nodes 1 "+strings.Join(flags, " ")+"\n")
	}
}

// simulateCrashingNode runs seed 1 on a node that exits at its first request.
func simulateCrashingNode(t *testing.T) (stdout, stderr string) {
	needsPython(t)
	t.Chdir(t.TempDir())
	const crashing = `import json, sys
for line in sys.stdin:
    if json.loads(line)["event"] == "request":
        sys.exit(3)
    print("[]", flush=True)
`
	require.NoError(t, os.WriteFile("crashing.py", []byte(crashing), 0o644))
	code, stdout, stderr := senkei("sim", "--node", "python3 crashing.py", "--nodes", "1", "--profile", "write",
		"--seeds", "1")
	require.Equal(t, cli.ExitInvalid, code, stdout+stderr)
	return stdout, stderr
}

func TestProgressShowsAUserNodesFindingAndItsShrinking(t *testing.T) {
	_, stderr := simulateCrashingNode(t)
	require.Regexp(t, `(?s)1 failed.*Seed 1 fails.*\nShrinking: `, stderr)
}

func TestCrashOfAUserNodeLeavesASmallRun(t *testing.T) {
	simulateCrashingNode(t)
	files, err := filepath.Glob("store/sim/write-*/*.*")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, file := range files {
		info, err := os.Stat(file)
		require.NoError(t, err)
		require.Less(t, info.Size(), int64(1<<20), file)
	}
}

func TestHangingUserNodeIsWaitedForOnce(t *testing.T) {
	needsPython(t)
	t.Chdir(t.TempDir())
	const hanging = `import json, sys, time
for line in sys.stdin:
    if json.loads(line)["event"] == "request":
        with open("hangs", "a") as hangs:
            hangs.write("x")
        time.sleep(100)
    print("[]", flush=True)
`
	require.NoError(t, os.WriteFile("hanging.py", []byte(hanging), 0o644))
	code, stdout, stderr := senkei("sim", "--node", "python3 hanging.py", "--nodes", "1", "--profile", "write",
		"--seeds", "1")
	require.Equal(t, cli.ExitInvalid, code, stdout+stderr)
	hangs, err := os.ReadFile("hangs")
	require.NoError(t, err)
	require.Len(t, hangs, 1)
	require.Contains(t, stdout, "Shrinking gave up on a hanging node")
}
