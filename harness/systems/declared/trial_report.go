package declared

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/internal/base/textfmt"
)

// This file logs and records the problems that a Trial finds.

// unlessSlow begins a sentence for reportSuspicion, about a store that has not recovered in time.
func (t *Trial) unlessSlow() string {
	return fmt.Sprintf("Unless it needs more than %v (then add: times: {recover: %v})",
		t.recoveryTime(), 3*t.recoveryTime())
}

// reportProblem logs and records a mistake in the description.
func (t *Trial) reportProblem(format string, args ...any) {
	t.report("WRONG", fmt.Sprintf(format, args...))
}

// reportSuspicion logs and records a problem that may be the store's. The text must end with a clause that
// begins with "Unless", and names what else could be the cause.
func (t *Trial) reportSuspicion(format string, args ...any) {
	t.recordSuspicion(fmt.Sprintf(format, args...) + mayBeBug)
}

// mayBeBug ends the sentence of a suspicion.
const mayBeBug = ", this may be a bug in the store"

func (t *Trial) recordSuspicion(text string) {
	if t.report("SUSPECT", text) {
		t.suspicions = append(t.suspicions, t.problems[len(t.problems)-1])
	}
}

// report records a problem, unless the trial is stopped: the cause is then known already.
func (t *Trial) report(label, text string) (recorded bool) {
	if t.stopped {
		return false
	}
	text = textfmt.Escape(strings.ReplaceAll(t.d.redact(text), "\n", " "))
	t.logRemark("%s: %s", label, text)
	t.problems = append(t.problems, text)
	return true
}

// quotedLogLines is the number of lines that are quoted from the end of a running node's log.
const quotedLogLines = 8

// quoteLogs shows the end of each node's log, unless the trial is stopped: the cause is then known already.
func (t *Trial) quoteLogs(ctx context.Context) {
	witness, err := cluster.As[traits.LogTailer](t.cluster)
	if err != nil || t.stopped {
		return
	}

	for _, n := range t.cluster.Nodes() {
		t.logf("  the end of %s's log:", n)
		for line := range strings.Lines(cmp.Or(strings.TrimSpace(witness.Said(ctx, n, quotedLogLines)), "(empty)")) {
			t.logf("    | %s", trimNewline(line))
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
func (t *Trial) logOperation(lines []string) {
	if t.w == io.Discard {
		return
	}

	s := &t.section
	s.withheld = append(s.withheld, lines)
	if t.Brief {
		s.operations++
		s.withheld = s.withheld[max(0, len(s.withheld)-withheldMax):]
	} else {
		t.logWithheld()
	}
}

func (t *Trial) logWithheld() {
	for _, line := range slices.Concat(t.section.withheld...) {
		t.logf("%s", line)
	}
	t.section.withheld = nil
}

// logRemark logs a line about the latest operation.
func (t *Trial) logRemark(format string, args ...any) {
	t.logWithheld()
	t.logf("    "+format, args...)
}

// logResult logs a check that has passed. A full log has the details in place of the summary, if there are any.
func (t *Trial) logResult(summary, details string) {
	if t.Brief {
		t.section.results = append(t.section.results, summary)
	} else {
		t.logf("  %s", cmp.Or(details, summary))
	}
}

// logHeading ends the current section of the log with a line that is not indented.
func (t *Trial) logHeading(format string, args ...any) {
	t.endSection()
	t.section.heading = fmt.Sprintf(format, args...)
}

// logTopic begins the section of a check. If the check is repeated after a crash, it stays in the section of that.
func (t *Trial) logTopic(heading string) {
	if !t.hasCrashed {
		t.logHeading("%s", heading)
	}
}

func (t *Trial) endSection() {
	s := t.section
	t.section = section{}
	if s.operations > 0 {
		s.results = append(s.results, "tried "+textfmt.Count(s.operations, "operation"))
	}

	switch {
	case len(s.results) > 0:
		t.logf("%s %s", cmp.Or(s.heading, " "), strings.Join(s.results, ", "))
	case strings.HasSuffix(s.heading, ":"):
		t.logf("%s no request to try", s.heading)
	case s.heading != "":
		t.logf("%s", s.heading)
	}
}

func (t *Trial) logf(format string, args ...any) { t.logTo(t.w, fmt.Sprintf(format, args...)) }

// logTo logs one line, below its heading. The line may quote a server's response, so logTo masks secrets and escapes
// characters that are unsafe on a terminal.
func (t *Trial) logTo(w io.Writer, line string) {
	if heading := t.section.heading; heading != "" {
		t.section.heading = ""
		t.logTo(t.out, heading)
	}
	fmt.Fprintln(w, textfmt.Escape(t.d.redact(line)))
}
