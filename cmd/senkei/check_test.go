package main

import (
	"encoding/json"
	"html"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/verdicttext"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/record/rundir"
	"senkei/internal/dev/testlevel"
	"senkei/internal/dev/testprogram"
	"senkei/internal/maelstrom/workload"
	"senkei/workloads"
)

// requireCheckAgrees records a run with the given command, and requires that "senkei check" gives the same
// result, and keeps to its time limit. It returns the run's directory.
func requireCheckAgrees(t *testing.T, command []string, nodeArgs ...string) string {
	t.Helper()
	store := t.TempDir()
	command = append(command, "--json", "--seed", "1", "--results", store)
	code, ran, stderr := senkei(append(command, nodeArgs...)...)
	require.Zero(t, code, ran+stderr)
	run := filepath.Join(store, "latest")

	code, _, stderr = senkei("check", run, "--check-time", "1ns")
	require.Equal(t, cli.ExitUnknown, code, stderr)
	code, checked, stderr := senkei("check", run, "--json")
	require.Zero(t, code, stderr)
	require.Equal(t, withoutPorcupinesProgress(t, ran), withoutPorcupinesProgress(t, checked))
	return run
}

// withoutPorcupinesProgress decodes a result, except for the fields that say how many keys Porcupine finished in its
// time. The number of keys that it was asked about stays, and so does any dispute.
func withoutPorcupinesProgress(t *testing.T, text string) (result map[string]any) {
	require.NoError(t, json.Unmarshal([]byte(text), &result))
	if opinion, ok := result["porcupine"].(map[string]any); ok {
		for _, field := range []string{"summary", "accepted", "unfinished"} {
			delete(opinion, field)
		}
	}
	return result
}

func TestRunAndCheckAgreeOnEveryWorkload(t *testing.T) {
	testlevel.Slow(t, testlevel.Campaign)
	for _, w := range workloads.All() {
		t.Run(w.Name, func(t *testing.T) {
			run := requireCheckAgrees(t, strings.Fields("run --runtime sim --nodes 3 --clients 4 --time 8s --rate 60 "+
				"--nemesis kill --workload "+w.Name))
			proof := filepath.Join(t.TempDir(), "proof")
			code, _, stderr := senkei("check", run, "--certificate", proof)
			if code == cli.ExitUsage {
				require.Contains(t, stderr, "no model")
				return
			}
			require.Zero(t, code, stderr)
			code, stdout, stderr := senkei("verify", run, proof)
			require.Zero(t, code, stdout+stderr)
		})
	}
}

func TestRunAndCheckAgreeOnEveryMaelstromWorkload(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	node := testprogram.Build(t, "senkei/examples/maelstrom")
	for _, name := range workload.Names() {
		t.Run(name, func(t *testing.T) {
			command := strings.Fields("maelstrom test --node-count 1 --concurrency 2 --time-limit 2 --rate 100 " +
				"--settle 0.2 -w " + name)
			requireCheckAgrees(t, append(command, "--bin", node), "--", name)
		})
	}
}

// renderings returns the five renderings of the verdict on a run or a history file.
func renderings(t *testing.T, input, report string, flags ...string) map[string]string {
	t.Helper()
	read := func(path string) string {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		return html.UnescapeString(string(text))
	}
	_, stdout, stderr := senkei(append([]string{"check", input, "--junit", "junit.xml"}, flags...)...)
	_, encoded, _ := senkei("check", input, "--json")
	var decoded harness.Result
	require.NoError(t, json.Unmarshal([]byte(encoded), &decoded))
	_, markdown, _ := senkei("view", input, "--markdown")
	return map[string]string{
		"terminal": stdout + stderr, "report": read(report), "JSON": strings.Join(decoded.Notes, "\n"),
		"JUnit": read("junit.xml"), "Markdown": markdown,
	}
}

func TestNoteOnARunIsInEveryRendering(t *testing.T) {
	t.Chdir(t.TempDir())
	code, _, stderr := senkei(strings.Fields("run --runtime sim --time 500ms --nemesis none --seed 1")...)
	require.Zero(t, code, stderr)
	// Make it the run of a described store, one of whose answers was not understood.
	dir := harness.Dir(filepath.Join("store", "latest"))
	test, err := dir.ReadTest()
	require.NoError(t, err)
	test.PromiseText = "It promises linearizability."
	require.NoError(t, rundir.WriteJSON(filepath.Join(string(dir), "test.json"), test))
	history, err := os.ReadFile(dir.History())
	require.NoError(t, err)
	history = append(history, `{"process":999,"type":"invoke","f":"read","key":"k1","time":9000000000}
{"process":999,"type":"info","f":"read","key":"k1","time":9000000001,"error":"garbled (the store may serve)"}
`...)
	require.NoError(t, os.WriteFile(dir.History(), history, 0o600))

	for name, text := range renderings(t, string(dir), dir.Report()) {
		require.Contains(t, text, "could not be understood", name)
		require.NotContains(t, text, "Every check passed", name)
	}
}

func TestNoteOnAFileIsInEveryRendering(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("TMPDIR", t.TempDir())
	for _, ops := range [][2]string{
		{`"f":"write","value":1`, `"f":"read","value":1`},
		{`"f":"txn","value":[["w","x",1]]`, `"f":"txn","value":[["r","x",1]]`},
	} {
		var text strings.Builder
		for _, op := range ops {
			text.WriteString(`{"process":0,"type":"invoke",` + op + "}\n")
			text.WriteString(`{"process":0,"type":"ok","shard":"a",` + op + "}\n")
		}
		require.NoError(t, os.WriteFile("h.jsonl", []byte(text.String()), 0o600))
		all := renderings(t, "h.jsonl", "report.html", "--report", "report.html")
		require.NotEmpty(t, all["JSON"])
		for name, text := range all {
			for note := range strings.SplitSeq(all["JSON"], "\n") {
				require.Contains(t, text, note, name)
			}
		}
	}
}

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
	require.LessOrEqual(t, strings.Count(text, "\n"), verdicttext.ValidLinesMax)
	require.Contains(t, verdictOf("view", latest), agreed)
	require.Contains(t, verdictOf("check", latest), agreed)

	require.Contains(t, verdictOf("check", latest, "--algorithm=frontier"), "Senkei's checker (frontier) agree on both keys")
	require.Contains(t, verdictOf("check", latest, "--algorithm=porcupine"), "Porcupine alone decided both keys")
	require.Contains(t, verdictOf(append(run, "--algorithm=porcupine")...), "Porcupine alone decided both keys")
	require.Contains(t, verdictOf("check", filepath.Join(latest, "history.jsonl"), "--algorithm=porcupine"),
		"checked by Porcupine alone")

	_, out, _ := senkei("check", latest, "--json")
	var result struct{ Porcupine record.SecondOpinion }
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

func TestAFullOutputDeviceHasItsOwnExitCode(t *testing.T) {
	if _, err := os.Stat("/dev/full"); err != nil {
		t.Skip("needs the /dev/full of Linux")
	}
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("h.jsonl", []byte(stale), 0o644))

	s := newTranscript(t)
	s.senkei(cli.ExitDiskFull, "check", "h.jsonl", "--certificate", "/dev/full")
	s.senkei(cli.ExitDiskFull, "convert", "h.jsonl", "--to", "edn", "-o", "/dev/full")
}

func TestOutputNeverOverwritesAnInput(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, content := range map[string]string{"h.jsonl": stale, "notes": "precious"} {
		require.NoError(t, os.WriteFile(name, []byte(content), 0o644))
	}
	require.NoError(t, os.Link("h.jsonl", "hard"))
	require.NoError(t, os.Symlink("h.jsonl", "soft"))
	s := newTranscript(t)
	for _, command := range [][]string{
		{"check", "h.jsonl", "--certificate"}, {"convert", "h.jsonl", "--to", "edn", "-o"},
	} {
		for _, out := range []string{"h.jsonl", filepath.Join(".", "h.jsonl"), "hard", "soft", "notes", "."} {
			s.senkei(cli.ExitUsage, append(command, out)...)
		}
	}
	history, err := os.ReadFile("h.jsonl")
	require.NoError(t, err)
	require.Equal(t, stale, string(history))
}

func TestConvertIsAtomic(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("h.jsonl", []byte(stale), 0o644))
	code, _, stderr := senkei("convert", "h.jsonl", "--to", "edn", "-o", "h.edn")
	require.Zero(t, code, stderr)
	_, stdout, _ := senkei("convert", "h.jsonl", "--to", "edn")
	written, err := os.ReadFile("h.edn")
	require.NoError(t, err)
	require.Equal(t, stdout, string(written))
	code, stdout, stderr = senkei("convert", "h.jsonl", "--to", "porcupine-etcd", "-o", "h.log")
	require.Equal(t, cli.ExitUsage, code, stderr)
	require.Empty(t, stdout)
	require.NoFileExists(t, "h.log")
	code, stdout, _ = senkei("convert", "h.jsonl", "--to", "porcupine-etcd")
	require.Equal(t, cli.ExitUsage, code)
	require.Empty(t, stdout)
}
