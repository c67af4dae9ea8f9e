package systemcheck

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/harness/systems/declared/description"
	"senkei/internal/base/textfmt"
)

// This file logs and records the problems that a Validation finds.

// unlessSlow begins a sentence for reportSuspicion, about a store that has not recovered in time.
func (v *Validation) unlessSlow() string {
	return fmt.Sprintf("Unless it needs more than %v (then add: times: {recover: %v})",
		v.recoveryTime(), 3*v.recoveryTime())
}

// reportProblem logs and records a mistake in the description.
func (v *Validation) reportProblem(format string, args ...any) {
	v.report("WRONG", fmt.Sprintf(format, args...))
}

// reportSuspicion logs and records a problem that may be the store's. The text must end with a clause that
// begins with "Unless", and names what else could be the cause.
func (v *Validation) reportSuspicion(format string, args ...any) {
	v.recordSuspicion(fmt.Sprintf(format, args...) + mayBeBug)
}

// mayBeBug ends the sentence of a suspicion.
const mayBeBug = ", this may be a bug in the store"

func (v *Validation) recordSuspicion(text string) {
	if v.report("SUSPECT", text) {
		v.suspicions = append(v.suspicions, v.problems[len(v.problems)-1])
	}
}

// report records a problem, unless the validation is stopped: the cause is then known already.
func (v *Validation) report(label, text string) (recorded bool) {
	if v.stopped {
		return false
	}
	text = textfmt.Escape(strings.ReplaceAll(v.d.Redact(text), "\n", " "))
	v.logRemark("%s: %s", label, text)
	v.problems = append(v.problems, text)
	return true
}

// quotedLogLines is the number of lines that are quoted from the end of a running node's log.
const quotedLogLines = 8

// quoteLogs shows the end of each node's log, unless the validation is stopped: the cause is then known already.
func (v *Validation) quoteLogs(ctx context.Context) {
	witness, err := cluster.As[traits.LogTailer](v.cluster)
	if err != nil || v.stopped {
		return
	}

	for _, n := range v.cluster.Nodes() {
		v.logf("  the end of %s's log:", n)
		for line := range strings.Lines(cmp.Or(strings.TrimSpace(witness.Said(ctx, n, quotedLogLines)), "(empty)")) {
			v.logf("    | %s", description.TrimNewline(line))
		}
	}
}

// section holds the parts of the current section that a brief log has kept back. If nothing goes wrong, its heading
// and its results share one line.
type section struct {
	heading    string
	results    []string
	withheld   [][]string // the lines of the latest operations
	operations int
}

// withheldMax is the number of operations that a brief log shows before a remark. A wrong update often shows only in the
// read that follows it.
const withheldMax = 2

// logOperation logs the requests and answers of one operation, or withholds them until a remark needs them.
func (v *Validation) logOperation(lines []string) {
	if v.w == io.Discard {
		return
	}

	s := &v.section
	s.withheld = append(s.withheld, lines)
	if v.Brief {
		s.operations++
		s.withheld = s.withheld[max(0, len(s.withheld)-withheldMax):]
	} else {
		v.logWithheld()
	}
}

func (v *Validation) logWithheld() {
	for _, line := range slices.Concat(v.section.withheld...) {
		v.logf("%s", line)
	}
	v.section.withheld = nil
}

// logRemark logs a line about the latest operation.
func (v *Validation) logRemark(format string, args ...any) {
	v.logWithheld()
	v.logf("    "+format, args...)
}

// logResult logs a check that has passed. A full log has the details in place of the summary, if there are any.
func (v *Validation) logResult(summary, details string) {
	if v.Brief {
		v.section.results = append(v.section.results, summary)
	} else {
		v.logf("  %s", cmp.Or(details, summary))
	}
}

// logHeading ends the current section of the log with a line that is not indented.
func (v *Validation) logHeading(format string, args ...any) {
	v.endSection()
	v.section.heading = fmt.Sprintf(format, args...)
}

// logTopic begins the section of a check. If the check is repeated after a crash, it stays in the section of that.
func (v *Validation) logTopic(heading string) {
	if !v.hasCrashed {
		v.logHeading("%s", heading)
	}
}

func (v *Validation) endSection() {
	s := v.section
	v.section = section{}
	if s.operations > 0 {
		s.results = append(s.results, "tried "+textfmt.Count(s.operations, "operation"))
	}

	switch {
	case len(s.results) > 0:
		v.logf("%s %s", cmp.Or(s.heading, " "), strings.Join(s.results, ", "))
	case strings.HasSuffix(s.heading, ":"):
		v.logf("%s no request to try", s.heading)
	case s.heading != "":
		v.logf("%s", s.heading)
	}
}

func (v *Validation) logf(format string, args ...any) { v.logTo(v.w, fmt.Sprintf(format, args...)) }

// logTo logs one line, below its heading. The line may quote a server's response, so logTo masks secrets and escapes
// characters that are unsafe on a terminal.
func (v *Validation) logTo(w io.Writer, line string) {
	if heading := v.section.heading; heading != "" {
		v.section.heading = ""
		v.logTo(v.out, heading)
	}
	fmt.Fprintln(w, textfmt.Escape(v.d.Redact(line)))
}
