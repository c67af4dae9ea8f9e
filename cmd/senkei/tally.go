package main

import (
	"cmp"
	"slices"
	"strings"

	"senkei/checker"
	"senkei/harness"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/internal/check/tally"
	"senkei/internal/run/runcommand"
)

// This file holds the paragraphs that the verdicts on many runs share.

// newTallyText starts the verdict on the runs of t. summary names the work and counts its runs.
func newTallyText(t *tally.Tally, summary string) *verdictText {
	verdict := t.Verdict()
	if verdict.Status == checker.Valid && t.Total().Known > 0 {
		return newVerdictText(verdict.Status, knownWord, summary)
	}
	if verdict.Status != checker.Unknown {
		return newVerdictText(verdict.Status, verdictWord(verdict.Status), summary)
	}
	v := newVerdictText(verdict.Status, verdictWord(verdict.Status), verdict.Reason)
	v.add(rankEssential, "%s", textfmt.Capitalize(summary))
	return v
}

// addWarnings adds the warnings of t, except those that v gives already, as a warning on a single run or as the cause of
// the verdict.
func (v *verdictText) addWarnings(t *tally.Tally) {
	given := v.paragraphs
	for _, w := range t.Warnings() {
		givesWarning := func(p paragraph) bool { return p.rank <= rankEssential && w.IsGivenBy(p.text) }
		if !slices.ContainsFunc(given, givesWarning) {
			v.warn("%s", w)
		}
	}
}

// exampleRun is a run that did not pass, and stands for others like it.
type exampleRun struct {
	title  string
	cause  string // "" to take it from the kept run
	replay string // the command that repeats the run if it was not kept
	dir    string // "" if the run was not kept
	doubts []string
	// isSecondary is set if the run's own verdict explains another of its failures.
	isSecondary bool
}

func (e exampleRun) replayCommand() string {
	if e.dir == "" {
		return e.replay
	}
	return cmdline.Senkei("replay", e.dir).String() // the cause describes the kept run, which may have been shrunk
}

// addExamples explains the first run, which must be the gravest, and leaves the others to --verbose.
func (v *verdictText) addExamples(all ...exampleRun) {
	if len(all) > 0 && v.status != checker.Valid {
		v.addExample(all[0])
		all = all[1:]
		if len(all) > 0 {
			v.addHint("--verbose explains %s.", textfmt.Count(len(all), "more symptom"))
		}
	}
	for _, e := range all {
		v.add(rankVerbose, "%s", e.title)
		v.add(rankVerbose, "  %s", e.cause)
		for _, doubt := range e.doubts {
			v.add(rankVerbose, "  %s", doubt)
		}
		v.addCode(rankVerbose, "  Reproduce", e.replayCommand())
	}
}

func (v *verdictText) addExample(e exampleRun) {
	if e.title != "" {
		v.add(rankEssential, "%s", e.title)
	}
	var r harness.Result
	var test harness.Test
	if e.dir != "" { // if its files cannot be read, e.cause has to do
		r, _ = harness.Dir(e.dir).ReadResult()
		test, _ = harness.Dir(e.dir).ReadTest()
	}
	namesFault := false
	// The run's own explanation is the fuller one, unless e.cause also explains a broken invariant.
	if e.isSecondary {
		v.add(rankEssential, "  %s", strings.TrimSpace(e.cause+" The report begins with another failure of this run."))
	} else if checker.CoreOf(r.Checks.Evidence) != nil && test.Broken == "" {
		v.add(rankEssential, "  %s", textfmt.Sentence(r.Checks.Summary))
		namesFault = v.addExplanation(r.Checks)
	} else if cause := cmp.Or(e.cause, tally.Reason(r.Checks)); cause != "" {
		v.add(rankEssential, "  %s", cause)
		v.paragraphs[len(v.paragraphs)-1].endsInQuote = r.NodeFailed()
	}
	if !e.isSecondary {
		v.addFacts(r.Facts)
		v.addCheckers(r, len(v.paragraphs))
	}
	if !namesFault && len(r.Faults) > 0 {
		importance := rankEssential
		if r.Facts != nil && len(r.Facts.Deaths) > 0 { // the line with which a node died matters more
			importance = rankFact
		}
		v.add(importance, "  Faults of this run: %s.", formatFaultCounts(r.Faults))
	}
	if r.Verdict != "" {
		v.addRemedy(r)
	}
	v.addNotes(r)
	for _, doubt := range e.doubts {
		if !slices.Contains(r.Notes, doubt) {
			v.warn("%s", doubt)
		}
	}
	v.addCode(rankLink, "Report", r.Report)
	v.addCode(rankLink, "Reproduce", e.replayCommand())
	v.addWhy(r)
}

func (v *verdictText) addRemedy(r harness.Result) {
	if remedy := runcommand.SearchRemedy(r); remedy != "" {
		v.add(rankEssential, "  %s", remedy)
	}
}

// joinFirstNames lists the names of the first ten elements, and counts the others.
func joinFirstNames[T any](all []T, name func(T) string) string {
	names := make([]string, len(all))
	for i, element := range all {
		names[i] = name(element)
	}
	return textfmt.JoinFirst(names, 10)
}
