package main

import (
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"senkei/harness/matrix"
	"senkei/internal/base/textfmt"
	"senkei/internal/check/tally"
	"senkei/internal/extras/campaignrunner"
)

// This file prints the progress and the outcome of "senkei matrix".

// newCellPrinter returns the function that prints each finished run, with the time left.
func newCellPrinter(out io.Writer, verbose bool) func(number, of int, o matrix.Outcome, reused bool) {
	pace := pace{began: time.Now()}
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
			text += pace.advance(of - finished)
		}
		printLine(out, "%s", text)
		wasJudged := o.Status == matrix.Violation || o.Status == matrix.Unknown
		if o.Reason != "" && (verbose || !wasJudged) {
			printLine(out, "  %s", textfmt.Abridge(o.Reason, noteRunes))
		}
		if o.Run != "" && o.Status != matrix.Valid {
			printLine(out, "  %s", o.Run)
		}
	}
}

// reportMatrix prints the verdict on all runs, whose tally is t, and returns its exit code as an error.
func reportMatrix(cmd *cobra.Command, name string, all []matrix.Outcome, t *tally.Tally) error {
	matrixText(name, all, t).print(textOutput(cmd), isVerbose(cmd))
	return finishTally(cmd, t, t.Groups(), nil)
}

// matrixText returns the verdict on a matrix. t is its tally.
func matrixText(name string, all []matrix.Outcome, t *tally.Tally) *verdictText {
	failed := campaignrunner.FailedRuns(all)
	v := newTallyText(t, fmt.Sprintf("%s of the matrix %q: %s", textfmt.Count(t.Total().Runs, "run"), name, t.Total()))
	violated := t.Total().Violated > 0
	if len(failed) > 0 && !violated {
		v.addExamples(exampleRun{title: failed[0].Cell.String() + ":", cause: failed[0].Reason})
		v.listGroups(t, t.Groups())
	} else {
		v.addGroups(t, t.Groups())
	}
	if violated && len(failed) > 0 {
		v.warn("Senkei could not carry out %s.", textfmt.Count(len(failed), "run"))
	}
	v.addWarnings(t)
	return v
}
