//go:build linux && (amd64 || arm64) && !portable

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
	"senkei/harness"
	"senkei/internal/base/child"
	"senkei/internal/dev/testlevel"
	"senkei/internal/run/experiment/simrunner"
)

const goStore = "testdata/gostore/gostore.yaml"

// simulator runs commands that build and simulate a Go store. They share one folder of runs.
type simulator struct {
	*testing.T
	store string
}

func newSimulator(t *testing.T) simulator {
	testlevel.Slow(t, testlevel.Build)
	return simulator{t, t.TempDir()}
}

// run runs a command that must exit with the given code, and returns all its output.
func (s simulator) run(code int, args ...string) string {
	s.Helper()
	got, stdout, stderr := senkei(append(args, "--results", s.store)...)
	require.Equal(s, code, got, "%s%s", stdout, stderr)
	return stdout + stderr
}

func (s simulator) latest() string {
	dir, err := filepath.EvalSymlinks(filepath.Join(s.store, "latest"))
	require.NoError(s, err)
	return dir
}

func (s simulator) read(dir, name string) string {
	text, err := os.ReadFile(filepath.Join(dir, name))
	require.NoError(s, err)
	return string(text)
}

func TestASimulatedClusterRepeatsByteForByte(t *testing.T) {
	s := newSimulator(t)
	s.run(0, "run", "--runtime=sim", "--whole-program", "--nodes=3", "--seed=1", "--time=30s", "--rate=20",
		"--nemesis=kill,terminate,pause,partition,delay,reset,flap,bandwidth,clients,clock,power,crash,stall,member,transfer")
	first := s.latest()
	require.Contains(t, s.run(0, "replay", first), "The run repeated exactly")
	require.NotEqual(t, first, s.latest())
	for _, name := range []string{"history.jsonl", "schedule.yaml", "merged.log", "nodes/n1.log", "power-cuts.jsonl"} {
		require.NotEmpty(t, s.read(first, name), name)
		require.True(t, s.read(first, name) == s.read(s.latest(), name), name)
	}
	for _, name := range []string{"data", ".pending-data", "requests"} {
		require.NoDirExists(t, filepath.Join(first, name))
	}
	stacks := s.run(0, "replay", first, "--stacks-at=500ms")
	require.Contains(t, stacks, "=== n3")
	require.Contains(t, stacks, "senkei/node/server")
	require.Contains(t, s.run(254, "replay", first, "--stacks-at=1h"), "the run ended before 1h")
}

func TestTheReferenceNodeIsSimulatedFromADescription(t *testing.T) {
	out := newSimulator(t).run(0, "run", "--runtime=sim", "--system=testdata/senkei-node.yaml", "--seed=1", "--time=15s",
		"--nemesis=kill,partition")
	require.Contains(t, out, "the history is linearizable, and the replicas agree")
}

func TestGRPCAndNATSClientsAreSimulated(t *testing.T) {
	s := newSimulator(t)
	run := []string{"run", "--runtime=sim", "--system=testdata/wirestore/wirestore.yaml", "--seed=1", "--time=20s"}
	s.run(0, append(run, "--nemesis=pause,clients")...)
	require.Contains(t, s.run(0, "replay", s.latest()), "The run repeated exactly")

	s.run(1, append(run, "--nemesis=kill")...) // the store keeps nothing on its disk
	require.Contains(t, s.run(1, "replay", s.latest()), "The run repeated exactly")
}

func TestClientsAreCutOffFromAStoreWithoutAReadinessCheck(t *testing.T) {
	s := newSimulator(t)
	source, err := filepath.Abs(filepath.Dir(goStore))
	require.NoError(t, err)
	edit := strings.NewReplacer("ready: [{http: GET /}]\n", "", "package: .", "package: "+strconv.Quote(source))
	description := filepath.Join(t.TempDir(), "store.yaml")
	require.NoError(t, os.WriteFile(description, []byte(edit.Replace(s.read(".", goStore))), 0o600))

	s.run(0, "run", description, "--runtime=sim", "--seed=1", "--time=20s", "--nemesis=clients")
}

func TestASoundGoStorePassesAlikeOnAnyNumberOfJobs(t *testing.T) {
	s := newSimulator(t)
	digest := func(jobs string) string {
		out := s.run(0, "sim", "--system", goStore, "--seeds=1-8", "--time=20s", "--jobs", jobs)
		require.Contains(t, out, "8 runs of the profile mixed: none failed")
		return regexp.MustCompile(`digest \w+`).FindString(out)
	}
	require.Equal(t, digest("1"), digest("3"))
}

func TestASweepLowersARateThatOverloadsTheStore(t *testing.T) {
	s := newSimulator(t)
	sweep := []string{"sim", goStore, "--set=defect=slow", "--seeds=3", "--time=15s", "--profile=calm"}
	require.Contains(t, s.run(2, append(sweep, "--rate=100")...), "hardly served") // the rate that this seed draws
	require.Contains(t, s.run(0, sweep...), "repeated with 20 operations a second")
}

func TestAFailedSeedIsReplayedAndShrunk(t *testing.T) {
	s := newSimulator(t)
	out := s.run(1, "sim", "--system", goStore, "--set=defect=unsynced", "--time=30s", "--fail-fast", "--jobs=1")
	found := s.latest()
	require.Contains(t, out, "Reproduce: senkei replay ")
	require.Contains(t, s.read(found, "report.html"), "A replay of this run was the same")
	require.Contains(t, s.read(found, "report.html"), "recovered", "the report quotes the merged log")
	require.Regexp(t, `(?s)Power cut at .* n1 lost .*Requests and replies.*  < `, s.read(found, "bug-report.md"))
	require.Regexp(t, `(?s)FAULT.*LOSS.*recovered.* OP `, s.read(found, "timeline.log"))
	require.DirExists(t, filepath.Join(found, "data", "n1"))
	require.Contains(t, s.run(1, "replay", found), "The run repeated exactly")

	known := "--known=" + writeTempFile(t, "mended\n")
	require.Regexp(t, `Continue: +senkei shrink .* --known=`, s.run(1, "shrink", found, "--runs=1", known))

	out = s.run(1, "shrink", found)
	require.Contains(t, out, "Shrunk to 1 fault")
	require.Contains(t, out, "cut the power of n1")
	require.Regexp(t, `(?s)Shrunk to 1 fault.*Signature: durability: missing writes, across a power cut`, s.read(found, "bug-report.md"))
	require.Contains(t, s.run(1, "replay", s.latest()), "The run repeated exactly")
}

func TestAFailureCanBeKnownOrSkipped(t *testing.T) {
	s := newSimulator(t)
	flags := []string{goStore, "--set=defect=unsynced", "--time=10s", "--rate=50", "--profile=power-cut-all-twice"}
	sweep := append([]string{"sim", "--seeds=1-3", "--keep=1"}, flags...)
	entries := regexp.MustCompile(`(?m)^(Signature: |  +)(durability|linearizability): .*\n`).FindAllString(s.run(1, sweep...), -1)
	known := "--known=" + writeTempFile(t, strings.Join(entries, "")+"mended\n")
	require.Regexp(t, `(?s)across a power cut.*not seen this time: mended.*ONLY KNOWN FAILURES`, s.run(0, append(sweep, known)...))
	require.Contains(t, s.run(1, append(sweep, known, "--set=defect=forget", "--profile=kill-all-twice")...), "across a kill")
	junit := filepath.Join(t.TempDir(), "sim.xml")
	require.Contains(t, s.run(0, append(sweep, "--profile=crashes", "--skip=power", "--junit", junit)...), "not tested: power")
	_, summary, _ := senkei("view", "--markdown", junit)
	require.Regexp(t, `\*\*VALID: .*\*\*\n\nLeft out by --skip, and not tested: power`, summary)
	require.Contains(t, s.run(254, append(sweep, "--skip=powr")...), "Did you mean power?")
}

func TestAReportSaysIfTheReplayDiffers(t *testing.T) {
	s := newSimulator(t)
	s.run(1, "run", "--runtime=sim", "--system", goStore, "--seed=1", "--time=10s", "--nemesis=kill",
		"--set=defect=forget", "--set=erratic=true")
	result, err := harness.Dir(s.latest()).ReadResult()
	require.NoError(t, err)
	require.Contains(t, result.Notes, simrunner.ReplayDiffered)
}

func TestAHuntOnVirtualTimeStopsAtAViolation(t *testing.T) {
	s := newSimulator(t)
	// The violation ends the hunt long before its budget, which only ensures that there is time to shrink.
	out := s.run(1, "hunt", "--runtime=sim", "--system", goStore, "--set=defect=forget", "--seed=1", "--budget=1h", "--verbose")
	require.Contains(t, out, "Text for a bug report")
	require.Contains(t, out, "Shrunk to 1 fault")
}

// The deposed leader answers a read from its own state only while it has no uncommitted entry, so a single write hides the
// bug.
func TestHuntFindsABugThatWritersHide(t *testing.T) {
	// The hunt's first seeds show the bug. The budget is large so that it ends no run on a busy machine.
	out := newSimulator(t).run(cli.ExitInvalid, "hunt", quarryDescription, "--runtime=sim", "--set=bug=idle-leader-reads",
		"--seed=1", "--budget=10m", "--verbose")
	require.Contains(t, out, "stale read")
	require.Regexp(t, `the scene "(pause|isolate)-leader-reads"`, out)
}

func TestWhatCannotBeSimulatedIsNoViolation(t *testing.T) {
	s := newSimulator(t)
	run := []string{"run", "--runtime=sim", "--system", goStore, "--seed=1", "--time=10s"}
	for defect, code := range map[string]int{"early-child": 254, "child": 2} {
		out := s.run(code, append(run, "--set=defect="+defect)...)
		require.Contains(t, out, "child process", defect)
		require.Contains(t, out, "main.startChild", defect)
		require.NotContains(t, out, "interrupted", defect)
		code, stdout, _ := senkei("check", s.latest())
		require.NotContains(t, []int{0, 1}, code, stdout)
	}
}

func TestALoopThatLogsIsNamed(t *testing.T) {
	out := newSimulator(t).run(254, "run", goStore, "--runtime=sim", "--set=defect=chatter")
	require.Regexp(t, `(?s)more than\s128\sMiB.*main.misbehave`, out)
}

func TestASeedThatCannotBeSimulatedDoesNotEndASweep(t *testing.T) {
	s := newSimulator(t)
	sweep := []string{"sim", goStore, "--seeds=1-30", "--time=5s", "--rate=20"}
	out := s.run(2, append(sweep, "--set=defect=occasional-child")...)
	require.Contains(t, out, "30 runs")
	require.Contains(t, out, "main.startChild")
	require.Contains(t, s.read(s.latest(), "report.html"), "main.startChild")
	require.Contains(t, s.run(254, append(sweep, "--set=defect=early-child")...), "seed 1: ")
}

func TestAFailingNodeIsComparedWithRealProcesses(t *testing.T) {
	if err := child.CanIsolate(); err != nil {
		t.Skipf("real processes cannot be isolated here: %v", err)
	}
	s := newSimulator(t)
	sweep := []string{"sim", goStore, "--seeds=1-2", "--time=20s", "--rate=50", "--profile=kill-all-twice", "--set=recover=3s"}
	s.run(1, append(sweep, "--set=defect=no-restart")...)
	require.Contains(t, s.read(s.latest(), "report.html"), "fails on real processes too")

	out := s.run(2, append(sweep, "--set=defect=no-simulated-restart")...)
	require.Contains(t, out, "simulation may be at fault")
	s.run(2, "replay", s.latest())
	require.Contains(t, s.run(254, "shrink", s.latest()), "nothing to shrink")

	require.Contains(t, s.run(255, append(sweep, "--set=defect=no-simulated-start")...), "Real processes do start")
	require.Contains(t, s.read(s.latest(), "merged.log"), "cannot open the log")
	require.Contains(t, s.run(255, append(sweep, "--set=defect=simulated-hang")...), "Real processes do start")

	require.Contains(t, s.run(255, "sim", "testdata/gostore/fixed_port.yaml", "--seeds=1-2"), "port 6399 of this machine")
	require.Contains(t, s.run(255, "run", "testdata/gostore/fixed_port.yaml", "--runtime=sim"), "port 6399 of this machine")

	lateCut := writeTempFile(t, "- {at: 7s, for: 500ms, fault: power, targets: all}")
	out = s.run(1, "run", goStore, "--runtime=sim", "--seed=1", "--time=9s", "--rate=60", "--schedule", lateCut,
		"--set=defect=no-late-simulated-restart")
	require.Contains(t, out, "Real processes differ")

	// Nine in ten operations of this seed are writes.
	out = s.run(1, "sim", goStore, "--seeds=2", "--time=12s", "--rate=35", "--profile=kill-all-twice", "--set=recover=3s",
		"--set=defect=no-late-simulated-restart")
	require.Equal(t, 1, strings.Count(out, "Real processes differ"), out)
	require.NotContains(t, out, "The first build")
}

func TestASimulatedRunRecordsItsDate(t *testing.T) {
	s := newSimulator(t)
	s.run(0, "run", goStore, "--runtime=sim", "--seed=1", "--time=3s", "--nemesis=none", "--set=date=2032-02-29")
	require.Contains(t, s.read(s.latest(), "nodes/n1.log"), "2032/02/29 00:00:00")
	require.Contains(t, s.read(s.latest(), "simulation.json"), "2032-02-29T00:00:00Z")
}

func TestAPackageAlsoRunsAsLocalProcesses(t *testing.T) {
	newSimulator(t).run(0, "run", "--runtime=local", "--system", goStore, "--time=2s", "--nemesis=none", "--rate=100")
}

func TestOnlyGoProgramsAreSimulated(t *testing.T) {
	for want, args := range map[string][]string{
		"names no package":           {"sim", "--system", "redis-cluster"},
		"does not apply to a system": {"sim", "--system", goStore, "--blind"},
		"--rate needs a system":      {"sim", "--rate=5"},
		"omit --binary":              {"run", "--runtime=sim", "--system", goStore, "--binary=gostore=/bin/true"},
		"memory is not simulated":    {"run", "--runtime=sim", "--system", goStore, "--nemesis=memory"},
		"omit --fail-fast":           {"run", "--runtime=sim", "--system", goStore, "--fail-fast"},
		"--stacks-at needs the run":  {"replay", "1", "--stacks-at=1s"},
	} {
		code, _, stderr := senkei(args...)
		require.Equal(t, 254, code, stderr)
		require.Contains(t, stderr, want)
	}
}
