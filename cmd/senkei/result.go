package main

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"senkei/checker"
	"senkei/harness"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file prints a harness.Result as text. Parts of a result come from the history and the
// nodes, and cannot be trusted. Print them with printLine, which escapes line breaks and control characters.

// checkAndPrintRun checks the run that cmd has recorded in dir, and prints the result.
func checkAndPrintRun(cmd *cobra.Command, dir harness.Dir, limits checkLimits) error {
	result, err := judgeAfterRun(cmd, dir, limits)
	if err != nil {
		return err
	}
	return result.print(cmd.OutOrStdout(), false)
}

var expectationTexts = map[checker.Status]string{
	checker.Valid: "met", checker.Invalid: "NOT MET", checker.Unknown: "unknown",
}

// sentenceRunes is the length, in characters, to which an operation or an error is shortened for printing.
const sentenceRunes = 300

// printLine prints exactly one line, escaping any control characters in its arguments.
func printLine(out io.Writer, format string, args ...any) {
	fmt.Fprintln(out, textfmt.Escape(fmt.Sprintf(format, args...)))
}

// targetRole is a kind of target for a fault, such as the leader or a majority.
type targetRole struct {
	name string // as in checker.Hit.Role
	text string // as printed
}

// targetRoles returns the roles that faults can hit, in display order. Each role labels a line such as
// "Faults that hit the leader". The standard roles come first, then any others in hits.
func targetRoles(hits []checker.Hit) []targetRole {
	roles := []targetRole{
		{"leader", "the leader"}, {"followers", "followers"}, {"majority", "a majority"},
		{"all", "all nodes"}, {"", "some nodes"},
	}
	for _, h := range hits {
		if !slices.ContainsFunc(roles, func(r targetRole) bool { return r.name == h.Role }) {
			roles = append(roles, targetRole{h.Role, h.Role})
		}
	}
	return roles
}

// skippedStepsMax is the maximum number of skipped schedule steps printed.
const skippedStepsMax = 5

// describeOperations prints a result that is not about isolation levels.
func (c checkResult) describeOperations(out io.Writer) {
	r, inputNote := c.Result, ""
	if c.reading != "" {
		inputNote = "; " + c.reading
	}
	fmt.Fprintln(out)
	printLine(out, "%s: %s", c.headline(), r.Checks.Summary)
	for _, sentence := range r.Checks.Because() {
		printLine(out, "  %s", sentence)
	}
	if core := checker.CoreOf(r.Checks.Evidence); core != nil && len(core.Lines) > 0 {
		listOperations(out, core)
	}
	if showsConsistency(r) {
		printLine(out, "%s", textfmt.Shorten(r.Consistency.Summary(), noteRunes))
	}
	total := textfmt.Count(r.Counts.Total(), "operation")
	if r.Duration > 0 { // a history file may have no timestamps
		total += " in " + textfmt.Duration(time.Duration(r.Duration))
	}
	printLine(out, "%s: %s ok, %s failed, %s unknown%s", total,
		textfmt.Number(r.Counts.OK), textfmt.Number(r.Counts.Failed), textfmt.Number(r.Counts.Unknown),
		describeEvents(r)+inputNote)
	if c.Input == nil { // the notes on a history file are on standard error
		printNotesOfRun(out, r.Notes)
	}
	if a := checker.AvailabilityOf(r.Checks); a != nil {
		for _, sentence := range a.Sentences {
			printLine(out, "%s", sentence)
		}
		for _, role := range targetRoles(a.Hits) {
			hits := map[string]int{}
			for _, h := range a.Hits {
				if h.Role == role.name {
					hits[h.Kind] += h.Times
				}
			}
			if len(hits) > 0 {
				printLine(out, "  Faults that hit %s: %s", role.text, formatFaultCounts(hits))
			}
		}
	}
	for _, step := range r.Missed[:min(len(r.Missed), skippedStepsMax)] {
		printLine(out, "The run skipped %s", textfmt.Shorten(step, noteRunes))
	}
	if more := len(r.Missed) - skippedStepsMax; more > 0 {
		printLine(out, "It skipped %s of the schedule; test.json lists them all.", textfmt.Count(more, "more step"))
	}
	for _, v := range r.Expectations {
		printLine(out, "Expected %s: %s; %s",
			v.Property, expectationTexts[v.Status], textfmt.Shorten(v.Reason, noteRunes))
	}
	for _, part := range r.Checks.Parts {
		if part.Kind == checker.Measurement {
			printLine(out, "%s", part.Reason)
		}
	}
	if r.Unwritten != "" {
		printLine(out, "The disk is full, so this verdict was not saved: %s", r.Unwritten)
	}
	if r.Report != "" {
		printLine(asCode(out), "Report:    %s", r.Report)
	}
	if r.Replay != "" {
		printLine(asCode(out), "Reproduce: %s", r.Replay)
	}
}

// The terminal shows at most notesMax notes; nodes that keep crashing cause more. noteRunes limits a note or an
// explanation. Only hostile input should reach it.
const notesMax, noteRunes = 10, 1500

func printNotesOfRun(out io.Writer, notes []string) {
	for _, note := range notes[:min(len(notes), notesMax)] {
		printLine(out, "%s", textfmt.Shorten(note, noteRunes))
	}
	if more := len(notes) - notesMax; more > 0 {
		printLine(out, "result.json has %s more.", textfmt.Count(more, "note"))
	}
}

// describeEvents summarizes the faults, leader changes, snapshot installs and membership changes of a run. It
// omits counts of zero. In a history from another tool, zero may only mean that the tool does not record such
// events.
func describeEvents(r harness.Result) string {
	text := ""
	if len(r.Faults) > 0 {
		text = "; faults: " + formatFaultCounts(r.Faults)
	}
	for _, some := range []struct {
		what  string
		times int
	}{{"leader change", r.Leaders}, {"installed snapshot", r.Observed.Snapshots}, {
		"membership change", r.Observed.MembershipChanges,
	}} {
		if some.times > 0 {
			text += "; " + textfmt.Count(some.times, some.what)
		}
	}
	return text
}

func formatFaultCounts(counts map[string]int) string {
	return textfmt.JoinNames(slices.Sorted(maps.Keys(counts)), func(kind string) string {
		return fmt.Sprintf("%d %s", counts[kind], kind)
	})
}

// listedOperationsMax limits how many operations are listed for one violation.
const listedOperationsMax = 10

// listOperations prints a violation's operations with their line numbers in the history file.
func listOperations(out io.Writer, core *checker.Core) {
	ops, more := selectOperations(core)
	if more > 0 {
		printLine(out, "    … %d more operations", more)
	}
	for _, op := range ops {
		done := op.String()
		if op.Outcome == history.Unknown { // any reply came after the violation, and is not part of the proof
			done = op.In.String() + ", not yet answered"
		}
		when := ""
		if core.Culprit.End > 0 {
			when = ", " + timestamp(op.Start)
		}
		printLine(out, "    line %d%s: %s",
			core.Lines[op.ID], when, textfmt.Shorten(fmt.Sprintf("%s%s: %s", op.Who(), op.On(), done), sentenceRunes))
	}
}

// timestamp formats d as a number of seconds, such as "4.850311 s". It rounds d to microseconds, unless d is
// below a millisecond.
func timestamp(d time.Duration) string {
	if d >= time.Millisecond {
		d = d.Round(time.Microsecond)
	}
	// Duration.Seconds adds two floats, which can give a result such as 4.8503110000000005. A single division avoids
	// that.
	return strconv.FormatFloat(float64(d)/float64(time.Second), 'f', -1, 64) + " s"
}

// selectOperations chooses at most listedOperationsMax operations of a violation to print. It first takes the
// operations that the violation's explanation mentions, and then the latest of the rest. It returns the
// chosen operations in invocation order, and the number of operations left out.
func selectOperations(core *checker.Core) (ops []history.Op, more int) {
	named, known, chosen := map[int]bool{core.Culprit.ID: true}, map[int]bool{}, map[int]bool{}
	for _, op := range core.Named {
		named[op.ID] = true
	}
	for _, op := range slices.Concat(core.Ops, core.Named, []history.Op{core.Culprit}) {
		if !known[op.ID] {
			known[op.ID] = true
			ops = append(ops, op)
		}
	}
	slices.SortFunc(ops, func(a, b history.Op) int { return cmp.Compare(a.Invoke, b.Invoke) })
	for _, first := range []bool{true, false} {
		for _, op := range slices.Backward(ops) {
			if named[op.ID] == first && len(chosen) < listedOperationsMax {
				chosen[op.ID] = true
			}
		}
	}
	more = len(ops) - len(chosen)
	return slices.DeleteFunc(ops, func(op history.Op) bool { return !chosen[op.ID] }), more
}

// showsConsistency reports whether to print the list of weaker consistency models that a non-linearizable history
// does satisfy.
//
// A store that promises very little can pass its test without satisfying any of those models. The list is left out
// in that case, because "none" would seem to contradict the verdict "valid".
func showsConsistency(r harness.Result) bool {
	if r.Consistency == nil {
		return false
	}
	return r.Checks.Status != checker.Valid || r.Consistency.Holds()
}
