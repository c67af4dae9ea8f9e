package catalogue

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/internal/dev/golden"
	"senkei/internal/dev/picturetest"
	"senkei/internal/dev/testlevel"
	"senkei/internal/sim"
	"senkei/internal/sim/simulation"
	"senkei/node/bugs"
	"senkei/workloads"
)

// buildSenkei builds a senkei with one bug, or with all, and returns its path.
func buildSenkei(t *testing.T, bug string) string {
	testlevel.Slow(t, testlevel.Build)
	root, err := bugs.FindRoot(".")
	require.NoError(t, err)
	path := filepath.Join(t.TempDir(), "senkei")
	require.NoError(t, bugs.Build(t.Context(), root, bug, "./cmd/senkei", path))
	return path
}

// measure measures a bug with the given senkei, and returns the result.
func measure(t *testing.T, senkei, bug string, flags ...string) (r Result) {
	var errs bytes.Buffer
	command := exec.CommandContext(t.Context(), senkei, append([]string{"bugs", "find", "--worker", bug}, flags...)...)
	command.Stderr = &errs
	out, err := command.Output()
	require.NoError(t, err, "%s", errs.String())
	require.NoError(t, json.Unmarshal(out, &r))
	return r
}

func TestDirectedPlansTriggerTheirBugs(t *testing.T) {
	senkei := buildSenkei(t, bugs.Every)
	all, err := bugs.All()
	require.NoError(t, err)
	for _, bug := range all {
		require.NotEmpty(t, bug.Plan(), "%s has no plan; `senkei bugs find %s --plans node/bugs` looks for one",
			bug.Name, bug.Name)
		r := measure(t, senkei, bug.Name, "--directed")
		require.Equal(t, bug.FoundBy, r.Directed, "the plan of %s; `senkei bugs find %s --plans node/bugs` looks "+
			"for another one", r.Bug, r.Bug)

		rule, _ := sim.FindRule(r.Directed)
		require.True(t, r.Directed == r.Plan.Class || rule.Succeeds(r.Plan.Class),
			"`senkei replay %s` would say that the result differs from the recorded %q", bug.Name, r.Plan.Class)
	}
}

// TestReportsOfKnownBugsAreTrue takes bugs that clients can see, and compares the report of each failed seed with its
// history.
func TestReportsOfKnownBugsAreTrue(t *testing.T) {
	senkei := buildSenkei(t, bugs.Every)
	var pictures picturetest.Tally
	for _, c := range []struct{ bug, profile, workload string }{
		{"stale-leader-local-read", "lease", "register"},
		{"read-without-round", "lease", "set"},
		{"acknowledged-when-appended", "partition", "register"},
		{"acknowledged-when-appended", "kill", "list-append"},
		{"applied-before-committed", "partition", "register"},
		{"fsync-after-ack", "power", "register"},
		{"half-is-a-majority", "swarm", "register"},
		{"timeout-reported-as-failure", "swarm", "register"},
		{"lost-leadership-reported-as-failure", "swarm", "register"},
		{"repeated-command-applied-again", "swarm", "register"},
		{"one-session-for-all", "swarm", "register"},
		{"failed-compare-takes-then", "swarm", "register"},
	} {
		t.Run(c.bug+"/"+c.workload, func(t *testing.T) {
			results := t.ArtifactDir()
			out, err := exec.CommandContext(t.Context(), senkei, "sim", "--blind", "--bug", c.bug, "--profile", c.profile,
				"--workload", c.workload, "--seeds=1-20", "--keep=20", "--jobs=1", "--results", results).CombinedOutput()
			if exit, failed := errors.AsType[*exec.ExitError](err); !failed || exit.ExitCode() > 2 {
				require.NoError(t, err, "%s", out)
			}

			reports, err := filepath.Glob(filepath.Join(results, "*", "*", "report.html"))
			require.NoError(t, err)
			for _, report := range reports {
				pictures.Check(t, harness.Dir(filepath.Dir(report)))
			}
		})
	}
	t.Log(&pictures)
	require.NotZero(t, pictures.Total())
}

// TestDirectedPlansPassWithoutBugs runs the directed plans, which reach the rarest situations known, on the real node.
func TestDirectedPlansPassWithoutBugs(t *testing.T) {
	testlevel.Slow(t, testlevel.Campaign)
	all, err := bugs.All()
	require.NoError(t, err)
	for _, bug := range all {
		given, err := Directed(bug)
		require.NoError(t, err)
		w, err := workloads.Named(given.Plan.Workload)
		require.NoError(t, err)
		for range 5 { // each seed makes other random choices
			o := simulation.Run(given.Plan, w, simulation.Options{})
			require.True(t, o.Class == "" || o.Class == simulation.ClassUnknown, "the plan of %s, seed %d: %s: %s",
				bug.Name, given.Plan.Seed, o.Class, o.Text())
			given.Plan.Seed++
		}
	}
}

// TestSingleAndAllBugBuildsAgree compares a build with one bug against the build with all bugs,
// which dispatches at the start of each function that several bugs change.
func TestSingleAndAllBugBuildsAgree(t *testing.T) {
	const bug = "commit-beyond-verified"
	many := []string{"--seeds=1-40", "--enough=100"}
	alone, among := measure(t, buildSenkei(t, bug), bug, many...), measure(t, buildSenkei(t, bugs.Every), bug, many...)
	require.NotZero(t, alone.Digest)
	require.Equal(t, alone.Digest, among.Digest)
	require.Equal(t, alone.Found, among.Found)
	require.NotEqual(t, alone.Digest, measure(t, buildSenkei(t, ""), bug, many...).Digest, "the bug changes nothing")
}

func TestPageReportsEachBug(t *testing.T) {
	all, err := bugs.All()
	require.NoError(t, err)
	plan, err := Directed(all[0])
	require.NoError(t, err)
	page, err := Page([]Result{
		{
			Bug: all[0].Name, Directed: all[0].FoundBy, Plan: plan, Runs: 50,
			Found: map[string]int{"liveness": 1, "panic": 4},
		},
		{Bug: all[1].Name, Runs: 50},
		{Bug: all[2].Name, Runs: 50, Called: 9},
		{Bug: all[3].Name, Runs: 50, Called: 9, Changed: 3},
	}, "bugs")
	require.NoError(t, err)
	require.Equal(t, 3, page.Missed)
	for _, text := range []string{
		all[0].Name, "| 5 of 50 |", "not found in 50 runs, which do not reach it", "not found in 50 runs: " +
			"reached in 9, of which the first 9 went as without it",
		"not found in 50 runs: where they reach it, 3 of 9 go another way than without it", "no directed plan",
	} {
		require.Contains(t, page.Text, text)
	}
	golden.Says(t, page.Summary)
}

// A search takes minutes, so a change of wording is made in the page by hand. This test keeps the two alike.
func TestTheStoredPageHasTheCurrentTexts(t *testing.T) {
	text, err := os.ReadFile("../../../node/bugs/catalogue.md")
	require.NoError(t, err)
	want := []string{intro}
	for _, s := range stories {
		want = append(want, "## "+s.title+"\n\n"+s.text+"\n")
	}
	all, err := bugs.All()
	require.NoError(t, err)
	for _, bug := range all {
		want = append(want,
			fmt.Sprintf("| `%s` | %s | %s | %s |", bug.Name, escapeCell(bug.Wrong), escapeCell(bug.SeenIn), bug.FoundBy))
	}
	for _, part := range want {
		require.True(t, strings.Contains(string(text), part), "node/bugs/catalogue.md lacks this text:\n%s", part)
	}
}
