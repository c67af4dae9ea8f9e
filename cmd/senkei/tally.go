package main

import (
	"io"

	"senkei/internal/base/textfmt"
	"senkei/internal/batch/tally"
)

// warningsMax bounds the warnings that are printed for many runs.
const warningsMax = 10

func printWarnings(out io.Writer, t *tally.Tally) {
	lines := t.WarningLines()
	for _, line := range lines[:min(len(lines), warningsMax)] {
		printLine(out, "%s", textfmt.Shorten(line, noteRunes))
	}
	if more := len(lines) - warningsMax; more > 0 {
		printLine(out, "… and %s", textfmt.Count(more, "more warning"))
	}
}

// printTally ends the output on many runs with their warnings, and with the reason if their verdict is unknown. It
// returns the exit code as an error.
func printTally(out io.Writer, t *tally.Tally) error {
	printWarnings(out, t)
	if reason := t.Verdict().Reason; reason != "" {
		printLine(out, "UNKNOWN: %s", reason)
	}
	return exitWith(t.ExitCode())
}
