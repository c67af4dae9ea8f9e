package main

import (
	"cmp"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"senkei/checker"
	"senkei/harness/report"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/internal/check/junit"
	"senkei/internal/run/runcommand"
)

// checkResult adds the methods that print a result.
type checkResult runcommand.Checked

// headline returns the words that a printed result begins with.
func (c checkResult) headline() string {
	switch {
	case c.Reservation != "":
		return "VALID WITH RESERVATIONS"
	case report.IsDesignFinding(c.Checks):
		return "DESIGN FINDING"
	default:
		return strings.ToUpper(c.Verdict)
	}
}

// junitCase returns the result as a test case. Its details are the text that --verbose shows.
func (c checkResult) junitCase(class, name string) junit.Case {
	test := junit.FromVerdict(class, name, c.Checks, 0)
	test.Details = strings.Split(c.text().String(), "\n")
	if c.Input != nil && c.Levels == nil { // the terminal has these notes on standard error
		test.Details = append(test.Details, c.Notes...)
	}
	return test
}

// text returns the result as a verdict to print.
func (c checkResult) text() *verdictText {
	text := c.operationsText
	if c.Levels != nil {
		text = c.levelsText
	}
	v := text()
	v.addCode(rankLink, "Report", c.Report)
	if v.status == checker.Valid {
		v.addCode(rankVerbose, "Reproduce", c.Replay)
		return v
	}
	v.addCode(rankLink, "Reproduce", c.Replay)
	v.addWhy(c.Result)
	if c.Report == "" && v.status == checker.Invalid {
		v.addCode(rankLink, "For a report", c.ReportCommand)
	}
	return v
}

// levelsText returns the text of a result on isolation levels, without its links.
func (c checkResult) levelsText() *verdictText {
	levels := *c.Levels
	levels.Notes = nil
	// The lines are the headline, the explanations, the conclusions on the levels, and the count of transactions.
	lines := levels.Lines()
	explained := 0
	for _, why := range levels.Why {
		explained += len(why.Sentences) + len(why.Cast)
	}
	v := &verdictText{status: levels.Verdict}
	for i, line := range lines[:len(lines)-1] {
		switch {
		case i == 0 && c.Reservation != "":
			v.add(rankWarning, "%s: %s, but %s", c.headline(), levels.Level.Words(), c.Reservation)
		case i > 1 && i <= explained:
			v.add(rankExplanation, "%s", line)
		case i == len(lines)-2 && len(levels.Anomalies) > 0:
			v.add(rankFigure, "%s", line)
		default:
			v.add(rankEssential, "%s", line)
		}
	}
	for _, note := range c.Levels.Notes {
		v.add(rankWarning, "note: %s", note)
	}
	v.add(rankEssential, "%s: %s committed, %s aborted, %s unknown; %s", lines[len(lines)-1],
		textfmt.Number(c.Counts.OK), textfmt.Number(c.Counts.Failed), textfmt.Number(c.Counts.Unknown), c.Reading)
	return v
}

// reportCommand returns the command line of cmd, a check of the file at path, with --report. It returns "" for a pipe,
// which cannot be read again.
func reportCommand(cmd *cobra.Command, path string) string {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return ""
	}
	// The values of flags such as --columns do not print as they are typed.
	typed, _ := cmd.Context().Value(typedArgsKey{}).([]string)
	if len(typed) == 0 || typed[0] != "check" {
		return ""
	}
	command := cmdline.Senkei("check")
	rest := typed[1:]
	for len(rest) > 0 && rest[0] != "--" {
		switch word := rest[0]; {
		case word == "--junit" && len(rest) > 1: // its file belongs to this command alone
			rest = rest[1:]
		case !strings.HasPrefix(word, "--junit="):
			command = command.Args(word)
		}
		rest = rest[1:]
	}
	return command.Flag("report", "report.html").Args(rest...).String()
}

// print prints the result. If an output file could not be written, print returns that error. Otherwise it returns the
// verdict's exit code as an error.
func (c checkResult) print(cmd *cobra.Command, asJSON bool) error {
	out := cmd.OutOrStdout()
	if !asJSON {
		c.text().print(out, isVerbose(cmd))
		return cmp.Or(c.WriteErr, exitWith(c.ExitCode))
	}
	err := runcommand.Checked(c).WriteJSON(asCode(out))
	return cmp.Or(err, c.WriteErr, exitWith(c.ExitCode))
}
