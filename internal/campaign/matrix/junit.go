package matrix

import (
	"cmp"
	"io"
	"time"

	"senkei/harness/record/signature"
	"senkei/harness/report/junit"
	"senkei/internal/base/cmdline"
)

// WriteJUnit writes the outcomes as JUnit XML, with one test case per outcome. Violation becomes a JUnit
// failure, Unknown and Failed become errors, and NotOffered becomes a skipped test. So does an inconclusive run
// that other seeds make up for; see [tally.Tally.Tolerates].
func WriteJUnit(w io.Writer, name string, all []Outcome) error {
	t := Tally(all)
	var cases []junit.Case
	for _, o := range all {
		c := junit.Case{
			Class: cmp.Or(o.Cell.System, "node"), Name: o.Cell.String(), Time: time.Duration(o.Took),
			Type: string(o.Status), Message: o.Reason,
		}
		if outcome, ok := o.verdict(); ok {
			t.Grade(&c, o.Cell.Combination(), outcome.Given(o.known, o.Failures))
		} else if o.Status == NotOffered {
			c.Status = junit.Skipped
		}
		if o.Run != "" {
			c.Details = []string{o.Run, cmdline.Senkei("view", o.Run).String()}
		}
		for _, f := range o.known.Listed(o.Failures) {
			c.Details = append(c.Details, signature.Label+": "+f.Signature.String())
		}
		c.Details = append(c.Details, o.Notes...)
		cases = append(cases, c)
	}
	return junit.Write(w, "matrix "+name, cases)
}
