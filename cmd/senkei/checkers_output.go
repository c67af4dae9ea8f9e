package main

import (
	"fmt"

	"senkei/checker"
	"senkei/harness"
	"senkei/internal/base/textfmt"
)

// addCheckers says who has checked r: how far Porcupine agrees, or which one algorithm the user chose.
func (v *verdictText) addCheckers(r harness.Result) {
	var clause string
	switch {
	case r.Porcupine != nil:
		clause = r.Porcupine.Summary
	case r.Algorithm == checker.Porcupine:
		clause = "checked by Porcupine alone"
	case r.Algorithm != checker.AllAlgorithms:
		clause = fmt.Sprintf("checked by the algorithm %s alone", r.Algorithm)
	default:
		return
	}

	// A valid verdict has no line to spare, but its headline usually has room.
	if v.status == checker.Valid {
		joined := v.paragraphs[0]
		joined.text += "; " + textfmt.Escape(clause)
		if joined.height() == v.paragraphs[0].height() {
			v.paragraphs[0] = joined
			return
		}
	}

	// If a run failed for another reason than its keys, their verdicts matter least.
	importance := rankEssential
	if o := r.Porcupine; o != nil && v.status != checker.Valid && o.Accepted == o.Keys {
		importance = rankVerbose
	}
	v.add(importance, "%s", textfmt.Capitalize(clause))
}
