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
func (h *sample) hasZeroFilledResults(l *layout) bool {
	if !l.has(roleResult) || !l.has(roleFunction) || !strings.Contains(l.names[roleResult], ".") {
		return false
	}
	zeros, width := 0, h.width()
	for _, row := range h.rows {
		if len(row) < width {
			continue
		}
		if hasResult, _ := h.function(row[l.column[roleFunction]]).Answers(); hasResult {
			continue
		}
		if row[l.column[roleResult]] != "0" {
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
func (h *sample) claimNewValueColumn(l *layout) int {
	if !l.has(roleValue) || !l.has(roleFunction) {
		return -1
	}
	at := h.findFree(l, 0, func(i int) bool {
		name := h.canonicalName(i)
		isNamedNew := name == "new" || name == "newvalue"
		return isNamedNew && h.countDistinct(i) > 1 && !h.hasCASWithValue(l, i)
	})
	if at >= 0 {
		l.taken[at] = true
	}
	return at
}

// hasCASWithValue reports whether some compare-and-set has data in the table's value column. Null and 0 do not
// count as data, because programs put them in fields that they do not use.
//
// The caller is considering another column, `candidate`, as the place for the new value of a compare-and-set,
// and must reject it if the result is true. Rows that end before that column are skipped.
func (h *sample) hasCASWithValue(l *layout, candidate int) bool {
	return slices.ContainsFunc(h.rows, func(row []string) bool {
		if max(candidate, l.column[roleValue], l.column[roleFunction]) >= len(row) {
			return false
		}
		isPlaceholder := isNullText(row[l.column[roleValue]]) || row[l.column[roleValue]] == "0"
		return !isPlaceholder && h.function(row[l.column[roleFunction]]) == history.CAS
	})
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
