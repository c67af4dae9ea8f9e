package verdicttext

import (
	"cmp"
	"slices"
	"strings"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/tally"
)

// This file holds the paragraphs that the verdicts on many runs share.

// OfTally starts the verdict on the runs of t. summary names the work and counts its runs.
func OfTally(t *tally.Tally, summary string) *Text {
	overall := t.Verdict()
	if overall.Status == checker.Valid && t.Total().Known > 0 {
		return New(overall.Status, KnownWord, summary)
	}
	if overall.Status != checker.Unknown {
		return New(overall.Status, Word(overall.Status), summary)
	}
	v := New(overall.Status, Word(overall.Status), overall.Reason)
	v.Add(RankEssential, "%s", textfmt.Capitalize(summary))
	return v
}

// AddWarnings adds the warnings of t, except those that v gives already, as a warning on a single run or as the cause of
// the verdict.
func (v *Text) AddWarnings(t *tally.Tally) {
	given := v.paragraphs
	for _, w := range t.Warnings() {
		givesWarning := func(p paragraph) bool { return p.rank <= RankEssential && w.IsGivenBy(p.text) }
		if !slices.ContainsFunc(given, givesWarning) {
			v.Warn("%s", w)
		}
	}
}

// ExampleRun is a run that did not pass, and stands for others like it.
type ExampleRun struct {
	Title  string
	Cause  string // "" to take it from the kept run
	Replay string // the command that repeats the run if it was not kept
	Dir    string // "" if the run was not kept
	doubts []string
	// isSecondary is set if the run's own verdict explains another of its failures.
	isSecondary bool
}

func (e ExampleRun) replayCommand() string {
	if e.Dir == "" {
		return e.Replay
	}
	return cmdline.Senkei("replay", e.Dir).String() // the cause describes the kept run, which may have been shrunk
}

// AddExamples explains the first run, which must be the gravest, and leaves the others to --verbose.
func (v *Text) AddExamples(all ...ExampleRun) {
	if len(all) > 0 && v.Status != checker.Valid {
		v.addExample(all[0])
		all = all[1:]
		if len(all) > 0 {
			v.AddHint("--verbose explains %s.", textfmt.Count(len(all), "more symptom"))
		}
	}
	for _, e := range all {
		v.Add(RankVerbose, "%s", e.Title)
		v.Add(RankVerbose, "  %s", e.Cause)
		for _, doubt := range e.doubts {
			v.Add(RankVerbose, "  %s", doubt)
		}
		v.AddCode(RankVerbose, "  Reproduce", e.replayCommand())
	}
}

func (v *Text) addExample(e ExampleRun) {
	if e.Title != "" {
		v.Add(RankEssential, "%s", e.Title)
	}
	var r harness.Result
	var test record.Record
	if e.Dir != "" { // if its files cannot be read, e.cause has to do
		r, _ = harness.Dir(e.Dir).ReadResult()
		test, _ = harness.Dir(e.Dir).ReadTest()
	}
	namesFault := false
	isUnknown := r.Verdict != "" && r.Checks.Status == checker.Unknown

	// The run's own explanation is the fuller one, unless e.cause also explains a broken invariant.
	if e.isSecondary {
		v.Add(RankEssential, "  %s", strings.TrimSpace(e.Cause+" The report begins with another failure of this run."))
	} else if checker.CoreOf(r.Checks.Evidence) != nil && test.Broken == "" {
		v.Add(RankEssential, "  %s", textfmt.Sentence(r.Checks.Summary))
		namesFault = v.addExplanation(r.Checks)
	} else if cause := cmp.Or(e.Cause, tally.Reason(r.Checks)); cause != "" && isUnknown {
		v.Add(RankDoubt, "  %s", cause)
	} else if cause != "" {
		v.Add(RankEssential, "  %s", cause)
		v.paragraphs[len(v.paragraphs)-1].endsInQuote = r.NodeFailed()
	}
	if !e.isSecondary {
		v.addFacts(r.Facts)
		v.addCheckers(r, len(v.paragraphs))
	}
	if !namesFault && len(r.Faults) > 0 {
		importance := RankEssential
		if r.Facts != nil && len(r.Facts.Deaths) > 0 { // the line with which a node died matters more
			importance = RankFact
		}
		v.Add(importance, "  Faults of this run: %s.", textfmt.FaultCounts(r.Faults))
	}
	if r.Verdict != "" {
		v.AddRemedy(r)
	}
	v.addNotes(r)
	for _, doubt := range e.doubts {
		if !slices.Contains(r.Notes, doubt) {
			v.Warn("%s", doubt)
		}
	}
	v.AddCode(RankLink, "Report", r.Report)
	v.AddCode(RankLink, "Reproduce", e.replayCommand())
	v.addWhy(r)
}

// AddRemedy adds the advice of [runcommand.SearchRemedy] for r, if there is any.
func (v *Text) AddRemedy(r harness.Result) {
	if remedy := runcommand.SearchRemedy(r); remedy != "" {
		v.Add(RankEssential, "  %s", remedy)
	}
}
