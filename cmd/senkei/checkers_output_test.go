package main

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/cmd/senkei/internal/verdict"
	"senkei/harness"
)

func TestAVerdictSaysWhoChecked(t *testing.T) {
	store := t.TempDir()
	latest := filepath.Join(store, "latest")
	run := []string{
		"run", "--runtime=sim", "--time=2s", "--clients=4", "--keys=2", "--ops-per-key=10000", "--nemesis=none", "--seed=1",
		"--results", store,
	}
	verdictOf := func(args ...string) string {
		code, out, errs := senkei(args...)
		require.Zero(t, code, "%s%s", out, errs)
		return out[strings.Index(out, "VALID"):]
	}

	const agreed = "VALID: the history is linearizable; Porcupine and Senkei's checker agree on both keys\n"
	text := verdictOf(run...)
	require.True(t, strings.HasPrefix(text, agreed), text)
	require.LessOrEqual(t, strings.Count(text, "\n"), verdict.ValidLinesMax)
	require.Contains(t, verdictOf("view", latest), agreed)
	require.Contains(t, verdictOf("check", latest), agreed)

	require.Contains(t, verdictOf("check", latest, "--algorithm=frontier"), "Senkei's checker (frontier) agree on both keys")
	require.Contains(t, verdictOf("check", latest, "--algorithm=porcupine"), "Porcupine alone decided both keys")
	require.Contains(t, verdictOf(append(run, "--algorithm=porcupine")...), "Porcupine alone decided both keys")
	require.Contains(t, verdictOf("check", filepath.Join(latest, "history.jsonl"), "--algorithm=porcupine"),
		"checked by Porcupine alone")

	_, out, _ := senkei("check", latest, "--json")
	var result struct{ Porcupine harness.SecondOpinion }
	require.NoError(t, json.Unmarshal([]byte(out), &result))
	require.Equal(t, 2, result.Porcupine.Accepted)

	// This algorithm can only find violations, and Porcupine does not stand in for it.
	code, _, _ := senkei("check", latest, "--algorithm=windows")
	require.Equal(t, checker.Unknown.ExitCode(), code)
}

func TestAVerdictClaimsNoAlgorithmThatDidNotRun(t *testing.T) {
	out := requireExit(t, 0, "run", "--runtime=sim", "--workload=txn-append", "--time=2s", "--nemesis=none", "--seed=1",
		"--algorithm=porcupine", "--results", t.TempDir())
	require.NotContains(t, out, "Porcupine")
}

func TestARunRefusesAnUnknownAlgorithmBeforeItStarts(t *testing.T) {
	store := filepath.Join(t.TempDir(), "store")
	code, _, errs := senkei("run", "--algorithm=knossos", "--results", store)

	require.Equal(t, 254, code)
	require.Contains(t, errs, `--algorithm "knossos": choose one of direct`)
	require.NoDirExists(t, store)
}
