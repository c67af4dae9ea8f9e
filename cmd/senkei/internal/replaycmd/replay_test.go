package replaycmd

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/harness/record/signature"
	"senkei/internal/dev/golden"
	"senkei/internal/replay/proof"
	"senkei/internal/replay/recording"
	"senkei/internal/run/experiment"
	"senkei/internal/run/experiment/experimenttest"
	"senkei/internal/run/runsetup"
	"senkei/internal/sim/simulation"
)

func TestAKnownBugReplaysByItsName(t *testing.T) {
	run, err := recording.Open("read-without-round", runsetup.Options{})
	require.NoError(t, err)
	failure, err := readPlan(run)
	require.NoError(t, err)
	require.Equal(t, "read-without-round", failure.Bug)
}

func TestAProofSaysHowToGetPastOtherFailures(t *testing.T) {
	run := &recording.Recording{Dir: "store/failed", Scenario: &recording.Scenario{Failure: "durability"}}
	same := experimenttest.Fails(signature.Signature{Property: "durability"})
	other := experimenttest.Fails(signature.Signature{Property: "node"}, signature.Signature{Property: "service"})

	// prove plays 40 seeds, which take turns among the outcomes.
	prove := func(trial proof.FixCheck, outcomes ...experimenttest.Outcome) string {
		inTurn := func(spec experiment.Spec) experimenttest.Outcome { return outcomes[int(spec.Test.Seed)%len(outcomes)] }
		trial.Loop = &experiment.Loop{Runner: &experimenttest.Runner{Store: inTurn}}
		trial.Target.Line = run.Scenario.Failure
		trial.SaveBaseline = func(experiment.Spec, record.Replays) error { return nil }
		result, err := trial.Run(t.Context(), proof.Limits{Count: 40}, func(*proof.Result) {})
		require.NoError(t, err)

		var out strings.Builder
		(&replayFlags{}).proofText(&cobra.Command{Use: "senkei"}, run, result).Print(&out, false)
		return out.String()
	}

	out := prove(proof.FixCheck{IsFailingBuild: true}, other)
	require.Contains(t, out, "0 of 40 tries (0 passed, 40 failed in other ways)")
	require.Contains(t, out, "senkei replay store/seed-1 --seeds")

	out = prove(proof.FixCheck{IsFailingBuild: true}, same, other, other, other)
	require.Contains(t, out, "The run keeps its rate: 10 of 40.")
	require.Contains(t, out, "--known FILE")

	fixed := proof.FixCheck{Before: record.Replays{Tries: 10, Found: 10, Other: 10}}
	out = prove(fixed, experimenttest.Passes(), other)
	require.Contains(t, out, "Signature: node\nSignature: service\n")
	require.Contains(t, out, "--known known.txt --seeds")

	fixed.Target.Known = signature.Known{"node", "service"}
	require.Contains(t, prove(fixed, experimenttest.Passes(), other), "the fix is confirmed")
}

func TestReplayComparesWithTheRecordedRun(t *testing.T) {
	then := simulation.Failure{Hash: simulation.FormatHash(1), Class: "linearizability", Version: "v1", Go: "go1"}
	for i, now := range []simulation.Outcome{{Hash: 1, Class: then.Class}, {Hash: 2, Class: then.Class}, {Hash: 2}} {
		var out strings.Builder
		printReplayComparison(&out, then, now)
		golden.Says(t, fmt.Sprint("case ", i, ": ", out.String()))
	}
}

func TestTheValueOfSeedsIsToldFromTheOperands(t *testing.T) {
	for args, want := range map[string]string{
		"run":              "[run] auto",
		"7":                "[7] auto",
		"run 40":           "[run] 40",
		"1-5 run":          "[run] 1-5",
		"7 40":             "[7] 40",
		"run many":         "[run] many",
		"a.yaml b.yaml":    "[a.yaml b.yaml] auto",
		"a.yaml 40 b.yaml": "[a.yaml b.yaml] 40",
		"a.yaml testdata":  "[a.yaml testdata] auto",
	} {
		operands, seeds, err := replayOperands(strings.Fields(args), autoSeeds)
		require.NoError(t, err)
		require.Equal(t, want, fmt.Sprint(operands, " ", seeds))
	}
}

func TestOneScenarioWithoutAPassKeepsASuiteFromPassing(t *testing.T) {
	suite := slices.Repeat([]scenarioOutcome{{File: "fixed.yaml", Verdict: checker.Valid}}, 9)
	require.Equal(t, checker.Valid, suiteText(suite, nil).Status)

	for _, status := range []checker.Status{checker.Unknown, checker.Invalid} {
		suite = append(suite, scenarioOutcome{File: status.String() + ".yaml", Verdict: status})
		v := suiteText(suite, nil)
		require.Equal(t, status, v.Status)
		require.Contains(t, v.String(), status.String()+".yaml")
	}
}
