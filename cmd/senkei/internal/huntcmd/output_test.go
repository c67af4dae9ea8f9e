package huntcmd

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/report/junit"
	"senkei/internal/hunt"
	"senkei/internal/run/tally"
)

func TestSummaryOfAHuntNamesAllThatItLeftOut(t *testing.T) {
	for outcome, heading := range map[tally.Outcome]string{tally.Passed: "passed", tally.Violated: "failed"} {
		var runs tally.Tally
		runs.AddRun(tally.Run{Outcome: outcome})
		runs.AddWarning(tally.Warning{Text: "a power cut was not tested."})
		o := hunt.Outcome{Report: runs.Summarize(runs.Groups()), Tally: &runs, Attacks: []*hunt.Attack{
			{Name: "split", Workload: "register", Nodes: 3, Status: hunt.Played},
			{Name: "freeze", Workload: "register", Nodes: 1, Status: hunt.NotReached},
			{Name: "unplug", Status: hunt.Impossible, Reason: "it needs root"},
		}}
		o.Skipped = []string{"clock"}
		if outcome == tally.Violated {
			o.Result = &harness.Result{Checks: checker.Verdict{Status: checker.Invalid}}
		}

		cases := huntCases("store", o, huntText(o, false, time.Minute))
		summary := junit.Suite{Name: "senkei hunt", Cases: cases}.Markdown()
		for _, want := range []string{
			"### senkei hunt " + heading, "\nWarning: a power cut was not tested.\n\n```",
			"Played:\n  register on 3 nodes: split", "Not reached:\n  register on 1 node: freeze",
			"unplug (it needs root)", "not tested: clock",
		} {
			require.Contains(t, summary, want)
		}
		require.NotContains(t, summary, "--verbose")
	}
}

func TestAHuntWithAViolationStillSaysWhyItStopped(t *testing.T) {
	var runs tally.Tally
	runs.AddRun(tally.Run{Outcome: tally.Violated})
	o := hunt.Outcome{Report: runs.Summarize(runs.Groups()), Tally: &runs}
	require.NotContains(t, huntText(o, true, time.Minute).String(), "Stopped early")

	o.StopReason = "no operation has succeeded"
	var out strings.Builder
	huntText(o, true, time.Minute).Print(&out, false)
	require.Contains(t, out.String(), "Stopped early: no operation has succeeded.")
}

func TestAnImpossibleLoadIsRefused(t *testing.T) {
	for _, flag := range []string{"--rate=-1", "--rate=NaN", "--rate=Inf", "--jobs=0", "--clients=0"} {
		cmd := Hunt()
		require.NoError(t, cmd.ParseFlags([]string{flag}))
		name, _, _ := strings.Cut(flag, "=")
		require.ErrorContains(t, cmd.RunE(cmd, nil), name)
	}
}
