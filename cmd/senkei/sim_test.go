package main

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/harness/record"
	"senkei/internal/dev/testlevel"
	"senkei/internal/dev/testprocess"
	"senkei/internal/sim/simulation"
)

// TestMain lets the test binary act as senkei, because campaigns and matrices start their own
// executable as a worker.
func TestMain(m *testing.M) {
	hasCommand := len(os.Args) > 1 && !strings.HasPrefix(os.Args[1], "-")
	if hasCommand || filepath.Base(os.Args[0]) == "senkei" {
		os.Exit(execute(context.Background(), os.Args[1:], os.Stdout, os.Stderr))
	}
	os.Exit(testprocess.Run(m))
}

func TestSweepOutputIsIndependentOfJobs(t *testing.T) {
	t.Chdir(t.TempDir())
	code, one, stderr := senkei("sim", "--seeds", "1-30", "--jobs", "1")
	require.Zero(t, code, stderr)
	code, two, _ := senkei("sim", "--seeds", "1-30", "--jobs", "2")
	require.Zero(t, code)
	require.Equal(t, one, two)
	require.NoDirExists(t, "store")
}

func TestCorpusIsIndependentOfJobs(t *testing.T) {
	testlevel.Slow(t, testlevel.Cluster)
	t.Chdir(t.TempDir())
	learn := func(jobs, corpus, seeds string) string {
		code, stdout, stderr := senkei("sim", "--seeds", seeds, "--jobs", jobs, "--corpus", corpus)
		require.Zero(t, code, stdout+stderr)
		return stdout
	}
	learn("1", "one", "1-12")
	learn("2", "two", "1-12")
	require.Equal(t, learn("1", "one", "21-32"), learn("2", "two", "21-32"))
	one, err := simulation.ReadCorpus("one")
	require.NoError(t, err)
	require.NotEmpty(t, one)
	two, err := simulation.ReadCorpus("two")
	require.NoError(t, err)
	require.Equal(t, one, two)

	require.NoError(t, os.WriteFile("one/half.json", []byte("{"), 0o644))
	newTranscript(t).senkei(cli.ExitUsage, "sim", "--corpus", "one")
}

func TestReplayWritesARunWithADiagram(t *testing.T) {
	store := t.TempDir()
	code, stdout, stderr := senkei("replay", "7", "--profile", "standard", "--results", store)
	require.Zero(t, code, stdout+stderr)
	for _, file := range []string{
		"test.json", "history.jsonl", "schedule.yaml", "trace.json", "result.json", "report.html",
	} {
		require.FileExists(t, filepath.Join(store, "latest", file))
	}
	report, err := os.ReadFile(filepath.Join(store, "latest", "report.html"))
	require.NoError(t, err)
	require.Contains(t, string(report), "<h2 id=\"trace\">Messages")
	code, stdout, _ = senkei("check", filepath.Join(store, "latest"))
	require.Zero(t, code, stdout)
}

func TestRunOnSimulatedNodesIsDeterministic(t *testing.T) {
	store := t.TempDir()
	run := func() string {
		code, stdout, stderr := senkei("run", "--runtime", record.MachineSim, "--time", "20s", "--seed", "7", "--results", store,
			"--nemesis", "kill,power,partition,member")
		require.Zero(t, code, stdout+stderr)
		h, err := os.ReadFile(filepath.Join(store, "latest", "history.jsonl"))
		require.NoError(t, err)
		return string(h)
	}
	require.Equal(t, run(), run(), "virtual time leaves nothing to chance")
}

// chdirToSourceRoot changes to the root of the source tree, so that a node with a bug can be built.
func chdirToSourceRoot(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	t.Chdir("../..")
}

func readFailure(t *testing.T, path string) simulation.Failure {
	f, err := os.Open(path)
	require.NoError(t, err)
	defer f.Close()
	failure, err := simulation.ReadFailure(f)
	require.NoError(t, err)
	return failure
}

func TestAKnownBugIsFoundReplayedAndShrunk(t *testing.T) {
	chdirToSourceRoot(t)
	store := t.TempDir()
	junit := filepath.Join(t.TempDir(), "junit.xml")
	code, stdout, stderr := senkei("sim", "--seeds", "1-20", "--profile", "partition", "--bug", "stale-leader-local-read",
		"--blind", "--results", store, "--junit", junit)
	require.Equal(t, 1, code, stdout+stderr)
	requireFailedSeeds(t, junit)
	found, err := filepath.Glob(filepath.Join(store, "sim", "*", "failure.json"))
	require.NoError(t, err)
	require.NotEmpty(t, found)

	code, stdout, stderr = senkei("replay", found[0], "--results", store, "--bug", "stale-leader-local-read", "--blind")
	require.Equal(t, 1, code, stdout+stderr)
	kept, err := filepath.Glob(filepath.Join(store, "sim-register", "*", "failure.json"))
	require.NoError(t, err)
	require.Len(t, kept, 1, "the text for a bug report has the plan from there")
	require.Equal(t, readFailure(t, found[0]).Hash, readFailure(t, kept[0]).Hash, "the same happens again")
	code, stdout, stderr = senkei("replay", filepath.Dir(kept[0]), "--results", t.TempDir())
	require.Equal(t, 1, code, stdout+stderr)

	code, stdout, stderr = senkei("shrink", found[0], "--results", store)
	require.Equal(t, 1, code, stdout+stderr)
}

func TestMissingSyncNeedsAPowerCut(t *testing.T) {
	chdirToSourceRoot(t)
	for profile, want := range map[string]int{"power": 1, "kill": 0} {
		code, stdout, stderr := senkei("sim", "--seeds", "1-40", "--profile", profile, "--bug", "fsync-after-ack",
			"--blind", "--results", t.TempDir())
		require.Equal(t, want, code, profile+stdout+stderr)
	}
}

func TestTheInvariantsSeeAMissingSyncAtOnce(t *testing.T) {
	chdirToSourceRoot(t)
	store := t.TempDir()
	code, stdout, stderr := senkei("sim", "--seeds", "1-2", "--profile", "calm", "--bug", "fsync-after-ack", "--results",
		store)
	require.Equal(t, 1, code, stdout+stderr)
	require.Contains(t, stdout, "I8")
	_, stdout, stderr = senkei("view", filepath.Join(store, "latest"))
	require.Contains(t, stdout, "durable before sent", stderr)
}

func TestStopAtFirstEndsTheSweep(t *testing.T) {
	chdirToSourceRoot(t)
	store := t.TempDir()
	code, stdout, stderr := senkei("sim", "--seeds", "1-1000000", "--profile", "calm", "--bug", "fsync-after-ack",
		"--fail-fast", "--jobs", "1", "--results", store)
	require.Equal(t, 1, code, stdout+stderr)
	require.Contains(t, stdout, "I8")
	kept, err := filepath.Glob(filepath.Join(store, "sim", "calm-*"))
	require.NoError(t, err)
	require.Len(t, kept, 1)
}

func TestRulesFlagLeavesOutDesignFindings(t *testing.T) {
	chdirToSourceRoot(t)
	const plan = "node/bugs/overloaded-write-parked.json"
	code, stdout, stderr := senkei("replay", plan, "--results", t.TempDir())
	require.Equal(t, cli.ExitInvalid, code, stdout+stderr)
	require.Regexp(t, `DESIGN FINDING: n\d leads, but did not add a write`, stdout)
	require.NotContains(t, stdout, "harm")
	require.NotContains(t, stdout, "INVALID")
	_, stdout, stderr = senkei("replay", plan, "--results", t.TempDir(), "--rules", "safety,liveness")
	require.Contains(t, stdout, "Now: no finding", stderr)
}

func TestRulesAreChosenByFlagAndByCampaign(t *testing.T) {
	t.Chdir(t.TempDir())
	code, stdout, stderr := senkei("sim", "--seeds", "1", "--rules", "liveness", "--rules", "safety")
	require.Zero(t, code, stderr)
	require.Contains(t, stdout, "Rules checked: safety,liveness")
	for _, flags := range [][]string{{"--rules", "taste"}, {"--rules", "safety", "--blind"}} {
		code, _, _ := senkei(append([]string{"sim", "--seeds", "1"}, flags...)...)
		require.Equal(t, cli.ExitUsage, code, flags)
	}
	for rules, want := range map[string]int{
		`"safety,liveness"`: 0, "taste": cli.ExitUsage, "safety, blind: true": cli.ExitUsage,
	} {
		text := "name: c\nsimulations: [{profile: calm, seeds: 1-2, rules: " + rules + "}]\n"
		require.NoError(t, os.WriteFile("c.yaml", []byte(text), 0o644))
		code, stdout, stderr := senkei("campaign", "run", "c.yaml", "--results", t.TempDir()+"/out")
		require.Equal(t, want, code, stdout+stderr)
	}
}
