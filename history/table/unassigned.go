package table

import (
	"cmp"
	"slices"

	"senkei/history"
)

// This file checks the unassigned columns, which are the columns without a role. Such a column could change the verdict
// if it holds keys or outcomes. If that seems possible, the table is rejected, and the error names the flag that
// resolves the doubt.

// checkUnassigned returns an error if a column whose meaning we did not recognize may affect the verdict, for
// example because it seems to hold keys or outcomes.
func (h *sample) checkUnassigned(l *layout) error {
	return cmp.Or(h.checkHiddenOutcomes(l, h.looksLikeOutcomes), h.checkMissingKey(l), h.checkDuplicateRoles(l),
		h.checkHiddenOutcomes(l, h.isPartlyBlank), h.checkUnknownStatusWords(l))
}

// checkUnknownStatusWords guards against a status column that went undetected because its words are unfamiliar.
// It applies only if we found no status, result or error column. It then returns an error if some unrecognized
// column looks like a status column: its cells vary, some of them repeat, and none is a time.
func (h *sample) checkUnknownStatusWords(l *layout) error {
	hasOutcomeColumn := l.has(roleStatus) || l.has(roleResult) || l.has(roleError)
	if hasOutcomeColumn || h.isUserAssigned(roleStatus) || h.isUserAssigned(roleError) {
		return nil
	}
	for i := range h.names {
		name := h.canonicalName(i)
		if l.taken[i] || isCommonName(name) || slices.Contains(bookkeepingNames, name) {
			continue
		}
		if n := h.countDistinct(i); 1 < n && n < len(h.rows) && !h.some(i, isTime) {
			return history.NewLineError(0, "the column %s may tell how an operation ended; pass --columns %s if it "+
				"does, or --columns status= if it does not", columnName(h.names, i), h.assignment(roleStatus, i))
		}
	}
	return nil
}

// checkMissingKey returns an error if there is no key column, but a column with an unknown name may hold
// keys. Ignoring it would merge several objects into one.
func (h *sample) checkMissingKey(l *layout) error {
	if h.isUserAssigned(roleKey) || l.has(roleKey) {
		return nil
	}
	for i := range h.names {
		if n := h.countDistinct(i); n > 1 && n < len(h.rows) && h.mayHoldKeys(l, i) {
			return history.NewLineError(0, "the column %s may name the object that an operation is about; "+
				"pass --columns %s if it does, or --columns key= if there is one object",
				columnName(h.names, i), h.assignment(roleKey, i))
		}
	}
	return nil
}

// mayHoldKeys reports whether an unidentified column could be the table's key column. It rules out columns
// whose name or contents suggest something else, such as a time or a boolean flag.
func (h *sample) mayHoldKeys(l *layout, column int) bool {
	name := h.canonicalName(column)
	switch {
	case l.taken[column], h.all(column, isNullOrBoolean), slices.Contains(bookkeepingNames, foldName(h.names[column])):
		return false
	case name == "id" && l.hasEventRows(): // an id pairs an operation's two events
		return false
	case slices.Contains(commonNames[roleClient], name), slices.Contains(commonNames[roleFunction], name):
		if isTimeName(name) || h.all(column, h.isFunction) {
			return false
		}
		// A column called "user" could hold keys, or could just be another name for the client. If it is just
		// the client, it is the same in all of one client's rows. Likewise, if a column called "action" just
		// repeats the function, it is the same in all reads, in all writes, and so on. Rule out both cases.
		return h.varies(column, l.column[roleClient]) && h.varies(column, l.column[roleFunction])
	}
	return !isCommonName(name)
}

// varies reports whether a column has different values inside some group of rows. The second argument is the
// column to group by, or -1 to put all rows in one group. For example, grouping by client asks whether any
// one client has two different values.
func (h *sample) varies(column, within int) bool {
	before := map[string]string{}
	for _, row := range h.rows {
		if max(column, within) >= len(row) {
			continue
		}
		group := ""
		if within >= 0 {
			group = row[within]
		}
		if last, known := before[group]; known && last != row[column] {
			return true
		}
		before[group] = row[column]
	}
	return false
}

// checkDuplicateRoles returns an error if a second column also looks like the key, value or result column.
// Otherwise we would silently ignore one of the two.
func (h *sample) checkDuplicateRoles(l *layout) error {
	for _, r := range []role{roleKey, roleValue, roleResult} {
		if h.isUserAssigned(r) || !l.has(r) {
			continue
		}
		for i := range h.names {
			if !l.taken[i] && slices.Contains(commonNames[r], h.canonicalName(i)) && h.countDistinct(i) > 1 {
				return history.NewLineError(0,
					"the columns %s and %s may both hold the %s; pass --columns %s, or name the other one",
					columnName(h.names, l.column[r]), columnName(h.names, i), r, h.assignment(r, l.column[r]))
			}
		}
	}
	return nil
}

// countDistinct returns the number of distinct cells in a column.
func (h *sample) countDistinct(column int) int {
	seen := map[string]bool{}
	for _, row := range h.rows {
		if column < len(row) {
			seen[row[column]] = true
		}
	}
	return len(seen)
}

// checkHiddenOutcomes returns an error if an unassigned column seems to hold outcomes. Such a column could
// reveal that a seemingly successful operation did not succeed.
//
// The mayHoldOutcomes callback decides for each column. It gets only the cells of the rows that seem
// successful.
func (h *sample) checkHiddenOutcomes(l *layout, mayHoldOutcomes func(column int, cells []string) bool) error {
	isStatusDisabled := !l.has(roleStatus) && h.isUserAssigned(roleStatus)
	if h.isUserAssigned(roleError) || isStatusDisabled {
		return nil
	}
	successful := slices.DeleteFunc(slices.Clone(h.rows), func(row []string) bool { return !l.isSuccessfulRow(row) })
	for i := range h.width() {
		if l.taken[i] || h.isExcluded(i) {
			continue
		}
		cells := make([]string, 0, len(successful))
		for _, row := range successful {
			if i < len(row) {
				cells = append(cells, row[i])
			}
		}
		if mayHoldOutcomes(i, cells) {
			r := roleStatus
			if l.has(roleStatus) || !h.all(i, isStatus) {
				r = roleError // in this role, any text is an error
			}
			return history.NewLineError(0, "the column %s may tell how an operation ended; pass --columns %s if it "+
				"does, or --columns %s= if it does not", columnName(h.names, i), h.assignment(r, i), r)
		}
	}
	return nil
}

// isExcluded reports whether the --columns flag rules out a column. That is the case if the column's name
// suggests a role that the flag has already assigned. For example, "--columns status=code" rules out a column
// named "outcome", which would otherwise be a candidate for the status role.
func (h *sample) isExcluded(column int) bool {
	for r, names := range commonNames {
		if h.isUserAssigned(role(r)) && slices.Contains(names, h.canonicalName(column)) {
			return true
		}
	}
	return false
}

// isUserAssigned reports whether --columns mentions role r, even with an empty value.
func (h *sample) isUserAssigned(r role) bool {
	for name := range h.columns {
		if as, known := parseRole(name); known && as == r {
			return true
		}
	}
	return false
}

// looksLikeOutcomes reports whether the cells of a column look like outcomes. That is so in three cases:
//   - The column's name suggests a success flag, and some cell is 0.
//   - Some cell resembles an error.
//   - The cells vary, and they are all HTTP status codes or all booleans.
func (h *sample) looksLikeOutcomes(column int, cells []string) bool {
	if isSuccessFlagName(h.canonicalName(column)) && slices.Contains(cells, "0") {
		return true
	}
	codes, flags, first := 0, 0, ""
	varies := false
	for _, cell := range cells {
		outcome := statusWords[normalizeWord(cell)]
		switch {
		case isNullText(cell), normalizeWord(cell) == "info": // "info" may just be a log level
			continue
		case booleanWords[normalizeWord(cell)] != outcomeNone:
			flags++
		case outcome != outcomeNone && outcome != outcomeOK, errorTextPattern.MatchString(cell):
			return true
		case httpCodePattern.MatchString(cell):
			codes++
		}
		first = cmp.Or(first, cell)
		varies = varies || cell != first
	}
	return varies && codes+flags > 0 && max(codes, flags) == len(cells)
}

// isPartlyBlank reports whether a column has both blank and non-blank cells, like an error column that is
// blank on success. A column whose name suggests another purpose, such as "key" or "comment", never counts.
func (h *sample) isPartlyBlank(column int, cells []string) bool {
	name := h.canonicalName(column)
	suggests := func(r role) bool { return slices.Contains(commonNames[r], name) }
	suggestsOutcome := suggests(roleStatus) || suggests(roleError) || suggests(roleEventType)
	suggestsOtherRole := isCommonName(name) && !suggestsOutcome
	if suggestsOtherRole || slices.Contains(bookkeepingNames, name) {
		return false
	}
	blank := 0
	for _, cell := range cells {
		if isNullText(cell) {
			blank++
		}
	}
	return 0 < blank && blank < len(cells)
}
