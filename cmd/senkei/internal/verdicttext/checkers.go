package verdicttext

import (
	"fmt"
	"slices"

	"senkei/checker"
	"senkei/harness"
	"senkei/internal/base/textfmt"
)

// addCheckers says who has checked r: how far Porcupine agrees, or which one algorithm the user chose. The sentence
// goes before the paragraph with the index next, which counts the operations if there is such a paragraph.
func (v *Text) addCheckers(r harness.Result, next int) {
	clause, short := describeCheckers(r)
	if clause == "" {
		return
	}

	importance := RankEssential
	switch {
	case v.Status != checker.Valid:
		if o := r.Porcupine; o != nil && len(r.BrokenKeys) == 0 && o.Rejected == 0 && len(o.Disputed) == 0 {
			importance = RankVerbose // the run failed for another reason than its keys
		}
	case v.appendClause(0, clause):
		// A valid verdict has no line to spare, but its headline or its counts usually have room.
		return
	case v.appendClause(0, short) || next < len(v.paragraphs) && v.appendClause(next, short):
		importance = RankVerbose
	}

	sentence := paragraph{rank: importance, text: textfmt.Escape(textfmt.Capitalize(clause))}
	v.paragraphs = slices.Insert(v.paragraphs, next, sentence)
}

// describeCheckers returns a clause that says who has checked r, and a shorter one that suffices for a valid verdict.
// Both are empty if there is nothing to say.
func describeCheckers(r harness.Result) (clause, short string) {
	switch o := r.Porcupine; {
	case o != nil && r.Algorithm == checker.AllAlgorithms && len(o.Unfinished) > 0:
		return o.Summary, fmt.Sprintf("Porcupine rechecked %s of %s", textfmt.Number(o.Accepted), textfmt.Count(o.Keys, "key"))
	case o != nil && r.Algorithm == checker.AllAlgorithms:
		return o.Summary, "Porcupine agrees on every key"
	case o != nil:
		clause = o.Summary
	case r.Algorithm == checker.Porcupine:
		clause = "checked by Porcupine alone"
	case r.Algorithm != checker.AllAlgorithms:
		clause = fmt.Sprintf("checked by the algorithm %s alone", r.Algorithm)
	}
	return clause, clause
}

// appendClause adds a clause to paragraph i if that takes no further line, and reports whether it did.
func (v *Text) appendClause(i int, clause string) bool {
	joined := v.paragraphs[i]
	joined.text += "; " + textfmt.Escape(clause)
	if joined.height() > v.paragraphs[i].height() {
		return false
	}

	v.paragraphs[i] = joined
	return true
}
