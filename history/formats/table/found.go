package table

import (
	"fmt"
	"slices"

	"senkei/history"
)

// This file handles a flag that says whether a read found its key, as Go's "value, found := get(key)" gives it. A
// false there is an observation, not a failure.

// lookups are the functions that may find nothing.
var lookups = []history.Func{history.Read, history.Dequeue, history.Pop}

// foundHoldsValues reports whether a column named "found" holds what the reads returned, although all its cells look
// like flags. That is so if no other column can hold it, and some read has true or 1 there, or a 0 that was written.
func (s *sample) foundHoldsValues(l *layout) bool {
	if !l.has(roleFound) || l.has(roleResult) || !s.hasNameOf(roleResult, l.column[roleFound]) ||
		s.isUserAssigned(roleFound) || s.isUserAssigned(roleResult) {
		return false
	}
	reads := s.rowsOf(l, lookups...)
	hasValue := func(row []string) bool { return !isNullText(l.cell(row, roleValue)) }
	writesZero := s.some(l.column[roleValue], func(cell string) bool { return cell == "0" })
	isFound := func(row []string) bool {
		found, _ := l.parseFound(l.cell(row, roleFound))
		return found == outcomeOK || (writesZero && l.cell(row, roleFound) == "0")
	}
	return !slices.ContainsFunc(reads, hasValue) && slices.ContainsFunc(reads, isFound)
}

// parseFound returns outcomeOK or outcomeNotFound for a cell of the roleFound column, and outcomeNone for a blank one.
func (l *layout) parseFound(text string) (outcome, error) {
	switch {
	case isNullText(text):
		return outcomeNone, nil
	case !isFlag(text):
		return outcomeNone, fmt.Errorf("%q does not say whether the key was found; write true or false", clip(text))
	case isTrue(text) == slices.Contains(notFoundNames, canonicalColumnName(l.names[roleFound])):
		return outcomeNotFound, nil
	}
	return outcomeOK, nil
}

// applyFound replaces the zero value that a read returns for an absent key with null.
func (r *row) applyFound(f history.Func) {
	if r.found != outcomeNotFound || !f.RequiresResult() || f.TakesArgument() {
		return
	}
	for _, c := range []*cell{&r.value, &r.result} {
		if !c.hasValue() || c.value == "0" || c.value == "false" || isMissingMarker(c.value) {
			*c = cell{value: "null"}
		}
	}
}

// contradictsFound reports whether the row's found flag says something that its operation does not. A false is
// the zero value of a function that has no use for the flag, but it may mean that a compare-and-set was refused.
func (l *layout) contradictsFound(r *row, f history.Func) bool {
	if l.has(roleSwapped) && (f == history.CAS || !f.RequiresResult() && l.column[roleFound] == l.column[roleSwapped]) {
		return false // see table.applySwapFlag
	}
	if r.found != outcomeNone && !f.RequiresResult() {
		zero, _ := l.parseFound("false")
		return r.found != zero || (r.found == outcomeNotFound && f == history.CAS && r.status == outcomeNone)
	}
	return r.found == outcomeNotFound && (r.result.isData() || (r.value.isData() && r.value.key != r.key))
}

// mayDenyFinding reports whether an operation counts as unknown only because of a false that may instead mean "not
// found", as in Go's "value, ok := get(key)". For a write, that false would be the zero value, and never true.
func (i *interpreter) mayDenyFinding(r *row, o *operation) bool {
	isSettled := i.isStatusUserAssigned || i.has(roleFound) || (r.extra != nil && r.extra.failure != "")
	isLookup := slices.Contains(lookups, o.f)
	if o.outcome != outcomeUnknown || (!isLookup && i.funcsMarkedOK[o.f]) || !r.hasEnd || isSettled {
		return false
	}
	if i.hasStatusColumn {
		return r.isFalse && canonicalColumnName(i.names[roleStatus]) == "ok"
	}
	return isLookup && r.result.value == "false"
}
