package report

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"

	"senkei/checker"
	"senkei/checker/consistency"
	"senkei/internal/base/textfmt"
)

// This file presents the verdict: the banner at the top of the page, the table that breaks the verdict down
// by property, and the table of weaker consistency models.

// banner is the verdict's headline and its one-sentence reason.
type banner struct {
	Class    string // "invalid", "valid" or "unknown"
	Sign     string // a symbol, so that colour is not the only cue
	Headline string
	Detail   string // the part of the summary that is too long for the headline
	Reason   string
	Remedy   string
	Checkers string   // how far Porcupine and Senkei's checker agree
	Advice   []string // what to do about an unknown verdict
}

// newBanner builds the banner from the verdict's status, summary and reason.
func newBanner(r Report) banner {
	v := r.Verdict
	status := v.Status.String()
	b := banner{Class: status, Reason: clipProse(v.Reason, bannerRunes), Remedy: v.Remedy.Advice()}
	b.Checkers = clipProse(r.Checkers, sentenceRunes)
	b.Headline = strings.ToUpper(status[:1]) + status[1:]
	if IsDesignFinding(v) {
		b.Headline = "Design finding"
	}
	if v.Summary != "" {
		headline, detail := splitSummary(clipProse(v.Summary, sentenceRunes))
		b.Headline += ": " + headline
		b.Detail = detail
	}
	switch v.Status {
	case checker.Invalid:
		b.Sign = "✕"
	case checker.Valid:
		b.Sign = "✓"
		if len(r.Notes) > 0 {
			b.Reason = "No check failed. See the notes below."
		}
		b.Reason = cmp.Or(b.Reason, "Every check passed.")
	default:
		b.Sign, b.Advice = "?", unknownAdvice
		b.Reason = cmp.Or(b.Reason, "The question was not decided.")
	}
	return b
}

// bannerRunes limits the reason in the banner, which may join several sentences and quote an error.
const bannerRunes = 1500

// headlineRunes is roughly how many characters fit on one line of the headline.
const headlineRunes = 50

// splitSummary splits a verdict's summary into a short headline and the detail, so that lists of keys stay
// out of the headline. It splits at the first semicolon, as in this example:
//
//	the history is not linearizable; 2 of 6 keys are broken: k1, k3
//
// If that leaves a headline that is longer than headlineRunes and contains a colon, it splits at the first
// colon instead.
func splitSummary(summary string) (headline, detail string) {
	headline, detail, _ = strings.Cut(summary, "; ")
	if claim, _, found := strings.Cut(headline, ": "); found && utf8.RuneCountInString(headline) > headlineRunes {
		return claim, summary[len(claim+": "):]
	}
	if detail != "" {
		detail = textfmt.Sentence(detail)
	}
	return headline, detail
}

var unknownAdvice = []string{
	"Unknown is not a pass: nothing was proved, neither for the system nor against it.",
	"If the check ran out of time or memory, check the same history again with larger limits, or run with fewer operations per key: the search grows with the operations that overlap.",
	"If the run proved too little, look at the counts and the faults below for what never succeeded or was never in force, and run longer, with gentler faults or with more clients.",
}

// verdictRow is one row of the table of verdicts. A row covers a property (such as linearizability), one key,
// or a group of keys.
type verdictRow struct {
	Indent                  int // 0…3
	Property, Class, Reason string
}

// maxVerdictRows is the maximum number of rows in the table that breaks a verdict down by property.
const maxVerdictRows = 200

// verdictRows appends a row for v to rows, and then does the same for each sub-verdict in v.Parts.
func verdictRows(v checker.Verdict, indent int, rows []verdictRow) []verdictRow {
	if len(rows) == maxVerdictRows {
		return rows
	}
	if len(v.Parts) == 1 && v.Parts[0].Key == "" && v.Parts[0].Property == v.Property { // the history has no keys
		return verdictRows(v.Parts[0], indent, rows)
	}
	name := v.Property
	if v.Key != "" && indent > 0 {
		name = "key " + v.Key // the parent row already names the property
	}
	row := verdictRow{
		Indent:   min(indent, 3),
		Property: clip(name, nameRunes), Class: v.Status.String(), Reason: clipProse(v.Reason, sentenceRunes),
	}
	// Do not repeat a reason that a sub-verdict's row will show.
	if slices.ContainsFunc(v.Parts, func(part checker.Verdict) bool { return part.Reason == v.Reason }) {
		row.Reason = ""
	}
	rows = append(rows, row)
	// To keep the table short, keys that passed without remark share one row, such as "12 keys".
	quiet := 0
	for _, part := range v.Parts {
		if part.Key != "" && part.Status == checker.Valid && part.Reason == "" {
			quiet++
			continue
		}
		rows = verdictRows(part, indent+1, rows)
	}
	if quiet > 0 && len(rows) < maxVerdictRows {
		rows = append(rows, verdictRow{
			Indent: min(indent+1, 3), Property: textfmt.Count(quiet, "key"), Class: checker.Valid.String(),
		})
	}
	return rows
}

// expectedRows returns the table rows for the verdicts in Report.Expectations. A fault schedule can state
// what it expects to happen during the run. Each verdict says whether one such expectation was met.
func expectedRows(verdicts []checker.Verdict) []verdictRow {
	var rows []verdictRow
	for _, v := range verdicts {
		rows = verdictRows(v, 0, rows)
	}
	return rows
}

// maxModels is the maximum number of rows in the page's table of verdicts on weaker consistency models.
const maxModels = 20

// weakerModels is the page's section on weaker consistency models.
type weakerModels struct {
	Strongest string
	Models    []modelRow
}

// modelRow is a table row that says whether the history satisfies one consistency model, such as causal
// consistency.
type modelRow struct{ Model, Meaning, Class, Reason string }

// newWeakerModels builds the section that lists the verdict on each consistency model. headReason is the
// explanation that is shown at the top of the page. If a model's verdict has the same explanation, its row
// just says "See above."
func newWeakerModels(l *consistency.Result, headReason string) *weakerModels {
	if l == nil {
		return nil
	}
	s := &weakerModels{Strongest: clipProse(l.Strongest(), sentenceRunes)}
	for _, m := range l.Verdicts[:min(len(l.Verdicts), maxModels)] {
		if m.Reason == headReason {
			m.Reason = "See above."
		}
		class := m.Status.String()
		if m.Untested {
			class = "untested"
		}
		s.Models = append(s.Models, modelRow{
			Model: clip(m.Model, nameRunes), Meaning: consistency.Meaning(m.Model),
			Class: class, Reason: clipProse(m.Reason, sentenceRunes),
		})
	}
	return s
}

// DesignProperty names the property that checks a simulated node against design rules. Design rules describe
// exactly how Senkei's own Raft node (the reference node) behaves. A node with a different design may break
// them and still be correct.
const DesignProperty = "node design"

// IsDesignFinding reports whether the only problem in v is that a node behaved differently from Senkei's own
// Raft node (see [DesignProperty]). Such a difference makes v invalid, but need not be a bug.
func IsDesignFinding(v checker.Verdict) bool {
	// The results of earlier releases have no kinds.
	differs := v.Status == checker.Invalid && (v.Kind == checker.DesignDiffers || v.Property == DesignProperty)
	for _, part := range v.Parts {
		if part.Status != checker.Invalid {
			continue
		}
		if !IsDesignFinding(part) {
			return false
		}
		differs = v.Status == checker.Invalid
	}
	return differs
}
