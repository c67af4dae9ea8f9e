package replaycmd

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"

	"senkei/checker"
	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/verdicttext"
	"senkei/internal/base/textfmt"
	"senkei/internal/replay"
	"senkei/internal/replay/proof"
)

// This file prints the replays of a run on real nodes.

// replayLive repeats a run --tries times. Unlike --seeds, it exits with 0 even if the passes confirm no fix.
func (f *replayFlags) replayLive(cmd *cobra.Command, s *replay.Session) error {
	trial, err := s.CheckFix(cmd.Context(), replay.FixCheckOptions{Operations: replay.RecordedOperations})
	if err != nil {
		return err
	}
	result, err := f.runFixCheck(cmd, s.Recording, trial, proof.Limits{Count: f.tries})
	if err != nil {
		return err
	}

	v := triesText(result)
	if fix := result.Verdict(); !trial.Target.IsZero() && v.Status == checker.Valid && fix.Status != checker.Valid {
		v.Warn("This proves no fix. %s", fix.Reason)
		v.AddCode(verdicttext.RankLink, "Test a fix", seedsCommand(cmd, s.Recording.Name()).String())
	}
	return cmp.Or(f.printTrial(cmd, s.Recording, v, result), cli.ExitWith(v.Status.ExitCode()))
}

// triesText returns the verdict on the tries of a replay.
func triesText(r *proof.Result) *verdicttext.Text {
	v := verdicttext.OfTally(r.Tally(), r.String())
	addTrialNotes(v, r)
	if try := r.Example(); try != nil && v.Status != checker.Valid {
		v.AddExamples(verdicttext.ExampleRun{Dir: string(try.Dir)})
	}
	return v
}

// tryReasonRunes keeps a reason, which may quote logs, within a line of progress.
const tryReasonRunes = 160

func describeTry(t proof.Try, hadViolation bool) string {
	reason := textfmt.Abridge(strings.Join(strings.Fields(t.Reason), " "), tryReasonRunes)
	switch {
	case t.CameBack:
		return "the violation came back"
	case t.Status == checker.Valid:
		return "no violation"
	case t.Status == checker.Unknown:
		return "undecided: " + reason
	case hadViolation:
		return "another violation: " + reason
	}
	return "a violation: " + reason
}
