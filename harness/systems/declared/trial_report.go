package declared

import (
	"fmt"
	"io"
	"slices"
	"strings"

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

// withheldMax is the number of operations that a brief log shows before a remark. A wrong update often shows only in the
// read that follows it.
const withheldMax = 2

// logOperation logs the requests and answers of one operation, or withholds them until a remark needs them.
func (t *Trial) logOperation(lines []string) {
	if t.w == io.Discard {
		return
	}

	t.withheld = append(t.withheld, lines)
	if t.Brief {
		t.operations++
		t.withheld = t.withheld[max(0, len(t.withheld)-withheldMax):]
	} else {
		t.logWithheld()
	}
}

func (t *Trial) logWithheld() {
	for _, line := range slices.Concat(t.withheld...) {
		t.logf("%s", line)
	}
	t.withheld = nil
}

// logRemark logs a line about the latest operation.
func (t *Trial) logRemark(format string, args ...any) {
	t.logWithheld()
	t.logf("    "+format, args...)
}

// logHeading ends the current section of the log with a line that is not indented.
func (t *Trial) logHeading(format string, args ...any) {
	t.endSection()
	t.logf(format, args...)
}

func (t *Trial) endSection() {
	if t.operations > 0 {
		t.logf("  tried %s", textfmt.Count(t.operations, "operation"))
	}
	t.withheld, t.operations = nil, 0
}

// logf logs one line. The line may quote a server's response, so logf masks secrets and escapes characters
// that are unsafe on a terminal.
func (t *Trial) logf(format string, args ...any) {
	fmt.Fprintln(t.w, textfmt.Escape(t.d.redact(fmt.Sprintf(format, args...))))
}
