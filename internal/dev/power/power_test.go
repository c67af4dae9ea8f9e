package main

import (
	"encoding/json"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEveryListedBugStillApplies(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("git applies the patches")
	}
	t.Chdir("../../..")
	bugs, err := findBugs([]string{"textbook", "catalogue", "exam"})
	require.NoError(t, err)
	require.Len(t, bugs, 65)

	for _, b := range bugs {
		out, err := exec.Command("git", "apply", "--unidiff-zero", "--check", b.patch).CombinedOutput()
		require.NoError(t, err, "%s: %s", b.name, out)
	}
}

func TestTheScoreSetsCrashesAndUnknownsApart(t *testing.T) {
	const crash, stale = `{"property":"no server crashed","verdict":"invalid"}`, `{"property":"durability","verdict":"invalid"}`
	var trials []trial
	for _, text := range []string{
		`{"verdict":"valid"}`,
		`{"verdict":"unknown"}`,
		`{"verdict":"invalid","checks":{"parts":[` + crash + `]}}`,
		`{"verdict":"invalid","checks":{"parts":[` + crash + `,` + stale + `]}}`,
	} {
		var r result
		require.NoError(t, json.Unmarshal([]byte(text), &r))
		trials = append(trials, trial{bug: "a-bug", plan: "default", outcome: r.outcome()})
	}

	var table strings.Builder
	printTable(&table, []string{"default"}, trials)
	require.Equal(t, "bug     default\na-bug   VALID UNKNOWN crash found\n"+
		"default: INVALID in 2 of 4 runs, 1 of them only by a crash; UNKNOWN in 1\n", table.String())
}
