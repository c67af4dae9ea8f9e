package table

import (
	"slices"
	"strings"

	"senkei/history"
	"senkei/history/internal/fields"
	"senkei/internal/base/textfmt"
)

// This file words the choices for a column that may hold outcomes. Users copy the flags that we offer, so each
// choice states its meaning, and none is offered that the column's name or cells contradict.

// hiddenOutcomeError returns the error for a column that may tell how operations ended.
func (s *sample) hiddenOutcomeError(l *layout, column int) error {
	var choices []string
	if s.all(column, isFlag) {
		choices = s.flagChoices(l, column)
	} else {
		choices = s.textChoices(l, column)
	}
	isAboutOutcomes := isOutcomeFlagName(s.canonicalName(column))
	isZeroOrOne := s.isAlwaysSet(column) && s.all(column, isFlag) && s.all(column, isNumber)
	if isZeroOrOne && !isAboutOutcomes {
		choices = append(choices, columnsFlag(s.names, roleKey, append(l.allKeyColumns(), column)...)+
			" if it tells objects apart")
	}
	if len(choices) == 0 || !isAboutOutcomes {
		choices = append(choices, ignoreFlag(s.names, column)+" if it says nothing about outcomes")
	}
	return history.NewLineError(0, "the column %s may tell how an operation ended; pass\n  %s",
		columnName(s.names, column), strings.Join(choices, ", or\n  "))
}

// textChoices returns the ways to read a column of words or numbers.
func (s *sample) textChoices(l *layout, column int) []string {
	asError := s.addErrorColumnFlag(l, column)
	if isSuccessFlagName(s.canonicalName(column)) && s.some(column, isFalse) {
		return []string{asError + " if 0 means that the outcome is unknown"}
	}
	showsError := func(row []string) bool {
		return !isNullText(cellAt(row, column)) && l.parseErrorCell(column, row[column]) != outcomeNone
	}
	hasSuccess := slices.ContainsFunc(s.rows, func(row []string) bool { return !showsError(row) })
	if !l.has(roleStatus) && (s.all(column, isStatus) || !hasSuccess) {
		return []string{columnsFlag(s.names, roleStatus, column) + " if it holds outcomes, such as ok, fail or timeout"}
	}
	return []string{asError + " if any text in it is an error, which makes the outcome unknown"}
}

// flagChoices returns the ways to read a column of true and false.
func (s *sample) flagChoices(l *layout, column int) (choices []string) {
	name := s.canonicalName(column)
	asError := s.addErrorColumnFlag(l, column)
	trueIsUnknown := asError + " if true means that the outcome is unknown, as after a timeout"
	if isDoubtFlagName(name) {
		return []string{trueIsUnknown}
	}
	isSet := func(cell string) bool { return !isNullText(cell) }
	trueIn, setIn := s.funcsWith(l, column, isTrue), s.funcsWith(l, column, isSet)
	// A read that returned data has succeeded, and has found its key.
	dataIfTrue, dataIfFalse := s.readsDataWhere(l, column, isTrue), s.readsDataWhere(l, column, isFalse)

	absent, dataIfAbsent := "false", dataIfFalse
	if slices.Contains(notFoundNames, name) {
		absent, dataIfAbsent = "true", dataIfTrue
	}
	asFound := columnsFlag(s.names, roleFound, column) + " if " + absent + " means that a read found no key"
	inLookups := slices.ContainsFunc(lookups, func(f history.Func) bool { return setIn[f] })
	mayBeFound := inLookups && !dataIfAbsent && !l.has(roleFound)
	if mayBeFound && (slices.Contains(presenceWords, name) || slices.Contains(notFoundNames, name)) {
		return []string{asFound}
	}

	hasOtherStatus := l.has(roleStatus) && l.column[roleStatus] != column
	if (setIn[history.CAS] || setIn[""]) && !l.has(roleSwapped) { // a completion may omit its function
		refused := "false"
		if !s.some(column, isFalse) {
			refused = "a blank"
		}
		choices = append(choices, columnsFlag(s.names, roleSwapped, column)+
			" if true means that a cas stored its value, and "+refused+" that it was refused")
		isOnlyOfCAS := fields.IsSuccessFlag(name) && len(trueIn) == 1 && trueIn[history.CAS]
		if isSwapFlagName(name) || isOnlyOfCAS && (hasOtherStatus || l.has(roleError)) {
			return choices
		}
	}
	if !dataIfFalse {
		const meaning = " if true means that the operation worked, and false that its outcome is unknown"
		if !hasOtherStatus {
			choices = append(choices, columnsFlag(s.names, roleStatus, column)+meaning)
		} else if isSuccessFlagName(name) {
			choices = append(choices, asError+meaning)
		}
	}
	if !dataIfTrue && !isSuccessFlagName(name) {
		choices = append(choices, trueIsUnknown)
	}
	suggestsSuccess := trueIn[history.Write] || (fields.IsSuccessFlag(name) && name != "ok")
	if mayBeFound && !suggestsSuccess {
		choices = append(choices, asFound)
	}
	return choices
}

// readsDataWhere reports whether some read returned data in a row whose cell in the column passes test.
func (s *sample) readsDataWhere(l *layout, column int, test func(string) bool) bool {
	return slices.ContainsFunc(s.rowsOf(l, lookups...), func(row []string) bool {
		isData := func(cell string) bool {
			return !isZeroText(cell) && !isStatus(cell) && cell != "-1" && cell != l.cell(row, roleKey)
		}
		return test(cellAt(row, column)) && (isData(l.cell(row, roleResult)) || isData(l.cell(row, roleValue)))
	})
}

// addErrorColumnFlag returns the flag that makes a column an error column, and keeps those that l has.
func (s *sample) addErrorColumnFlag(l *layout, column int) string {
	return columnsFlag(s.names, roleError, append(l.errorColumns(), column)...)
}

// columnsFlag returns the flag that gives role r to the columns, quoted for a shell.
func columnsFlag(header []string, r role, columns ...int) string {
	var names []string
	for _, column := range columns {
		names = append(names, columnFlag(header, column))
	}
	return "--columns " + textfmt.ShellQuote(r.String()+"="+strings.Join(names, "+"))
}

// ignoreFlag returns the flag that drops a column, quoted for a shell.
func ignoreFlag(header []string, column int) string {
	if isAlwaysRead(cellAt(header, column)) {
		header = nil // only its number drops such a column
	}
	return "--ignore " + textfmt.ShellQuote(columnFlag(header, column))
}

// isOutcomeFlagName reports whether a flag of this name is surely about outcomes.
func isOutcomeFlagName(name string) bool {
	return isSuccessFlagName(name) || isSwapFlagName(name) || isDoubtFlagName(name)
}

// isSwapFlagName reports whether name denotes the success of a compare-and-set, as cas_ok does.
func isSwapFlagName(name string) bool {
	rest, isOfCAS := strings.CutPrefix(name, "cas")
	return isOfCAS && fields.IsSuccessFlag(rest)
}

// isDoubtFlagName reports whether true in a flag of this name, such as is_unknown, cannot mean success.
func isDoubtFlagName(name string) bool {
	name = strings.TrimPrefix(strings.Replace(name, "outcome", "", 1), "is")
	isDoubtWord := statusWords[name] == outcomeUnknown && booleanWords[name] == outcomeNone
	return isDoubtWord || name == "ambiguous" || name == "indoubt"
}
