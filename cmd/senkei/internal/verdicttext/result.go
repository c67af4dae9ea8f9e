package verdicttext

import (
	"path/filepath"
	"strings"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/report"
	"senkei/harness/report/junit"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/runcommand"
)

// headline returns the words that a printed result begins with.
func headline(c runcommand.Checked) string {
	switch {
	case c.Reservation != "":
		return "VALID WITH RESERVATIONS"
	case report.IsDesignFinding(c.Checks):
		return "DESIGN FINDING"
	default:
		return strings.ToUpper(c.Verdict)
	}
}

// JUnitCase returns the result as a test case. Its details are the text that --verbose shows.
func JUnitCase(c runcommand.Checked, class, name string) junit.Case {
	test := junit.FromVerdict(class, name, c.Checks, 0)
	test.Details = strings.Split(OfResult(c).String(), "\n")
	if c.Input != nil && c.Levels == nil { // the terminal has these notes on standard error
		test.Details = append(test.Details, c.Notes...)
	}
	return test
}

// OfResult returns the result as a verdict to print.
func OfResult(c runcommand.Checked) *Text {
	text := operationsText
	if c.Levels != nil {
		text = levelsText
	}
	v := text(c)
	v.AddCode(RankLink, "Report", c.Report)
	if v.Status == checker.Valid {
		v.AddCode(RankVerbose, "Reproduce", c.Replay)
		return v
	}
	v.AddCode(RankLink, "Reproduce", c.Replay)
	v.addWhy(c.Result)
	if c.Report == "" && v.Status == checker.Invalid {
		v.AddCode(RankLink, "For a report", c.ReportCommand)
	}
	return v
}

// levelsText returns the text of a result on isolation levels, without its links.
func levelsText(c runcommand.Checked) *Text {
	levels := *c.Levels
	levels.Notes = nil
	// The lines are the headline, the explanations, the conclusions on the levels, and the count of transactions.
	lines := levels.Lines()
	explained := 0
	for _, why := range levels.Why {
		explained += len(why.Sentences) + len(why.Cast)
	}
	v := &Text{Status: levels.Verdict}
	for i, line := range lines[:len(lines)-1] {
		switch {
		case i == 0 && c.Reservation != "":
			v.Add(RankWarning, "%s: %s, but %s", headline(c), levels.Level.Words(), c.Reservation)
		case i > 1 && i <= explained:
			v.Add(RankExplanation, "%s", line)
		case i == len(lines)-2 && len(levels.Anomalies) > 0:
			v.Add(RankFigure, "%s", line)
		default:
			v.Add(RankEssential, "%s", line)
		}
	}
	for _, note := range c.Levels.Notes {
		v.Add(RankWarning, "note: %s", note)
	}
	v.Add(RankEssential, "%s: %s committed, %s aborted, %s unknown; %s", lines[len(lines)-1],
		textfmt.Number(c.Counts.OK), textfmt.Number(c.Counts.Failed), textfmt.Number(c.Counts.Unknown), c.Reading)
	return v
}

// addWhy suggests this command for a failed run that it can branch.
func (v *Text) addWhy(r harness.Result) {
	if r.Report == "" || r.Signature.IsZero() {
		return
	}
	dir := harness.Dir(filepath.Dir(r.Report))
	if t, err := dir.ReadTest(); err == nil && t.Runtime == record.GoSim {
		v.AddCode(RankLink, "Diagnose", cmdline.Senkei("why", dir).String())
	}
}
