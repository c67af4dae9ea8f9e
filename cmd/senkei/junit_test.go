package main

import (
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
)

func TestJUnitFileMatchesTheExitCode(t *testing.T) {
	t.Chdir(t.TempDir())
	const stale = `{"process":0,"type":"invoke","f":"write","value":1}
{"process":0,"type":"ok","f":"write","value":1}
{"process":0,"type":"invoke","f":"read"}
{"process":0,"type":"ok","f":"read","value":null}
`
	require.NoError(t, os.WriteFile("stale.jsonl", []byte(stale), 0o600))
	for _, c := range []struct {
		args   []string
		code   int
		counts string
	}{
		{[]string{"sim", "--seeds", "1-2", "--jobs", "1"}, 0, `tests="1" failures="0" errors="0"`},
		{[]string{"run", "--nodes", "99"}, cli.ExitUsage, `tests="1" failures="0" errors="1"`},
		{[]string{"check", "stale.jsonl"}, cli.ExitInvalid, `tests="1" failures="1" errors="0"`},
		{
			[]string{"run", "--runtime", "sim", "--time", "500ms", "--nemesis", "none", "--seed", "1"}, 0,
			`tests="1" failures="0" errors="0"`,
		},
	} {
		code, stdout, stderr := senkei(append(c.args, "--junit", "junit.xml")...)
		require.Equal(t, c.code, code, stdout+stderr)
		require.NotContains(t, stdout, "--junit")
		text, err := os.ReadFile("junit.xml")
		require.NoError(t, err)
		require.Contains(t, string(text), c.counts, c.args)
	}
}

// requireFailedSeeds checks the JUnit file of a simulation that found one kind of violation.
func requireFailedSeeds(t *testing.T, path string) {
	t.Helper()
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Contains(t, string(text), `tests="1" failures="1" errors="0"`)
	require.Contains(t, string(text), "Reproduce: senkei ", "the command that repeats a failed seed")
}

func TestOldJUnitFileIsGoneBeforeTheCommandStarts(t *testing.T) {
	t.Chdir(t.TempDir())
	code, _, stderr := senkei("sim", "--seeds", "1", "--jobs", "1", "--junit", "junit.xml")
	require.Zero(t, code, stderr)
	cmd := cli.WithJUnit(&cobra.Command{Use: "run", RunE: func(*cobra.Command, []string) error {
		text, err := os.ReadFile("junit.xml")
		require.Contains(t, string(text), `errors="1"`, "what a kill would leave")
		return err
	}})
	cmd.SetArgs([]string{"--junit", "junit.xml"})
	require.NoError(t, cmd.Execute())
}

func TestSummaryNamesTheErrorOfTheLastRun(t *testing.T) {
	t.Chdir(t.TempDir())
	summaryAfter := func(want int, flags ...string) string {
		code, _, stderr := senkei(append(strings.Fields("run --runtime sim --time 500ms --nemesis none --seed 1"),
			append(flags, "--results", "runs")...)...)
		require.Equal(t, want, code, stderr)
		_, summary, _ := senkei("view", "--markdown", "runs/latest")
		return summary
	}
	require.Contains(t, summaryAfter(0), "**Valid")
	for _, flags := range [][]string{{"--nodes", "99"}, {"--no-such-flag"}} {
		summary := summaryAfter(cli.ExitUsage, flags...)
		require.Contains(t, summary, flags[0])
		require.NotContains(t, summary, "Valid")
	}
	require.Contains(t, summaryAfter(0), "**Valid")
}

func TestSummaryOfAHuntThatCouldNotStartIsNoPass(t *testing.T) {
	t.Chdir(t.TempDir())
	summaryAfter := func(want int, command string) string {
		code, _, stderr := senkei(strings.Fields(command + " --junit junit.xml")...)
		require.Equal(t, want, code, stderr)
		code, summary, stderr := senkei("view", "--markdown", "junit.xml")
		require.Zero(t, code, stderr)
		return summary
	}
	for _, mistake := range []string{"missing.yaml", "--no-such-flag", "--budget=1s"} {
		require.Contains(t, summaryAfter(0, "sim --seeds 1 --jobs 1"), "### senkei sim passed\n")
		summary := summaryAfter(cli.ExitUsage, "hunt "+mistake)
		require.Contains(t, summary, "### senkei hunt came to no verdict\n")
		require.Contains(t, summary, strings.TrimSuffix(mistake, "=1s"))
	}

	code, _, stderr := senkei("view", "junit.xml")
	require.Equal(t, cli.ExitUsage, code)
	require.Contains(t, stderr, "--markdown")
}
