package replaycmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"senkei/harness"
	"senkei/internal/base/cmdline"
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
// that run is then unknown.
func recordMissedBug(dir harness.Dir, bug string) error {
	t, err := dir.ReadTest()
	if err != nil {
		return err
	}

	t.Problems = append(t.Problems, fmt.Sprintf("the replay missed the bug, which is still built in; `%s` shows it",
		cmdline.Senkei("replay", bug)))
	return dir.WriteTest(t)
}
