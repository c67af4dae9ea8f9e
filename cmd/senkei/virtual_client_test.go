//go:build linux && (amd64 || arm64) && !portable

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
)

// withClientProgram returns the arguments of a short run of gostore, whose clients are programs.
func withClientProgram(runtime string, args ...string) []string {
	return append([]string{
		"run", "testdata/gostore/client.yaml", "--runtime", runtime, "--seed=1", "--time=3s", "--rate=50", "--op-timeout=500ms",
	}, args...)
}

// oneLine undoes the wrapping of a command's output.
func oneLine(output string) string { return strings.Join(strings.Fields(output), " ") }

func TestASimulatedClientProgramRepeatsByteForByte(t *testing.T) {
	s := newSimulator(t)
	out := s.run(0, withClientProgram("sim", "--time=20s", "--nemesis=kill,pause,clients", "--set=waits=true", "--set=recover=1m")...)
	require.NotContains(t, out, "client program", "it only waited for the store")

	first := s.latest()
	require.Contains(t, s.read(first, "clients.log"), `client 10 knows [{"name":"n1","role":"","ports":{"http":"10.0.0.2:7001"`)
	require.Regexp(t, `s client  .* client 1 knows`, s.read(first, "merged.log"))
	require.Contains(t, s.run(0, "replay", first), "The run repeated exactly")
}

func TestAClientProgramFindsABugOfTheStore(t *testing.T) {
	schedule := "--schedule=" + writeTempFile(t, "- {at: 1s, for: 200ms, fault: kill, targets: all}\n")
	for _, runtime := range []string{"sim", "local"} {
		s := newSimulator(t)
		s.run(0, withClientProgram(runtime, schedule)...)
		require.Contains(t, s.run(1, withClientProgram(runtime, schedule, "--set=defect=forget")...), "INVALID")
	}
}

func TestAHangOfAClientProgramIsItsOwn(t *testing.T) {
	s := newSimulator(t)
	for defect, want := range map[string]string{
		"block": `hung without asking the store, in main.misbehave \(.*client/main.go:\d+\)`,
		"spin":  `ended in a loop that never blocks, in main.misbehave`,
	} {
		out := oneLine(s.run(0, withClientProgram("sim", "--nemesis=none", "--set=client_defect="+defect)...))
		require.Contains(t, out, "The client program crashed or hung in 1 operation", defect)
		require.Regexp(t, want, out)
		require.Contains(t, s.read(s.latest(), "history.jsonl"), `"error_kind":"client-failed"`)
		require.NoFileExists(t, filepath.Join(s.latest(), "nodes", "client.log"))
	}
}

func TestAPanicOfAClientProgramIsUnknownUntilItIsAllowed(t *testing.T) {
	const allow = "logs: {allow: ['panic: the client is confused']}"
	s := newSimulator(t)
	t.Chdir(copyGoStore(t, repository))
	args := []string{
		"run", "client.yaml", "--runtime=sim", "--seed=1", "--time=3s", "--rate=50", "--nemesis=none", "--set=client_defect=panic",
	}

	require.Contains(t, oneLine(s.run(cli.ExitUnknown, args...)), "put `"+allow+"` in the description")

	require.NoError(t, os.WriteFile("client.yaml", []byte(readText(t, "client.yaml")+allow+"\n"), 0o644))
	out := oneLine(s.run(0, args...))
	require.Contains(t, out, "The client program crashed or hung in 1 operation")
	require.Contains(t, out, "ended without an answer, and said: panic: the client is confused")
	require.Contains(t, s.read(s.latest(), "history.jsonl"), `"error_kind":"client-failed"`)
	require.NoFileExists(t, filepath.Join(s.latest(), "nodes", "client.log"))
}

func TestAClientProgramThatPrintsForEverEndsTheRun(t *testing.T) {
	out := oneLine(newSimulator(t).run(2, withClientProgram("sim", "--nemesis=none", "--set=client_defect=flood")...))
	require.Contains(t, out, "MiB of unread output, on a client program")
}

func TestAHangIsTheStoresOnlyIfTheProgramAskedIt(t *testing.T) {
	s := newSimulator(t)
	run := func(code int, runtime string, sets ...string) string {
		return oneLine(s.run(code, withClientProgram(runtime, append(sets, "--nemesis=none")...)...))
	}

	require.Contains(t, run(1, "sim", "--set=defect=stuck"), "INVALID")
	require.Contains(t, run(1, "sim", "--set=defect=stuck", "--set=waits=true"), "INVALID")
	require.Contains(t, run(2, "sim", "--set=client_defect=block-for-good"), "the client program hung without asking the store")
	require.Contains(t, run(2, "sim", "--set=client_defect=block-for-good", "--set=pings=true"), "did not answer in time, in main.misbehave")

	// On real nodes, only an answer shows that the program is alive.
	require.Contains(t, run(1, "local", "--set=defect=stuck"), "INVALID")
	require.Contains(t, run(2, "local", "--set=client_defect=block-for-good"), "the client program did not answer in time")
}

func TestGuideFindsAndFixesAWriteThatTakesEffectTwice(t *testing.T) {
	s := newSimulator(t)
	page, client := readText(t, repository+"/docs/guide/go-client.md"), readText(t, rpcStore+"/senkeiclient/client.go")
	enterRPCStore(t)

	require.Contains(t, requireExit(t, 0, "system", "new"), "Wrote system.yaml and senkeiclient/client.go.")
	require.NoError(t, os.WriteFile("senkeiclient/client.go", []byte(client), 0o644))
	requireExit(t, 0, "system", "check", "system.yaml", "--runtime", "sim")

	// The violation ends the hunt long before its budget.
	out := s.run(cli.ExitInvalid, "hunt", "system.yaml", "--runtime", "sim", "--seed", "1", "--budget", "1h")
	require.Contains(t, out, "Signature: linearizability: stale read")
	require.Contains(t, out, "Shrunk to 1 fault")
	run := s.latest()

	applyDiff(t, codeBlocks(page, "diff")[0])
	s.run(0, "replay", run)
	s.run(0, "sim", "system.yaml", "--seeds", "1-3", "--time", "15s")
}
