package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/golden"
	"senkei/harness"
	"senkei/internal/dev/testlevel"
)

func TestResultPrintsEachProperty(t *testing.T) {
	linearizable := checker.Verdict{
		Property: "linearizable", Status: checker.Valid, Summary: "the history is linearizable",
	}
	stale := checker.Verdict{
		Property: "linearizable", Status: checker.Invalid, Summary: "the history is not linearizable",
		Reason:   "It was stale.",
		Evidence: &checker.Core{Sentences: []string{"It was stale.", "It was old."}},
	}
	for _, c := range []struct {
		parts []checker.Verdict
		says  []string
	}{
		{
			[]checker.Verdict{linearizable, linearizable, {Property: "run", Status: checker.Valid}},
			[]string{"VALID: the history is linearizable"},
		},
		{
			[]checker.Verdict{
				linearizable,
				{
					Property: "eventual", Status: checker.Valid, Summary: "all replicas agree",
					Evidence: &checker.Order{},
				},
			},
			[]string{"VALID: the history is linearizable, and all replicas agree"},
		},
		{
			[]checker.Verdict{linearizable, stale},
			[]string{"INVALID: the history is not linearizable", "  It was stale.", "  It was old."},
		},
		{
			[]checker.Verdict{
				linearizable,
				{Property: "eventual", Status: checker.Invalid, Summary: "a replica is behind", Reason: "It is n2."},
			},
			[]string{"INVALID: a replica is behind", "  It is n2."},
		},
		{
			[]checker.Verdict{
				{Property: "coverage", Summary: checker.NothingProved, Reason: "no read succeeded"}, linearizable,
			},
			[]string{"UNKNOWN: " + checker.NothingProved, "  no read succeeded"},
		},
	} {
		v := checker.Merge("run", c.parts...)
		var out bytes.Buffer
		checkResult{Result: harness.Result{Verdict: v.Status.String(), Reason: v.Reason, Checks: v}}.text().print(&out, false)
		lines := strings.Split(strings.TrimSpace(out.String()), "\n")
		require.Equal(t, c.says, lines[:len(lines)-1], "without the counts at the end")
	}
}

func TestRunReportsMetExpectations(t *testing.T) {
	store := t.TempDir()
	schedule := filepath.Join(store, "schedule.yaml")
	require.NoError(t,
		os.WriteFile(schedule, []byte("- {at: 1s, for: 1s, fault: kill, targets: leader, expect: {leader: new}}\n"),
			0o644))
	code, stdout, stderr := senkei("run", "--runtime", "sim", "--nodes", "3", "--clients", "3", "--time", "5s",
		"--seed", "7", "--schedule", schedule, "--store", store)
	require.Zero(t, code, stdout+stderr)
	result, err := harness.Dir(filepath.Join(store, "latest")).ReadResult()
	require.NoError(t, err)
	require.NotContains(t, stdout, "Warning")
	require.Len(t, result.Expectations, 1)
	require.Equal(t, checker.Valid, result.Expectations[0].Status)
}

func TestCourseExercisesMeetTheirExpectations(t *testing.T) {
	testlevel.Slow(t, testlevel.Campaign)
	exercises, err := filepath.Glob("../../docs/exercises/*.yaml")
	require.NoError(t, err)
	require.Len(t, exercises, 3)
	run := func(schedule string) (code int, says string) {
		code, stdout, stderr := senkei("run", "--runtime", "sim", "--time", "14s", "--seed", "1", "--schedule",
			schedule, "--store", t.TempDir())
		return code, stdout + stderr
	}
	for _, exercise := range exercises {
		code, says := run(exercise)
		require.Zero(t, code, says)
		text, err := os.ReadFile(exercise)
		require.NoError(t, err)
		wrong := filepath.Join(t.TempDir(), "wrong.yaml")
		text = regexp.MustCompile(`expect: {.*}}`).ReplaceAll(text,
			[]byte("expect: {available: false, commits: some}}"))
		require.NoError(t, os.WriteFile(wrong, text, 0o644))
		code, says = run(wrong)
		require.Equal(t, exitInvalid, code, says)
	}
}

func TestOnlyFirstSkippedStepsArePrinted(t *testing.T) {
	var out strings.Builder
	missed := slices.Repeat([]string{"step 1 at 1s, kill leader: nobody leads"}, 5)
	for step := range 10_000 {
		missed = append(missed, fmt.Sprintf("step %d at 1s, kill leader: nobody leads", step+2))
	}
	checkResult{Result: harness.Result{Verdict: "unknown", Missed: missed}}.text().print(&out, false)
	golden.Equal(t, "missed", out.String())
}
