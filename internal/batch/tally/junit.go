package tally

import (
	"cmp"
	"strings"

	"senkei/internal/base/junit"
)

// Case returns one test case for the verdict on all runs. Its details are the lines of report, the text that the
// command has printed.
func (t *Tally) Case(class, name, report string) junit.Case {
	v := t.Verdict()
	v.Summary = cmp.Or(v.Reason, v.Summary)
	c := junit.FromVerdict(class, name, v, 0)
	c.Details = strings.Split(strings.TrimSpace(report), "\n")
	return c
}

// Grade sets the status and type of c, a test case for those runs of a series that have the outcome o. The case
// fails exactly if those runs keep the whole from being valid.
func (t *Tally) Grade(c *junit.Case, series string, o Outcome) {
	switch {
	case o == Passed:
		c.Status = junit.Passed
	case o == Violated:
		c.Status, c.Type = junit.Failed, "violation"
	case o == Known:
		c.Status, c.Type = junit.Skipped, "known"
		c.Message = "known failure: " + c.Message
	case t.Tolerates(series, o):
		c.Status, c.Type = junit.Skipped, "unknown"
	default:
		c.Status, c.Type = junit.Errored, "unknown"
	}
}
