package table

import (
	"fmt"
	"slices"

	"senkei/history"
)

// This file handles a flag that says whether a compare-and-set stored its value. Programs with one response type
// write that flag in every row, so a false is an answer only in the rows of some functions.

// swapFlag is a cell of the roleSwapped column.
type swapFlag uint8

const (
	swapBlank swapFlag = iota
	swapNull
	swapFalse
	swapTrue
)

func parseSwapFlag(text string) (swapFlag, error) {
	switch {
	case text == "":
		return swapBlank, nil
	case isNullText(text):
		return swapNull, nil
	case isTrue(text):
		return swapTrue, nil
	case isFalse(text):
		return swapFalse, nil
	}
	return swapBlank, fmt.Errorf("%q does not say whether a cas stored its value; write true or false", clip(text))
}

// swapConventions describes how a table uses its roleSwapped column.
type swapConventions struct {
	funcs          map[history.Func]bool // the functions that have a true; for the others, false is a placeholder
	hasFalse       bool                  // if not, the program may leave out false, as Go's omitempty does
	isUserAssigned bool
}

func (s *sample) detectSwapConventions(l *layout) swapConventions {
	return swapConventions{
		funcs:          s.funcsWith(l, l.column[roleSwapped], isTrue),
		hasFalse:       s.some(l.column[roleSwapped], isFalse),
		isUserAssigned: s.isUserAssigned(roleSwapped),
	}
}

// applySwapFlag corrects the outcome of an operation that seems successful, but whose flag is not true. After an
// error or without an end, the flag is only a zero value.
func (t *table) applySwapFlag(o *operation) {
	if !t.has(roleSwapped) || o.f == "" || o.eventType == "invoke" {
		return
	}
	if o.outcome != outcomeOK || o.swapped == swapTrue {
		return
	}
	column := t.column[roleSwapped]
	report := func(cell, remedy string) {
		what := fmt.Sprintf("rows of %s with %s in the column %s", o.f, cell, t.names[roleSwapped])
		t.assembler.Ignore(history.Ignored{What: what, Line: o.line, Decisive: true, Remedy: remedy})
	}
	mayBeOmitted := o.swapped == swapBlank && !t.swaps.hasFalse
	switch {
	case o.f == history.CAS && (o.swapped == swapFalse || mayBeOmitted && t.swaps.isUserAssigned):
		o.outcome = outcomeFailed
		o.result, o.isResultEmpty = "", false
	case o.f == history.CAS:
		o.outcome = outcomeUnknown
		if mayBeOmitted {
			report("nothing", "If they were refused, pass "+columnsFlag(t.header, roleSwapped, column)+".")
		}
	case o.swapped != swapFalse || !t.swaps.funcs[o.f]: // a placeholder
	case !slices.Contains(lookups, o.f):
		o.outcome = outcomeUnknown
	case t.column[roleFound] != column:
		o.outcome = outcomeUnknown
		report("false", "If the key was absent, also pass "+columnsFlag(t.header, roleFound, column)+".")
	}
}

// mayDenySwap reports whether a compare-and-set counts as unknown only because of a false status, which may instead
// mean that it was refused.
func (i *interpreter) mayDenySwap(r *row, o *operation) bool {
	isSettled := i.isStatusUserAssigned || i.has(roleSwapped) || (r.extra != nil && r.extra.failure != "")
	isAnswered := r.hasEnd || r.eventType == "ok"
	return o.f == history.CAS && o.outcome == outcomeUnknown && r.isFalse && isAnswered && !isSettled
}

// checkStatusOfSwaps returns an error if the column that was taken for the status may only answer compare-and-sets:
// it is true for no other function, and either false for reads, or never false but blank for some compare-and-set.
func (s *sample) checkStatusOfSwaps(l *layout) error {
	column := l.column[roleStatus]
	if s.isUserAssigned(roleStatus) || l.has(roleSwapped) || !s.all(column, isFlag) {
		return nil
	}
	trueIn := s.funcsWith(l, column, isTrue)
	falseIn := s.funcsWith(l, column, isFalse)
	mayOmitFalse := len(falseIn) == 0 && slices.ContainsFunc(s.rowsOf(l, history.CAS), func(row []string) bool {
		return cellAt(row, column) == "" && l.isSuccessfulRow(row)
	})
	if len(trueIn) == 1 && trueIn[history.CAS] && (falseIn[history.Read] || mayOmitFalse) {
		return s.hiddenOutcomeError(l, column)
	}
	return nil
}
