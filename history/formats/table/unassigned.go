package table

import (
	"cmp"
	"slices"
	"strings"

	"senkei/history"
	"senkei/history/internal/fields"
)

// This file checks the unassigned columns, which are the columns without a role. Such a column could change the verdict
// if it holds keys or outcomes. If that seems possible, the table is rejected, and the error names the flag that
// resolves the doubt.

// checkUnassigned returns an error if an unassigned column may affect the verdict.
func (s *sample) checkUnassigned(l *layout) error {
	return cmp.Or(s.checkStatusOfSwaps(l), s.checkOKVariant(l), s.checkEmptiedReads(l),
		s.checkHiddenOutcomes(l, s.looksLikeOutcomes),
		s.checkHiddenOutcomes(l, func(column int, _ []string) bool { return s.mayTagResponses(l, column) }),
		s.checkMissingKey(l), s.checkDuplicateRoles(l), s.checkHiddenOutcomes(l, s.isPartlyBlank), s.checkUnknownStatusWords(l),
		s.checkHiddenOutcomes(l, func(column int, cells []string) bool { return s.isNumericFlag(l, column, cells) }))
}

// checkEmptiedReads returns an error if a read would count as having found nothing, although its nested response has
// data that no role uses. A field that other responses have too, such as a tag or a shard, is no such data.
func (s *sample) checkEmptiedReads(l *layout) error {
	trueIsMiss := l.has(roleFound) && slices.Contains(notFoundNames, s.canonicalName(l.column[roleFound]))
	isEmptyRead := func(row []string) bool {
		isRead := slices.Contains(lookups, s.function(l.cell(row, roleFunction)))
		found := l.cell(row, roleFound)
		isMiss := found != "" && isTrue(found) == trueIsMiss
		hasAnswer := isMiss || l.cell(row, roleResult) != "" || l.cell(row, roleValue) != ""
		return isRead && !hasAnswer && l.isSuccessfulRow(row)
	}

	for i, name := range s.names {
		dot := strings.LastIndexByte(name, '.')
		if dot < 0 || l.taken[i] || s.isExcluded(l, i) || fields.KindOf(s.canonicalName(i)) != fields.Unknown {
			continue
		}
		response := name[:dot]
		isResponse := slices.Contains(responseNames, foldName(response[strings.LastIndexByte(response, '.')+1:]))
		if !isResponse || s.all(i, isNullOrStatus) && !s.all(i, isFlag) { // see checkHiddenOutcomes for the latter
			continue
		}

		filled := slices.DeleteFunc(slices.Clone(s.rows), func(row []string) bool { return isNullText(cellAt(row, i)) })
		if len(filled) == 0 || slices.ContainsFunc(filled, func(row []string) bool { return !isEmptyRead(row) }) {
			continue
		}

		choices := []string{
			columnsFlag(s.names, roleResult, i) + " if it is the result",
			s.addErrorColumnFlag(l, i) + " if it tells of an error, which makes the outcome unknown",
			ignoreFlag(s.names, i) + " if those reads found nothing",
		}
		if foldPath(s.columns[roleResult.String()]) != foldPath(response) {
			whole := columnsFlag([]string{response}, roleResult, 0) + " if the whole object is the result"
			choices = slices.Insert(choices, 0, whole)
		}
		return history.NewLineError(0, "the column %s has data only in reads without a result; pass\n  %s",
			columnName(s.names, i), strings.Join(choices, ", or\n  "))
	}
	return nil
}

// mayTagResponses reports whether a field beside a nested result may be all that tells a failure from a success, as in
// {"tag":"NotLeader"} and {"tag":"Ok","value":3}. That is so if it varies, and holds a word where the result is missing.
func (s *sample) mayTagResponses(l *layout, column int) bool {
	if l.has(roleStatus) || !l.has(roleResult) || s.countDistinct(column) < 2 {
		return false
	}
	envelope, _, isNested := strings.Cut(cellAt(s.names, l.column[roleResult]), ".")
	if !isNested || !strings.HasPrefix(cellAt(s.names, column), envelope+".") {
		return false
	}

	return slices.ContainsFunc(s.rows, func(row []string) bool {
		cell := cellAt(row, column)
		isWord := !isNullOrBoolean(cell) && !isTime(cell)
		return isWord && l.cell(row, roleResult) == "" && l.isSuccessfulRow(row)
	})
}

// isNumericFlag reports whether a column of 0 and 1 behaves like a flag for outcomes, and unlike the number of a shard:
// it varies for one key and one function, but all reads that returned data agree on it.
func (s *sample) isNumericFlag(l *layout, column int, cells []string) bool {
	name := s.canonicalName(column)
	if isCommonName(name) || isBookkeepingName(name) || name == "id" || s.isDisabled(roleKey) || !s.all(column, isFlag) {
		return false
	}
	hasBoth := slices.Contains(cells, "0") && slices.Contains(cells, "1")
	varies := hasBoth && s.varies(column, l.column[roleKey]) && s.varies(column, l.column[roleFunction])
	return varies && s.readsDataWhere(l, column, isTrue) != s.readsDataWhere(l, column, isFalse)
}

// checkUnknownStatusWords guards against a status column that went undetected because its words are unfamiliar.
// It applies only if we found no status, result or error column. It then returns an error if some unrecognized
// column looks like a status column: its cells vary, some of them repeat, and none is a time.
func (s *sample) checkUnknownStatusWords(l *layout) error {
	hasOutcomeColumn := l.has(roleStatus) || l.has(roleResult) || l.has(roleError)
	if hasOutcomeColumn || s.isUserAssigned(roleStatus) || s.isUserAssigned(roleError) {
		return nil
	}
	for i := range s.names {
		name := s.canonicalName(i)
		if l.taken[i] || isCommonName(name) || isBookkeepingName(name) {
			continue
		}
		if n := s.countDistinct(i); 1 < n && n < len(s.rows) && !s.some(i, isTime) {
			return s.hiddenOutcomeError(l, i)
		}
	}
	return nil
}

// checkMissingKey returns an error if there is no key column, but a column with an unknown name may hold
// keys. Ignoring it would merge several objects into one.
func (s *sample) checkMissingKey(l *layout) error {
	if s.isUserAssigned(roleKey) || l.has(roleKey) {
		return nil
	}
	for i := range s.names {
		if n := s.countDistinct(i); n > 1 && n < len(s.rows) && s.mayHoldKeys(l, i) {
			return history.NewLineError(0, "the column %s may name the object that an operation is about; "+
				"pass %s if it does, or --columns key= if there is one object",
				columnName(s.names, i), columnsFlag(s.names, roleKey, i))
		}
	}
	return nil
}

// mayHoldKeys reports whether an unidentified column could be the table's key column. It rules out columns
// whose name or contents suggest something else, such as a time or a boolean flag.
func (s *sample) mayHoldKeys(l *layout, column int) bool {
	name := s.canonicalName(column)
	switch {
	case column == l.column[roleNode] && !s.isUserAssigned(roleNode) && !l.hasPositions():
		return s.some(column, fields.LooksLikeKey)
	case l.taken[column], s.all(column, isNullOrBoolean), isBookkeepingName(name): // see table.reportUnusedColumns
		return false
	case name == "id" && l.hasEventRows(): // an id pairs an operation's two events
		return false
	case s.hasNameOf(roleClient, column), s.hasNameOf(roleFunction, column):
		if s.hasNameOf(roleStart, column) || s.all(column, s.isFunction) {
			return false
		}
		// A column called "user" could hold keys, or could just be another name for the client. If it is just
		// the client, it is the same in all of one client's rows. Likewise, if a column called "action" just
		// repeats the function, it is the same in all reads, in all writes, and so on. Rule out both cases.
		return s.varies(column, l.column[roleClient]) && s.varies(column, l.column[roleFunction])
	}
	return !isCommonName(name)
}

// varies reports whether a column has different values inside some group of rows. The second argument is the
// column to group by, or -1 to put all rows in one group. For example, grouping by client asks whether any
// one client has two different values.
func (s *sample) varies(column, within int) bool {
	before := map[string]string{}
	for _, row := range s.rows {
		group, cell := cellAt(row, within), cellAt(row, column)
		if last, known := before[group]; known && last != cell {
			return true
		}
		before[group] = cell
	}
	return false
}

// checkDuplicateRoles returns an error if a second column also looks like the key, value or result column.
// Otherwise we would silently ignore one of the two.
func (s *sample) checkDuplicateRoles(l *layout) error {
	for _, r := range []role{roleKey, roleValue, roleResult} {
		if s.isUserAssigned(r) || !l.has(r) {
			continue
		}
		for i := range s.names {
			if !l.taken[i] && s.hasNameOf(r, i) && s.countDistinct(i) > 1 && !s.all(i, isNullText) {
				likelier := l.column[r]
				if s.all(likelier, isNullOrStatus) { // the next refusal asks about these outcomes
					likelier = i
				}
				return history.NewLineError(0,
					"the columns %s and %s may both hold the %s; pass %s, or name the other one",
					columnName(s.names, l.column[r]), columnName(s.names, i), r, columnsFlag(s.names, r, likelier))
			}
		}
	}
	return nil
}

// countDistinct returns the number of distinct cells in a column.
func (s *sample) countDistinct(column int) int {
	seen := map[string]bool{}
	for _, row := range s.rows {
		seen[cellAt(row, column)] = true
	}
	return len(seen)
}

// checkHiddenOutcomes returns an error if an unassigned column seems to hold outcomes. Such a column could
// reveal that a seemingly successful operation did not succeed.
//
// The mayHoldOutcomes callback decides for each column. It gets only the cells of the rows that seem
// successful.
func (s *sample) checkHiddenOutcomes(l *layout, mayHoldOutcomes func(column int, cells []string) bool) error {
	if s.isDisabled(roleError) || s.isDisabled(roleStatus) {
		return nil
	}
	successful := slices.DeleteFunc(slices.Clone(s.rows), func(row []string) bool { return !l.isSuccessfulRow(row) })
	for i := range s.width() {
		if l.taken[i] || s.isExcluded(l, i) {
			continue
		}
		cells := make([]string, 0, len(successful))
		for _, row := range successful {
			cells = append(cells, cellAt(row, i))
		}
		if mayHoldOutcomes(i, cells) {
			return s.hiddenOutcomeError(l, i)
		}
	}
	return nil
}

// isExcluded reports whether the --columns flag rules out a column. That is the case if the column's name
// suggests a role that the flag has already assigned. For example, "--columns status=code" rules out a column
// named "outcome", which would otherwise be a candidate for the status role.
//
// A column of values, results or errors is not ruled out if it fills a gap in the assigned one.
func (s *sample) isExcluded(l *layout, column int) bool {
	for r := range roleCount {
		if !s.isUserAssigned(r) || !s.hasNameOf(r, column) {
			continue
		}
		fillsGap := func(row []string) bool {
			assigned := l.cell(row, r)
			return (isZeroText(assigned) || isFalse(assigned)) && !isZeroText(cellAt(row, column))
		}
		mayBeSplit := l.has(r) && (r == roleValue || r == roleResult || r == roleError)
		return !mayBeSplit || !slices.ContainsFunc(s.rows, fillsGap)
	}
	return false
}

// isDisabled reports whether --columns declares that no column has role r.
func (s *sample) isDisabled(r role) bool {
	column, isGiven := s.columns[r.String()]
	return isGiven && column == ""
}

// isUserAssigned reports whether --columns mentions role r, even with an empty value.
func (s *sample) isUserAssigned(r role) bool {
	for name := range s.columns {
		if as, known := parseRole(name); known && as == r {
			return true
		}
	}
	return false
}

// looksLikeOutcomes reports whether the cells of a column look like outcomes. That is so in three cases:
//   - The column's name suggests a flag for outcomes, and some cell denies success.
//   - Some cell resembles an error.
//   - The cells vary, and they are all HTTP status codes or all booleans.
func (s *sample) looksLikeOutcomes(column int, cells []string) bool {
	switch name := s.canonicalName(column); {
	case isSuccessFlagName(name) && slices.Contains(cells, "0"),
		(fields.IsSuccessFlag(name) || isSwapFlagName(name)) && slices.ContainsFunc(cells, isFalse),
		isDoubtFlagName(name) && all(cells, isFlag) && slices.ContainsFunc(cells, isTrue):
		return true
	}
	codes, flags := 0, 0
	for _, cell := range cells {
		outcome := statusWords[normalizeWord(cell)]
		switch {
		case isNullText(cell), normalizeWord(cell) == "info": // "info" may just be a log level
		case booleanWords[normalizeWord(cell)] != outcomeNone:
			flags++
		case outcome != outcomeNone && outcome != outcomeOK, errorTextPattern.MatchString(cell):
			return true
		case httpCodePattern.MatchString(cell):
			codes++
		}
	}
	return max(codes, flags) == len(cells) && len(slices.Compact(slices.Clone(cells))) > 1
}

// isPartlyBlank reports whether a column has both blank and non-blank cells, like an error column that is
// blank on success. A column whose name suggests another purpose, such as "key" or "comment", never counts.
func (s *sample) isPartlyBlank(column int, cells []string) bool {
	name := s.canonicalName(column)
	if s.isUserAssigned(roleError) && !all(cells, isFlag) && !s.hasNameOf(roleError, column) {
		return false // the user has said where the error texts are
	}
	hasRefusals := s.hasNameOf(roleResult, column) && all(cells, isNullOrBoolean) && slices.ContainsFunc(cells, isFalse)
	suggestsOutcome := s.hasNameOf(roleStatus, column) || s.hasNameOf(roleError, column) ||
		s.hasNameOf(roleEventType, column) || hasRefusals
	suggestsOther := isBookkeepingName(name) || (isCommonName(name) && !suggestsOutcome)
	return !suggestsOther && slices.ContainsFunc(cells, isNullText) && !all(cells, isNullText)
}
