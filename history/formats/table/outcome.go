package table

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"senkei/history"
	"senkei/history/internal/fields"
)

// This file determines the outcome of an operation. The outcome comes from a status column, from error columns, or from
// the result column.

// parseStatus returns the outcome that a status cell states. The cell may hold a status word, an error
// message, a success flag or an HTTP code. HTTP 2xx means success, 404 means not found, and any other 4xx or
// 5xx means an unknown outcome. A blank cell gives outcomeNone, and an unrecognized cell is an error.
func (l *layout) parseStatus(c *cell) (outcome, error) {
	text := c.text
	if c.outcome != outcomeNone || !c.hasValue() {
		return c.outcome, nil
	}
	if l.isStatusFlag && booleanWords[text] != outcomeNone { // t and f, as PostgreSQL writes them
		return booleanWords[text], nil
	}
	if code, err := strconv.Atoi(text); err == nil {
		switch {
		case code == 1 && l.isStatusFlag, 200 <= code && code < 300:
			return outcomeOK, nil
		case code == 404:
			return outcomeNotFound, nil
		case code == 0 && l.isStatusFlag, 400 <= code && code < 600:
			return outcomeUnknown, nil
		}
	}
	if errorTextPattern.MatchString(text) {
		return outcomeUnknown, nil
	}
	if outcome := statusOnlyWords[normalizeWord(text)]; outcome != outcomeNone {
		return outcome, nil
	}
	return outcomeNone, fmt.Errorf("the outcome %q is unclear; write ok, fail (it had no effect) or info (unknown)",
		clip(text))
}

// isSuccessFlagName reports whether name denotes a success flag or a count of affected rows. In such a
// column, 0 means that the operation did not succeed.
func isSuccessFlagName(name string) bool {
	return name == "acked" || name == "acknowledged" || name == "exists" || fields.IsSuccessFlag(name)
}

// httpCodePattern matches common HTTP status codes.
var httpCodePattern = regexp.MustCompile(`^(?:20[0-8]|30[0-8]|40\d|41\d|42[1-9]|431|451|50\d|51[01])$`)

// noErrorPattern matches the placeholders for "no error" in an error column, and harmless log levels.
var noErrorPattern = regexp.MustCompile(`^(?:[-0.]*|no[ _-]?errors?|""|\[\]|\{\}|info|debug)$`)

// parseErrorCell interprets a non-blank cell of an error column. It returns outcomeNone if the cell shows no
// error, as with a log level or a word for success.
func (l *layout) parseErrorCell(column int, text string) outcome {
	word := normalizeWord(text)
	truth := booleanWords[word]
	// In a column named "error", true means an error. In a column named "success", false does. The user can
	// pick either one as the error column with --columns.
	isSuccessFlag := l.successFlags[column]
	showsError := truth == outcomeOK
	if isSuccessFlag {
		showsError = truth == outcomeUnknown || word == "0"
	}
	switch {
	case showsError:
		return outcomeUnknown
	case truth != outcomeNone, isSuccessFlag && isNumber(word):
		return outcomeNone
	}
	switch outcome := statusWords[word]; {
	case noErrorPattern.MatchString(word), outcome == outcomeOK:
		return outcomeNone
	case outcome == outcomeNotFound:
		return outcomeNotFound
	}
	return outcomeUnknown
}

// applyErrorCell updates a row's status and error text from a cell of an error column.
//
// If the status says success but the cell shows an error, the outcome becomes unknown. The exception is a
// table that Encode wrote, whose status column is always trusted.
func (l *layout) applyErrorCell(column int, text string, to *row) {
	if isNullText(text) {
		return
	}
	if to.extra == nil {
		to.extra = &extraFields{}
	}
	outcome := l.parseErrorCell(column, text)
	if outcome == outcomeNone {
		return
	}
	to.extra.failure = cmp.Or(to.extra.failure, text)
	if to.status == outcomeNone {
		to.status = outcome
	} else if to.status == outcomeOK && !l.hasPositions() {
		to.status = outcomeUnknown
	}
}

// isSuccessfulRow reports whether a sample row is a successful operation or an ok event.
func (l *layout) isSuccessfulRow(row []string) bool {
	if l.hasEventRows() {
		return eventTypeWords[normalizeWord(l.cell(row, roleEventType))] == "ok" && !l.isError(l.cell(row, roleStatus))
	}
	ends := cellAt(row, max(l.column[roleEnd], l.column[roleDuration]))
	if isNullText(ends) || noEndPattern.MatchString(ends) || l.isError(l.cell(row, l.outcomeRole())) {
		return false
	}
	return !slices.ContainsFunc(l.errorColumns(), func(column int) bool {
		return !isNullText(cellAt(row, column)) && l.parseErrorCell(column, row[column]) != outcomeNone
	})
}

// outcomeRole returns the role of the column that holds status words.
func (l *layout) outcomeRole() role {
	if l.hasStatusColumn {
		return roleStatus
	}
	return roleResult
}

// parseStatusText parses text as a status cell.
func (l *layout) parseStatusText(text string) (outcome, error) {
	return l.parseStatus(&cell{text: text, value: history.Value(text), outcome: statusWords[normalizeWord(text)]})
}

// isError reports whether text is a status such as "fail", "timeout" or "not found". Every known status
// counts, except those for success.
func (l *layout) isError(text string) bool {
	outcome, err := l.parseStatusText(text)
	return err == nil && outcome != outcomeNone && outcome != outcomeOK
}

// isStatus reports whether text is valid in a status column. It returns false for "info", which may instead be a log
// level.
func isStatus(text string) bool {
	_, err := (&layout{}).parseStatusText(text)
	return err == nil && normalizeWord(text) != "info"
}

// funcsMarkedOK returns the kinds of operation, such as write, that are explicitly marked as successful in at
// least one row, as with "ok". It looks in the status column, or in the result column if the table has no
// statuses.
func (s *sample) funcsMarkedOK(l *layout) map[history.Func]bool {
	all := map[history.Func]bool{}
	for _, row := range s.rows {
		f, text := s.function(l.cell(row, roleFunction)), l.cell(row, l.outcomeRole())
		outcome, _ := l.parseStatusText(text)
		if !l.hasStatusColumn && f.RequiresResult() { // 200 or "created" is what the read found
			outcome = statusWords[normalizeWord(text)]
		}
		// A client that received a lock token has clearly acquired the lock, so a token is as good as "ok".
		isToken := f == history.Acquire && outcome == outcomeNone && !isNullText(text)
		isData := l.resultsAreData && !l.hasStatusColumn && f.RequiresResult()
		if !isData && (outcome == outcomeOK || isToken) {
			all[f] = true
		}
	}
	return all
}

// writesStatusWords reports whether some operation writes a value such as true or "open", which is also a status.
func (s *sample) writesStatusWords(l *layout) bool {
	return slices.ContainsFunc(s.rows, func(row []string) bool {
		isWord := statusWords[normalizeWord(l.cell(row, roleValue))] != outcomeNone
		return isWord && s.function(l.cell(row, roleFunction)).TakesArgument()
	})
}

// reportsObservedValues reports whether the table records the value that a failed compare-and-set found. It
// assumes so if at least one failed compare-and-set has a value in its result cell.
//
// The answer decides what a null result of a failed compare-and-set means. If the table records these values,
// null means that the key was absent. Otherwise null is only a placeholder.
func (s *sample) reportsObservedValues(l *layout) bool {
	return slices.ContainsFunc(s.rowsOf(l, history.CAS), func(row []string) bool {
		how, _ := l.parseStatusText(l.cell(row, roleStatus))
		found := l.cell(row, roleResult)
		isValue := !isNullOrStatus(found) && found != `""` && !errorTextPattern.MatchString(found)
		return isValue && (how == outcomeFailed || how == outcomeNotFound)
	})
}

// resolveNotFound decides what "not found" means for an operation: a read found nothing, a delete
// succeeded, and a write had no effect.
func (o *operation) resolveNotFound() {
	if o.outcome != outcomeNotFound {
		return
	}
	o.result, o.isResultEmpty = "", false
	switch o.f {
	case history.Read, history.Dequeue, history.Pop:
		o.outcome, o.result = outcomeOK, "null"
	case history.Delete:
		o.outcome = outcomeOK
	case history.Write, history.CAS, history.Append, history.Add, history.Enqueue, history.Push, history.Transfer:
		o.outcome = outcomeFailed
	default:
		o.outcome = outcomeUnknown
	}
}
