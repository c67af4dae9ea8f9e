package table

import (
	"slices"
	"strings"

	"senkei/history"
)

// This file recognizes placeholders. Some programs use one request type and one response type for all functions. They
// fill the fields that a function does not use with placeholders, usually zeros, which must not be read as data.

// hasZeroFilledResults reports whether the table writes 0 in the result column to mean "no result". It
// assumes so if all of these hold:
//   - The result column is a nested field, such as Output.Value.
//   - The sample has rows for functions that return nothing, such as writes.
//   - All of those rows have 0 in the result column.
func (s *sample) hasZeroFilledResults(l *layout) bool {
	if !l.has(roleResult) || !strings.Contains(l.names[roleResult], ".") {
		return false
	}
	zeros := 0
	for _, row := range s.rows {
		if hasResult, _ := s.function(l.cell(row, roleFunction)).Answers(); hasResult || len(row) < len(s.names) {
			continue
		}
		if l.cell(row, roleResult) != "0" {
			return false
		}
		zeros++
	}
	return zeros > 0
}

// claimNewValueColumn finds the column that holds the value written by each compare-and-set, and marks it as
// taken. The column must be named "new" or "new value".
//
// It returns the column's index, or -1 if there is none. It also returns -1 if a compare-and-set already has
// its data in the regular value column.
func (s *sample) claimNewValueColumn(l *layout) int {
	hasValue := func(row []string) bool { // programs put null or 0 in the fields that they do not use
		return !isNullText(l.cell(row, roleValue)) && l.cell(row, roleValue) != "0"
	}
	if !l.has(roleValue) || slices.ContainsFunc(s.rowsOf(l, history.CAS), hasValue) {
		return -1
	}
	at := s.findFree(l, 0, func(i int) bool {
		name := s.canonicalName(i)
		return (name == "new" || name == "newvalue") && s.countDistinct(i) > 1
	})
	if at >= 0 {
		l.taken[at] = true
	}
	return at
}

// readNewValue handles tables that have a separate column for the value that a compare-and-set writes. If the
// row is a compare-and-set and has a value in that column, readNewValue stores the value in to.value.
func (r *rowReader) readNewValue(fields []field, to *row) error {
	if r.newValueColumn < 0 || r.newValueColumn >= len(fields) || r.resolveFunc(to.function) != history.CAS {
		return nil
	}
	c, err := r.cells.parse(fields[r.newValueColumn])
	if err == nil && c.hasValue() {
		to.value = c
	}
	return err
}
