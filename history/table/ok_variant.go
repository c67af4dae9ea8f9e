package table

import (
	"slices"
	"strings"

	"senkei/history"
)

// This file handles a response that is a tagged union, as Rust's Result is in JSON: {"Ok":1} or {"Err":"timeout"}. Its
// field Ok holds the result, although the same name is a success flag elsewhere, as in {"ok":1,"value":5}.

// checkOKVariant returns an error if the status column may be such a field. That is so if reads have data in it, and
// nowhere else.
func (s *sample) checkOKVariant(l *layout) error {
	column := l.column[roleStatus]
	isNestedOK := strings.HasSuffix(foldPath(cellAt(s.names, column)), ".ok")
	if !isNestedOK || s.isUserAssigned(roleStatus) || s.isUserAssigned(roleResult) {
		return nil
	}

	reads := s.rowsOf(l, lookups...)
	hasResult := func(row []string) bool { return l.cell(row, roleResult) != "" || !isNullText(l.cell(row, roleValue)) }
	hasData := func(row []string) bool { return !isNullOrStatus(cellAt(row, column)) }
	if slices.ContainsFunc(reads, hasResult) || !slices.ContainsFunc(reads, hasData) {
		return nil
	}
	return history.NewLineError(0, "the column %s has the only data of the reads; pass\n  %s if it is the result, or\n"+
		"  %s if it says whether an operation worked", columnName(s.names, column),
		columnsFlag(s.names, roleResult, column), columnsFlag(s.names, roleStatus, column))
}

// isSilentFailure reports whether --columns takes the result from the field Ok of the response at path, and this response
// is a failure that no error text shows. It must not pass for a success without a result.
func (e *envelopes) isSilentFailure(path string, response history.Value) bool {
	union := e.byPath[e.fold(path)]
	if union == nil || !union.hasOKVariant {
		return false
	}

	// Unless some row spells an empty success otherwise, null may be one.
	if response == history.Absent {
		return union.hasEmptyOK
	}

	name, payload, isVariant := variantOf(response)
	_, isText := payload.Text()
	return isVariant && name == "err" && !isText
}

// variantOf returns the folded name and the value of an object's field, and whether it is the only one.
func variantOf(object history.Value) (name string, payload history.Value, isVariant bool) {
	count := 0
	for field, value := range object.Entries() {
		name, _ = field.Text()
		payload = value
		count++
	}
	return foldName(name), payload, count == 1
}
