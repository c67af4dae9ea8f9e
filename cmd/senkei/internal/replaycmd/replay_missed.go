package replaycmd

import (
	"fmt"
	"reflect"

	"github.com/spf13/cobra"

	"senkei/harness"
	"senkei/internal/base/cmdline"
	"senkei/internal/replay/recording"
	"senkei/internal/sim/simulation"
)

// This file handles a replay that ran differently from a recorded failure, and passed. A fix looks like that, but so
// does any change to the store or to Senkei that shifts the timing.

// provesNothing returns the warning on such a replay. run is empty for a plan without a run's directory.
func provesNothing(cmd *cobra.Command, run string) string {
	const warning = "The replay passed, but it diverged from the recording, so it proves no fix. "
	if run == "" {
		return warning + "To test a fix, replay the plan without the fix, and give that run to `senkei replay --seeds`."
	}
	return warning + fmt.Sprintf("To test a fix, run `%s`.", seedsCommand(cmd, run))
}

// recordMissedBug notes in the replay's directory that its store still has the recorded built-in bug. Every check of
// that run is then unknown. plan is the plan that was replayed, or nil if the run had none.
func recordMissedBug(dir harness.Dir, bug string, plan *simulation.Plan) error {
	return addProblem(dir, "the replay missed the bug, which is still built in; "+adviseOnMissedBug(bug, plan))
}

// recordOtherRules notes in the replay's directory that the failure of the given run or plan was recorded under other
// rules. Every check of the replay is then unknown.
func recordOtherRules(dir harness.Dir, recorded string) error {
	return addProblem(dir, fmt.Sprintf("the failure was recorded under other rules, so this pass confirms no fix; "+
		"run `%s` on the build without the fix, or find the failure there again, and test the fix with that new run",
		cmdline.Senkei("replay", recorded)))
}

// addProblem keeps the run in dir from being valid.
func addProblem(dir harness.Dir, problem string) error {
	t, err := dir.ReadTest()
	if err != nil {
		return err
	}

	t.Problems = append(t.Problems, problem)
	return dir.WriteTest(t)
}

// adviseOnMissedBug names a command that shows a bug. That is the replay of the bug's own plan, unless this very plan
// has just missed it.
func adviseOnMissedBug(bug string, missed *simulation.Plan) string {
	own, err := readPlan(&recording.Recording{Plan: bug})
	if err != nil || reflect.DeepEqual(&own.Plan, missed) {
		return fmt.Sprintf("`%s` looks for it with random seeds", cmdline.Senkei("sim").Flag("bug", bug))
	}
	return fmt.Sprintf("`%s` shows it", cmdline.Senkei("replay", bug))
}
