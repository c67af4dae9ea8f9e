//go:build linux && (amd64 || arm64) && !portable

package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/record/diagnosis"
)

const raceStore = "testdata/racestore/racestore.yaml"

// findRace returns a run in which racestore's compaction has undone a write.
func (s simulator) findRace() string {
	for seed := 1; seed <= 50; seed++ {
		code, stdout, stderr := senkei("run", raceStore, "--runtime=sim", "--nemesis=none", "--time=3s", "--rate=100",
			"--seed", strconv.Itoa(seed), "--results", s.store)
		if code != 0 {
			require.Equal(s, 1, code, "%s%s", stdout, stderr)
			break
		}
	}
	return s.latest()
}

// failAfter returns a failed run of gostore under one fault.
func (s simulator) failAfter(fault string, settings ...string) string {
	schedule := filepath.Join(s.TempDir(), "schedule.yaml")
	require.NoError(s, os.WriteFile(schedule, []byte("- {at: 2s, for: 100ms, targets: all, fault: "+fault+"}"), 0o644))
	run := []string{"run", goStore, "--runtime=sim", "--schedule", schedule, "--time=3s", "--rate=50", "--ops-per-key=5", "--seed=1"}
	s.run(1, append(run, settings...)...)
	return s.latest()
}

func (s simulator) diagnosis(run string) (d diagnosis.Diagnosis) {
	require.NoError(s, json.Unmarshal([]byte(s.read(run, "why.json")), &d))
	return d
}

func TestLoggingKeepsTheDigest(t *testing.T) {
	s := newSimulator(t)
	found := s.findRace()
	require.NotContains(t, s.read(found, "nodes/n1.log"), "compact")
	for _, logger := range []string{"log", "slog", "zap", "zerolog", "logrus", "hclog"} {
		require.Contains(t, s.run(1, "replay", found, "--set=level=debug", "--set=logger="+logger), "The run repeated exactly", logger)
		require.Contains(t, s.read(s.latest(), "nodes/n1.log"), "compact", logger)
	}
}

func TestWhyNamesTheDecisiveGoroutineAndTheCodeDuringTheRead(t *testing.T) {
	s := newSimulator(t)
	found := s.findRace()
	out := s.run(0, "why", found, "--budget=1h", "--verbose")
	d := s.diagnosis(found)
	require.Equal(t, diagnosis.Goroutine, d.Found, out)
	require.Contains(t, d.Summary[0], "main.compact")
	require.Equal(t, "main.compact", d.Places[0].Site().Function, out)
	require.InDelta(t, time.Second, d.At, float64(200*time.Millisecond))
	require.Contains(t, out, "time.Sleep(time.Second)")
	require.Regexp(t, `Code that ran during .* read .*\n(.+\n)+ +main.get main.go`, out)
	require.Contains(t, s.read(found, "report.html"), "Share of continuations that fail")
	require.Contains(t, s.read(found, "report.html"), "Places in the code")
	require.Contains(t, s.read(found, "bug-report.md"), "1. main.compact")

	require.Contains(t, s.run(2, "why", found, "--budget=1ns"), "the replay ran out of time")
	require.Equal(t, d, s.diagnosis(found), "the better result stays")
}

func TestWhyNamesTheWriteThatWasNotSynced(t *testing.T) {
	s := newSimulator(t)
	out := s.run(0, "why", s.failAfter("power", "--set=defect=unsynced"), "--budget=1h", "--verbose")
	require.Regexp(t, `1. main.\(\*store\).put main.go:\d+ .*fmt.Fprintf`, out)
	require.Contains(t, out, "if `log` is synced before the power fails")
	_, loss, _ := strings.Cut(out, "Not synced when the power failed")
	require.Regexp(t, `main.\(\*store\).put main.go:\d+ .*fmt.Fprintf.* <- writes log`, loss)
}

func TestWhyShowsTheCallThatACrashPointHeld(t *testing.T) {
	s := newSimulator(t)
	out := s.run(0, "why", s.failAfter("crash, call: write, count: 3", "--set=defect=forget"), "--budget=1h", "--verbose")
	require.Regexp(t, `never took effect.\n.*\n +main.\(\*store\).put .*fmt.Fprintf`, out)
}

func TestWhyBlamesNoSyncIfItFindsOnlyTheFault(t *testing.T) {
	s := newSimulator(t)
	out := s.run(0, "why", s.failAfter("power", "--set=defect=forget"), "--budget=1h", "--verbose")
	require.Contains(t, out, "found only the fault")
	require.NotContains(t, out, "is synced before")
	require.Regexp(t, `\d. main.open main.go:\d+ .*os.ReadFile`, out)
}

func TestWhyOpensWithTheHolderOfALockOnOneScreen(t *testing.T) {
	s := newSimulator(t)
	s.run(1, "run", goStore, "--runtime=sim", "--nemesis=none", "--time=3s", "--rate=50", "--seed=1",
		"--set=defect=stuck", "--set=recover=3s")

	out := s.run(0, "why", s.latest(), "--budget=1h")
	require.Regexp(t, `1. main.\(\*store\).put main.go:\d+  \| select \{\}\n.*\n.*has held a lock`, out)
	require.NotContains(t, out, "Waits still open")
	require.LessOrEqual(t, strings.Count(out, "\n"), 28, out)
}

func TestWhyReplaysAHangToItsEnd(t *testing.T) {
	s := newSimulator(t)
	s.run(1, "run", goStore, "--runtime=sim", "--nemesis=none", "--time=3s", "--rate=50", "--seed=1",
		"--set=defect=stuck", "--set=recover=30s")

	out := s.run(0, "why", s.latest(), "--budget=1h")
	require.NotContains(t, out, "The replay was stopped")
	require.Regexp(t, `At \d\d\.\d+ s, .* has held a lock`, out)
}

func TestWhyDoesNotBranchARunThatDoesNotRepeat(t *testing.T) {
	s := newSimulator(t)
	require.Contains(t, s.run(2, "why", s.failAfter("kill", "--set=defect=forget", "--set=erratic=true")), "cannot be branched")
}

func TestWhyPrintsTheFactsOfALiveRun(t *testing.T) {
	s := newSimulator(t)
	out := s.run(0, "why", s.failAfter("kill", "--set=defect=forget", "--runtime=local"))
	require.Contains(t, out, "Requests and replies")
	require.Contains(t, out, "senkei hunt "+goStore+" --runtime sim --set defect=forget")
}

func TestWhyRefusesARunThatPassed(t *testing.T) {
	s := simulator{t, t.TempDir()}
	s.run(0, "run", "--runtime=sim", "--time=3s", "--seed=1", "--nemesis=none")
	require.Contains(t, s.run(254, "why", s.latest()), "shows no failure to explain")
}
