package main

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/report"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/internal/check/violation"
	"senkei/internal/run/runcommand"
)

// This file turns a harness.Result into the paragraphs of a verdictText.

// checkAndPrintRun checks the run that cmd has recorded in dir, and prints the result.
func checkAndPrintRun(cmd *cobra.Command, dir harness.Dir, limits checkLimits) error {
	result, err := judgeAfterRun(cmd, dir, limits)
	if err != nil {
		return err
	}
	return result.print(cmd, false)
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

// operationsText returns the text of a result that is not about isolation levels, without its links.
func (c checkResult) operationsText() *verdictText {
	r := c.Result
	v := newVerdictText(r.Checks.Status, c.headline(), r.Checks.Summary)
	if c.Reservation != "" {
		v.paragraphs[0].rank = rankWarning // the headline states the reservation
	}
	namesFault := v.addExplanation(r.Checks)
	v.addFacts(r.Facts)
	if remedy := runcommand.RunRemedy(r); remedy != "" && c.Input == nil && r.Report != "" {
		v.add(rankEssential, "  %s", remedy)
	}
	if showsConsistency(r) {
		// If the store promises less than linearizability, this says what its pass is worth.
		importance := rankVerbose
		if v.status == checker.Valid {
			importance = rankFigure
		}
		v.add(importance, "%s", textfmt.Abridge(r.Consistency.Summary(), noteRunes))
	}
	counts := len(v.paragraphs)
	c.addCounts(v, namesFault)
	v.addCheckers(r, counts)
	v.addAvailability(r)
	v.addExpectations(r.Expectations)
	for _, part := range r.Checks.Parts {
		switch {
		case part.Kind != checker.Measurement:
		case part.Summary != "": // the headline has the gist
			v.add(rankVerbose, "%s", part.Reason)
		case v.status == checker.Valid: // a figure by which the run is graded
			v.add(rankEssential, "%s", part.Reason)
		default:
			v.add(rankFigure, "%s", part.Reason)
		}
	}
	if c.Input == nil { // the notes on a history file are on standard error
		v.addNotes(r)
	}
	return v
}

// noHistoryText takes the place of the count of operations, if there were to be none.
const noHistoryText = "No history was checked, because only the workload program sent requests"

// addCounts counts the operations and the faults. The faults are essential to a failure whose explanation names none.
func (c checkResult) addCounts(v *verdictText, namesFault bool) {
	text := textfmt.Count(c.Counts.Total(), "operation")
	if c.Duration > 0 { // a history file may have no timestamps
		text += " in " + textfmt.Duration(time.Duration(c.Duration))
	}
	text += fmt.Sprintf(": %s ok, %s failed, %s unknown",
		textfmt.Number(c.Counts.OK), textfmt.Number(c.Counts.Failed), textfmt.Number(c.Counts.Unknown))
	if c.OnlyProgram {
		text = noHistoryText
	}
	if len(c.Faults) == 0 {
		text += describeEvents(c.Result)
	}
	if count := report.CountSituations(c.Situations); count != "" {
		text += "; saw " + count
	}
	if c.Reading != "" {
		text += "; " + c.Reading
	}
	importance := rankEssential
	if namesFault {
		importance = rankFigure
	}
	v.add(importance, "%s", text)
	if v.status == checker.Valid {
		importance = rankExplanation
	}
	if len(c.Faults) > 0 {
		v.add(importance, "Faults: %s%s", formatFaultCounts(c.Faults), describeEvents(c.Result))
	}
	for _, s := range c.Situations {
		v.add(rankVerbose, "  %s: %s", s.Summary, s.Outcome())
	}
}

// addExplanation adds the cause of a verdict, the faults around it, and its remedy. It reports whether it named a fault.
func (v *verdictText) addExplanation(checks checker.Verdict) (namesFault bool) {
	core := checker.CoreOf(checks.Evidence)
	var faults []history.Span
	if core != nil {
		faults = core.Faults
	}
	for i, sentence := range checks.Because() {
		// A sentence may set the word "partition" apart from the rest of the fault's text.
		isQuoted := func(fault history.Span) bool {
			return strings.Contains(sentence, textfmt.Escape(strings.TrimLeft(strings.TrimPrefix(fault.Text, "partition"), ": ")))
		}
		isFirstOnFault := !namesFault && slices.ContainsFunc(faults, isQuoted)
		namesFault = namesFault || isFirstOnFault
		if i == 0 || isFirstOnFault || checks.Status != checker.Invalid {
			v.add(rankEssential, "  %s", sentence)
		} else {
			v.add(rankExplanation, "  %s", sentence)
		}
	}
	if len(faults) > 0 && !namesFault {
		v.addFaultsInForce(faults)
	}
	if core != nil && len(core.Lines) > 0 {
		v.addOperations(core)
	}
	return len(faults) > 0
}

// addFacts adds what a failed run recorded. f may be nil.
func (v *verdictText) addFacts(f *harness.Facts) {
	for _, fact := range runcommand.FactsOf(f) {
		importance := rankVerbose
		if fact.Weight == runcommand.Brief {
			importance = rankFact
		}
		v.add(importance, "  %s", fact.Text)
	}
}

// namedFaultsMax bounds the faults that a sentence names.
const namedFaultsMax = 3

func (v *verdictText) addFaultsInForce(faults []history.Span) {
	var texts []string
	for _, fault := range faults {
		texts = append(texts, textfmt.Abridge(fault.Text, sentenceRunes))
	}
	v.add(rankEssential, "  In force at that time: %s.", textfmt.JoinClauses(texts, namedFaultsMax))
}

func (v *verdictText) addAvailability(r harness.Result) {
	a := checker.AvailabilityOf(r.Checks)
	if a == nil {
		return
	}

	for _, s := range runcommand.AvailabilityOf(r) {
		if s.Weight == runcommand.Warning {
			v.warn("%s", s.Text)
		} else {
			v.add(rankVerbose, "%s", s.Text)
		}
	}
	for _, role := range targetRoles(a.Hits) {
		hits := map[string]int{}
		for _, h := range a.Hits {
			if h.Role == role.name {
				hits[h.Kind] += h.Times
			}
		}
		if len(hits) > 0 {
			v.add(rankVerbose, "  Faults that hit %s: %s", role.text, formatFaultCounts(hits))
		}
	}
}

func (v *verdictText) addExpectations(all []checker.Verdict) {
	met := 0
	for _, e := range all {
		importance := rankExplanation
		if e.Status == checker.Valid {
			met++
			importance = rankVerbose
		}
		v.add(importance, "Expected %s: %s; %s", e.Property, expectationTexts[e.Status], textfmt.Abridge(e.Reason, noteRunes))
	}
	if met < len(all) {
		v.add(rankEssential, "The run met %d of %s.", met, textfmt.Count(len(all), "expectation"))
	}
}

// noteRunes limits a note or an explanation. Only hostile input should reach it.
const noteRunes = 1500

// addNotes adds the warnings and the remarks of a run.
func (v *verdictText) addNotes(r harness.Result) {
	if r.Unwritten != "" {
		v.warn("The disk is full, so this verdict was not saved: %s", r.Unwritten)
	}
	missed := textfmt.CountRepeats(r.Missed)
	for _, step := range missed[:min(len(missed), skippedStepsMax)] {
		v.warn("The run skipped %s", step)
	}
	if more := len(missed) - skippedStepsMax; more > 0 {
		v.warn("It skipped %s of the schedule; test.json lists them all.", textfmt.Count(more, "more step"))
	}
	for _, note := range runcommand.NotesOf(r) {
		if note.Weight == runcommand.Warning {
			v.warn("%s", note.Text)
		} else {
			v.add(rankVerbose, "%s", textfmt.Sentence(note.Text))
		}
	}
}

// describeEvents summarizes the leader changes, snapshot installs and membership changes of a run. It
// omits counts of zero. In a history from another tool, zero may only mean that the tool does not record such
// events.
func describeEvents(r harness.Result) string {
	text := ""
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

// addOperations adds a violation's operations with their line numbers in the history file. A part of a proof may be a
// legal history, so the list is whole, or says that it is not.
func (v *verdictText) addOperations(core *checker.Core) {
	all := violation.Listed(core)
	ops := all[:min(len(all), listedOperationsMax)]
	slices.SortFunc(ops, func(a, b history.Op) int { return cmp.Compare(a.Invoke, b.Invoke) })

	for _, op := range ops {
		when := ""
		if core.Culprit.End > 0 {
			when = ", " + timestamp(op.Start)
		}
		v.add(rankProof, "    line %d%s: %s",
			core.Lines[op.ID], when, textfmt.Shorten(fmt.Sprintf("%s%s: %s", op.Who(), op.On(), op), sentenceRunes))
	}
	if more := len(all) - len(ops); more > 0 {
		v.add(rankProof, "    and %s, which --json lists", textfmt.Count(more, "more operation"))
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
