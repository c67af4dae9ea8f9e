package main

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/loop"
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
	verdict := verdictOf(run...)
	require.True(t, strings.HasPrefix(verdict, agreed), verdict)
	require.LessOrEqual(t, strings.Count(verdict, "\n"), validLinesMax)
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

func TestPorcupineTakesNoLineFromAValidVerdict(t *testing.T) {
	finished := &harness.SecondOpinion{Summary: "Porcupine and Senkei's checker agree on all 38 keys", Keys: 38, Accepted: 38}
	unfinished := &harness.SecondOpinion{
		Summary: "Porcupine and Senkei's checker agree on 36 of 38 keys; Porcupine could not finish 2",
		Keys:    38, Accepted: 36, Unfinished: []string{"k1", "k2"},
	}

	for _, c := range []struct {
		summary string
		opinion *harness.SecondOpinion
		want    string
	}{
		{"the history is linearizable", finished, "linearizable; " + finished.Summary},
		{"the history is linearizable", unfinished, "linearizable; Porcupine finished 36 of 38 keys"},
		{"the history is linearizable, and the replicas agree", finished, "agree; Porcupine agrees on every key"},
		{"the history is linearizable: no lost or repeated element was found", unfinished, "unknown; Porcupine finished 36 of 38 keys"},
	} {
		v := checkResult{Result: harness.Result{
			Verdict: "valid", Checks: checker.Verdict{Status: checker.Valid, Summary: c.summary}, Porcupine: c.opinion,
			Counts: loop.Counts{OK: 29_195, Failed: 1430, Unknown: 72}, Duration: harness.Duration(61600 * time.Millisecond),
			Faults: map[string]int{"kill": 7}, Report: "report.html",
		}}.text()
		v.addCode(rankLink, "Try more", "senkei hunt")

		var out strings.Builder
		v.print(&out, false)
		require.Contains(t, out.String(), c.want+"\n")
		require.Contains(t, out.String(), "Faults: 7 kill")
		require.Contains(t, v.String(), c.opinion.Summary, "--verbose has the whole sentence")
	}
}

func TestAVerdictClaimsNoAlgorithmThatDidNotRun(t *testing.T) {
	out := requireExit(t, 0, "run", "--runtime=sim", "--workload=txn-append", "--time=2s", "--nemesis=none", "--seed=1",
		"--algorithm=porcupine", "--results", t.TempDir())
	require.NotContains(t, out, "Porcupine")
}

func TestAViolationThatPorcupineCouldNotConfirmSaysSo(t *testing.T) {
	const summary = "only Senkei's checker decided: Porcupine ran out of time or memory on 1 key"
	v := checkResult{Result: harness.Result{
		Verdict: "invalid", Checks: checker.Verdict{Status: checker.Invalid, Summary: "the history is not linearizable"},
		BrokenKeys: []string{"k1"}, Porcupine: &harness.SecondOpinion{Summary: summary, Keys: 1, Unfinished: []string{"k1"}},
	}}.text()

	var out strings.Builder
	v.print(&out, false)
	require.Contains(t, out.String(), summary[1:])
}

func TestARunRefusesAnUnknownAlgorithmBeforeItStarts(t *testing.T) {
	store := filepath.Join(t.TempDir(), "store")
	code, _, errs := senkei("run", "--algorithm=knossos", "--results", store)

	require.Equal(t, 254, code)
	require.Contains(t, errs, `--algorithm "knossos": choose one of direct`)
	require.NoDirExists(t, store)
}
