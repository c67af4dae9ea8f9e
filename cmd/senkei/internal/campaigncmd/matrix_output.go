package campaigncmd

import (
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/cmd/senkei/internal/verdicttext"
	"senkei/internal/base/textfmt"
	"senkei/internal/campaign/matrix"
	"senkei/internal/run/tally"
)

// This file prints the progress and the outcome of "senkei matrix".

// newCellPrinter returns the function that prints each finished run, with the time left.
func newCellPrinter(out io.Writer, verbose bool) func(number, of int, o matrix.Outcome, reused bool) {
	pace := terminal.Pace{Began: time.Now()}
	finished := 0
	return func(number, of int, o matrix.Outcome, reused bool) {
		finished++
		text := fmt.Sprintf("[%d/%d] %s: %s", number, of, o.Cell, o.Status)
		if o.Operations > 0 {
			text += fmt.Sprintf(", %d of %d operations ok", o.OK, o.Operations)
		}
		if reused {
			text += ", run before"
		} else if o.Status != matrix.NotOffered {
			text += pace.Advance(of - finished)
		}
		terminal.PrintLine(out, "%s", text)
		wasJudged := o.Status == matrix.Violation || o.Status == matrix.Unknown
		if o.Reason != "" && (verbose || !wasJudged) {
			terminal.PrintLine(out, "  %s", textfmt.Abridge(o.Reason, verdicttext.NoteRunes))
		}
		if o.Run != "" && o.Status != matrix.Valid {
			terminal.PrintLine(out, "  %s", o.Run)
		}
	}
}

// reportMatrix prints the verdict on all runs, whose tally is t, and returns its exit code as an error.
func reportMatrix(cmd *cobra.Command, name string, all []matrix.Outcome, t *tally.Tally) error {
	MatrixText(name, all, t).Print(cli.TextOutput(cmd), cli.IsVerbose(cmd))
	return cli.FinishTally(cmd, t, t.Groups(), nil)
}

// MatrixText returns the verdict on a matrix. t is its tally.
func MatrixText(name string, all []matrix.Outcome, t *tally.Tally) *verdicttext.Text {
	failed := matrix.FailedRuns(all)
	v := verdicttext.OfTally(t, fmt.Sprintf("%s of the matrix %q: %s", textfmt.Count(t.Total().Runs, "run"), name, t.Total()))
	violated := t.Total().Violated > 0
	if len(failed) > 0 && !violated {
		v.AddExamples(verdicttext.ExampleRun{Title: failed[0].Cell.String() + ":", Cause: failed[0].Reason})
		v.ListGroups(t, t.Groups())
	} else {
		v.AddGroups(t, t.Groups())
	}
	if violated && len(failed) > 0 {
		v.Warn("Senkei could not carry out %s.", textfmt.Count(len(failed), "run"))
	}
	v.AddWarnings(t)
	return v
}
