package verdicttext

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"senkei/checker"
	"senkei/checker/violation"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/harness/record/facts"
	"senkei/harness/report"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/runcommand"
)

// This file turns a harness.Result into the paragraphs of a Text.

var expectationTexts = map[checker.Status]string{
	checker.Valid: "met", checker.Invalid: "NOT MET", checker.Unknown: "unknown",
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
func operationsText(c runcommand.Checked) *Text {
	r := c.Result
	v := New(r.Checks.Status, headline(c), r.Checks.Summary)
	if c.Reservation != "" {
		v.paragraphs[0].rank = RankWarning // the headline states the reservation
	}
	namesFault := v.addExplanation(r.Checks)
	v.addFacts(r.Facts)
	if remedy := runcommand.RunRemedy(r); remedy != "" && c.Input == nil && r.Report != "" {
		v.Add(RankEssential, "  %s", remedy)
	}
	if showsConsistency(r) {
		// If the store promises less than linearizability, this says what its pass is worth.
		importance := RankVerbose
		if v.Status == checker.Valid {
			importance = RankFigure
		}
		v.Add(importance, "%s", textfmt.Abridge(r.Consistency.Summary(), NoteRunes))
	}
	counts := len(v.paragraphs)
	addCounts(c, v, namesFault)
	v.addCheckers(r, counts)
	v.addAvailability(r)
	v.addExpectations(r.Expectations, r.Checks)
	for _, part := range r.Checks.Parts {
		switch {
		case part.Kind != checker.Measurement:
		case part.Summary != "": // the headline has the gist
			v.Add(RankVerbose, "%s", part.Reason)
		case v.Status == checker.Valid: // a figure by which the run is graded
			v.Add(RankEssential, "%s", part.Reason)
		default:
			v.Add(RankFigure, "%s", part.Reason)
		}
	}
	if c.Input == nil { // the notes on a history file are on standard error
		v.addNotes(r)
	}
	return v
}

// NoHistoryText takes the place of the count of operations, if there were to be none.
const NoHistoryText = "No history was checked, because only the workload program sent requests"

// addCounts counts the operations and the faults. The faults are essential to a failure whose explanation names none.
func addCounts(c runcommand.Checked, v *Text, namesFault bool) {
	text := textfmt.Count(c.Counts.Total(), "operation")
	if c.Duration > 0 { // a history file may have no timestamps
		text += " in " + textfmt.Duration(time.Duration(c.Duration))
	}
	text += fmt.Sprintf(": %s ok, %s failed, %s unknown",
		textfmt.Number(c.Counts.OK), textfmt.Number(c.Counts.Failed), textfmt.Number(c.Counts.Unknown))
	if c.OnlyProgram {
		text = NoHistoryText
	}
	if len(c.Faults) == 0 {
		text += describeEvents(c.Result)
	}
	if c.Reading != "" {
		text += "; " + c.Reading
	}
	importance := RankEssential
	if namesFault {
		importance = RankFigure
	}
	v.Add(importance, "%s", text)
	// A pass is worth only as much as its faults, so no other paragraph may take their line.
	if v.Status == checker.Valid {
		importance = RankProof
	}
	if len(c.Faults) > 0 {
		v.Add(importance, "Faults: %s%s", textfmt.FaultCounts(c.Faults), describeEvents(c.Result))
	}

	if count := record.CountSituations(c.Situations); count != "" {
		v.Add(RankVerbose, "The run saw %s that Raft has rules for:", count)
	} else if len(c.Situations) > 0 {
		v.Add(RankVerbose, "Situations that Raft has rules for:")
	}
	for _, s := range c.Situations {
		v.Add(RankVerbose, "  %s: %s", s.Summary, s.Outcome())
	}

	if len(c.NotTested) > 0 {
		v.Add(RankList, "%s", report.SummarizeOmissions(c.NotTested))
	}
	for _, o := range c.NotTested {
		v.Add(RankVerbose, "  %s: %s", o.Summary, textfmt.Abridge(o.Advice, NoteRunes))
	}
}

// addExplanation adds the cause of a verdict, the faults around it, and its remedy. It reports whether it named a fault.
func (v *Text) addExplanation(checks checker.Verdict) (namesFault bool) {
	core := checker.CoreOf(checks.Evidence)
	var faults []history.FaultInterval
	if core != nil {
		faults = core.Faults
	}
	for i, sentence := range checks.Because() {
		// A sentence may set the word "partition" apart from the rest of the fault's text.
		isQuoted := func(fault history.FaultInterval) bool {
			return strings.Contains(sentence, textfmt.Escape(strings.TrimLeft(strings.TrimPrefix(fault.Text, "partition"), ": ")))
		}
		isFirstOnFault := !namesFault && slices.ContainsFunc(faults, isQuoted)
		namesFault = namesFault || isFirstOnFault

		switch {
		case i == 0 && checks.Status == checker.Unknown:
			v.Add(RankDoubt, "  %s", sentence)
		case i == 0 || isFirstOnFault || checks.Status != checker.Invalid:
			v.Add(RankEssential, "  %s", sentence)
		default:
			v.Add(RankExplanation, "  %s", sentence)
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
func (v *Text) addFacts(f *facts.Facts) {
	for _, fact := range runcommand.FactsOf(f) {
		importance := RankVerbose
		if fact.Weight == runcommand.Brief {
			importance = RankFact
		}
		v.Add(importance, "  %s", fact.Text)
	}
}

// NamedFaultsMax bounds the faults that a sentence names.
const NamedFaultsMax = 3

func (v *Text) addFaultsInForce(faults []history.FaultInterval) {
	var texts []string
	for _, fault := range faults {
		texts = append(texts, textfmt.Abridge(fault.Text, terminal.SentenceRunes))
	}
	v.Add(RankEssential, "  In force between these operations: %s.", textfmt.JoinClauses(texts, NamedFaultsMax))
}

func (v *Text) addAvailability(r harness.Result) {
	a := checker.AvailabilityOf(r.Checks)
	if a == nil {
		return
	}

	for _, s := range runcommand.AvailabilityOf(r) {
		if s.Weight == runcommand.Warning {
			v.Warn("%s", s.Text)
		} else {
			v.Add(RankVerbose, "%s", s.Text)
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
			v.Add(RankVerbose, "Faults that hit %s: %s", role.text, textfmt.FaultCounts(hits))
		}
	}
}

// addExpectations lists and counts the expectations. If the run's verdict is already about those that were not met, the
// count is left to --verbose: they may be a scene's, which the user never wrote.
func (v *Text) addExpectations(all []checker.Verdict, run checker.Verdict) {
	met, countRank := 0, RankVerbose
	for _, e := range all {
		importance := RankExplanation
		if e.Status == checker.Valid {
			met++
			importance = RankVerbose
		} else if e.Status != run.Status || e.Kind != run.Kind {
			countRank = RankEssential
		}
		v.Add(importance, "Expected %s: %s; %s", e.Property, expectationTexts[e.Status], textfmt.Abridge(e.Reason, NoteRunes))
	}
	if met < len(all) {
		v.Add(countRank, "The run met %d of %s.", met, textfmt.Count(len(all), "expectation"))
	}
}

// NoteRunes limits a note or an explanation. Only hostile input should reach it.
const NoteRunes = 1500

// addNotes adds the warnings and the remarks of a run.
func (v *Text) addNotes(r harness.Result) {
	if r.Unwritten != "" {
		v.Warn("The disk is full, so this verdict was not saved: %s", r.Unwritten)
	}
	missed := textfmt.CountRepeats(r.Missed)
	for _, step := range missed[:min(len(missed), skippedStepsMax)] {
		v.Warn("The run skipped %s", step)
	}
	if more := len(missed) - skippedStepsMax; more > 0 {
		v.Warn("It skipped %s of the schedule; test.json lists them all.", textfmt.Count(more, "more step"))
	}
	for _, note := range runcommand.NotesOf(r) {
		if note.Weight == runcommand.Warning {
			v.Warn("%s", note.Text)
		} else {
			v.Add(RankVerbose, "%s", textfmt.Sentence(note.Text))
		}
	}
}

// describeEvents summarizes the leader changes, snapshot installs and membership changes of a run. It
// omits counts of zero. In a history from another tool, zero may only mean that the tool does not record such
// events.
func describeEvents(r harness.Result) string {
	// Without a failover, the count is that of the terms after restarts, and would seem to contradict "Not tested".
	if slices.ContainsFunc(r.NotTested, func(o record.Omission) bool { return o.Name == record.FailoverOmission }) {
		r.Leaders = 0
	}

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

// listedOperationsMax limits how many operations are listed for one violation.
const listedOperationsMax = 10

// addOperations adds a violation's operations with their line numbers in the history file. A part of a proof may be a
// legal history, so the list is whole, or says that it is not.
func (v *Text) addOperations(core *checker.Core) {
	all := violation.Listed(core)
	ops := all[:min(len(all), listedOperationsMax)]
	slices.SortFunc(ops, func(a, b history.Op) int { return cmp.Compare(a.Invoke, b.Invoke) })

	for _, op := range ops {
		when := ""
		if core.Culprit.End > 0 {
			when = ", " + timestamp(op.Start)
		}
		text := fmt.Sprintf("%s%s: %s", op.ClientName(), op.On(), violation.Quote(core, op))
		v.Add(RankProof, "    line %d%s: %s", core.Lines[op.ID], when, textfmt.Shorten(text, terminal.SentenceRunes))
	}
	if more := len(all) - len(ops); more > 0 {
		v.Add(RankProof, "    and %s, which --json lists", textfmt.Count(more, "more operation"))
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
