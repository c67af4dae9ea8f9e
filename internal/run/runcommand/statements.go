package runcommand

import (
	"slices"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/record/facts"
)

// A stored result ranks its sentences by listing some of them twice: Remarks repeats some Notes, Brief some facts, and
// Caveats some sentences on availability. This file gives each sentence its weight as a field.

// Weight says which renderings of a result show a statement.
type Weight uint8

const (
	Warning Weight = iota // all of them
	Brief                 // a short one does, if it has room
	Detail                // only a full one
)

// Statement is a sentence of a result.
type Statement struct {
	Text   string
	Weight Weight
}

// NotesOf returns the notes of r, which are warnings or details.
func NotesOf(r harness.Result) []Statement {
	return weighStoredList(r.Notes, Warning, r.Remarks, Detail)
}

// FactsOf returns what a failed run recorded, as brief statements or details. f may be nil.
func FactsOf(f *facts.Facts) []Statement {
	if f == nil {
		return nil
	}
	return weighStoredList(slices.Concat(f.Sentences, f.Notes), Detail, f.Brief, Brief)
}

// AvailabilityOf returns the sentences on the availability of a run, which are warnings or details.
func AvailabilityOf(r harness.Result) []Statement {
	a := checker.AvailabilityOf(r.Checks)
	if a == nil {
		return nil
	}

	// The caveats weaken a run that shows no failure. After a failure, they would only repeat it.
	caveat := Warning
	if r.Checks.Status == checker.Invalid || r.NodeFailed() {
		caveat = Detail
	}
	return weighStoredList(a.Sentences, Detail, a.Caveats, caveat)
}

// weighStoredList gives all sentences the usual weight, except those that a second list repeats.
func weighStoredList(all []string, usual Weight, repeated []string, special Weight) []Statement {
	statements := make([]Statement, len(all))
	for i, text := range all {
		statements[i] = Statement{text, usual}
		if slices.Contains(repeated, text) {
			statements[i].Weight = special
		}
	}
	return statements
}
