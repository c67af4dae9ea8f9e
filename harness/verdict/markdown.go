package verdict

import (
	"fmt"
	"path/filepath"

	"senkei/checker"
	"senkei/checker/parallel"
	"senkei/harness/record"
	"senkei/harness/report"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// Markdown summarizes a result for a pull request, a CI job or a bug report. dir is the directory of the run,
// or empty for a history file.
func Markdown(r record.Result, dir record.Dir) (string, error) {
	var h history.History
	if core := checker.CoreOf(r.Checks.Evidence); core != nil {
		h.Ops, h.Faults = core.Ops, core.Faults
	}
	if r.Facts != nil { // these are whole, while the proof may have only parts of them
		h.Ops = nil
		for _, o := range r.Facts.Operations {
			h.Ops = append(h.Ops, o.Op)
		}
	}
	if dir == "" {
		return report.Markdown(report.Report{Verdict: r.Checks, History: h, Notes: r.Notes, Activity: describeActivity(r)}), nil
	}
	if real, err := filepath.EvalSymlinks(string(dir)); err == nil {
		dir = record.Dir(real) // store/latest will soon point to another run
	}
	t, err := dir.ReadTest()
	if err != nil {
		return "", err
	}
	p := buildReport(dir, t, parallel.Hold(h), r)
	p.Activity = describeActivity(r)
	return report.Markdown(p) + shrunkSection(dir), nil
}

// describeActivity counts the operations by outcome and the faults by kind.
func describeActivity(r record.Result) string {
	c := r.Counts
	if c.Total() == 0 {
		return ""
	}
	text := fmt.Sprintf("%s: %s ok, %s failed, %s unknown.", textfmt.Count(c.Total(), "operation"),
		textfmt.Number(c.OK), textfmt.Number(c.Failed), textfmt.Number(c.Unknown))
	if len(r.Faults) == 0 {
		return text + " No faults were recorded."
	}
	return text + " Faults: " + textfmt.FaultCounts(r.Faults) + "."
}
