package verdicttext

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/report"
	"senkei/internal/dev/golden"
	"senkei/internal/run/runcommand"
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
				{Property: "coverage", Summary: checker.SummaryUnknown, Reason: "no read succeeded"}, linearizable,
			},
			[]string{"UNKNOWN: " + checker.SummaryUnknown, "  no read succeeded"},
		},
	} {
		v := checker.Merge("run", c.parts...)
		var out bytes.Buffer
		OfResult(runcommand.Checked{Result: harness.Result{Verdict: v.Status.String(), Reason: v.Reason, Checks: v}}).Print(&out, false)
		lines := strings.Split(strings.TrimSpace(out.String()), "\n")
		require.Equal(t, c.says, lines[:len(lines)-1], "without the counts at the end")
	}
}

func TestOnlyFirstSkippedStepsArePrinted(t *testing.T) {
	var out strings.Builder
	missed := slices.Repeat([]string{"step 1 at 1s, kill leader: nobody leads"}, 5)
	for step := range 10_000 {
		missed = append(missed, fmt.Sprintf("step %d at 1s, kill leader: nobody leads", step+2))
	}
	OfResult(runcommand.Checked{Result: harness.Result{Verdict: "unknown", Missed: missed}}).Print(&out, false)
	golden.Equal(t, "missed", out.String())
}

func TestDesignFindingIsNotCalledInvalid(t *testing.T) {
	design := checker.Verdict{Property: report.DesignProperty, Status: checker.Invalid}
	harm := checker.Verdict{Property: "linearizable register", Status: checker.Invalid}
	fine := checker.Verdict{Property: "linearizable register", Status: checker.Valid}
	headline := func(parts ...checker.Verdict) string {
		v := checker.Merge("run", parts...)
		return headline(runcommand.Checked{Result: harness.Result{Verdict: v.Status.String(), Checks: v}})
	}
	require.Equal(t, "DESIGN FINDING", headline(fine, design))
	require.Equal(t, "INVALID", headline(design, harm))
	require.Equal(t, "VALID", headline(fine))
}

func TestTheRemedyPointsToSkippedSteps(t *testing.T) {
	r := harness.Result{
		Checks: checker.Verdict{Kind: checker.InsufficientCoverage}, Missed: []string{"step 2"}, Report: "report.html",
	}
	require.Contains(t, operationsText(runcommand.Checked{Result: r}).String(), "why the run skipped")
}
