package table

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"senkei/history"
	"senkei/history/instant"
	"senkei/internal/textfmt"
)

// This file guesses the roles of columns from their cells, for tables without a header. A role is the meaning
// of a column, such as client, key or start. A wrong guess could give a wrong verdict, so a guess is used
// only if it is certain (see guessRoles). Otherwise the user gets an error that suggests a --columns flag.
//
// inferLayout is the entry point for all tables. It tries the --columns flag and the column names before it
// guesses.

// inferLayout assigns roles to the columns. It returns a note for the user if roles were guessed, or if the table has
// no client column. If it returns an error, the message names the flag that would resolve the problem.
func (h *sample) inferLayout() (l *layout, note string, err error) {
	l, err = h.assignNamedRoles()
	if err != nil {
		return nil, "", err
	}
	missing := l.missingRoles(h.hasArguments(l))
	if len(missing) == 0 || len(h.rows) == 0 {
		if !l.has(roleClient) {
			note = "No column names the client, so only the times order the operations."
		}
		return l, note, h.checkUnassigned(l)
	}
	if h.names != nil {
		return nil, "", h.missingRolesError(missing, h.suggestColumnsFlag(l))
	}
	certain, flag := h.guessRoles(l)
	if certain {
		return l, fmt.Sprintf("The table has no header, and was read with %s. "+
			"If that is wrong, pass it with the right numbers.", flag), nil
	}
	return nil, "", h.missingRolesError(missing, flag)
}

// guessRoles guesses from the cells what each column means, in a table without a header, and records the
// guesses in l. `certain` reports whether the guesses are safe to use without asking the user.
//
// It also returns the equivalent --columns flag, with the placeholder NUMBER for each role that it could not
// assign.
func (h *sample) guessRoles(l *layout) (certain bool, flag string) {
	var given []role
	pick := func(r role, column int) {
		if column >= 0 && !l.has(r) {
			h.assign(l, r, column)
			given = append(given, r)
		}
	}
	pick(roleEventType, h.findFree(l, 0, func(i int) bool { return h.fitsRole(roleEventType, i) }))
	pick(roleFunction, h.findFree(l, 0, func(i int) bool {
		return h.hasData(i) && h.all(i, h.isFunction) && !h.all(i, isOpcode)
	}))
	pairs := h.intervalCandidates(l)
	if from := h.pickStartColumn(pairs); !l.hasEventRows() && from >= 0 {
		pick(roleStart, from)
		pick(roleEnd, from+1)
	}
	if !l.hasEventRows() && l.has(roleFunction) {
		pick(roleValue, h.findFree(l, 0, func(i int) bool { return h.isRequestColumn(l, i) }))
		pick(roleResult, h.findFree(l, 0, func(i int) bool { return h.isResultColumn(l, i) }))
	}
	f := l.column[roleFunction]
	clientColumn, isAmbiguous := h.findClientColumn(l)
	pick(roleClient, clientColumn)
	if !l.hasEventRows() && l.has(roleEnd) {
		pick(roleStatus, h.findFree(l, f+1, func(i int) bool {
			return h.hasData(i) && h.all(i, httpCodePattern.MatchString)
		}))
		pick(roleError, h.findFree(l, f+1, func(i int) bool {
			return h.hasData(i) && h.all(i, errorTextPattern.MatchString)
		}))
	}
	if column := h.findFree(l, f+1, h.hasData); column >= 0 {
		leavesValueColumn := l.has(roleValue) || h.findFree(l, column+1, h.hasData) >= 0
		if leavesValueColumn {
			pick(roleKey, column)
		}
	}
	pick(roleValue, h.findFree(l, f+1, h.hasData))
	if !l.hasEventRows() && l.has(roleEnd) {
		pick(roleResult, h.findFree(l, max(f, l.column[roleValue], l.column[roleEnd])+1, h.hasData))
	}

	// We have now guessed what each column means. The rest of this function decides whether the guess is safe
	// to use without asking the user. For that, we must have found every column that we need, no column with
	// data may be left over, and the columns must come in their usual order.
	lacking := l.missingRoles(h.hasArguments(l))
	isComplete := len(lacking) == 0 && !isAmbiguous && l.has(roleValue)
	// We trust our guess at the columns' meanings for only two common shapes of table:
	//   - One row per event (invoke, ok and so on), and no key column.
	//   - A key column, and exactly one pair of columns that could be the start and end times.
	hasUsualShape := (l.hasEventRows() && !l.has(roleKey)) || (len(pairs) == 1 && l.has(roleKey))
	usesAllColumns := h.findFree(l, 0, h.hasData) < 0
	certain = isComplete && hasUsualShape && usesAllColumns && slices.IsSorted(l.mainColumns())
	if isAmbiguous {
		lacking = append(lacking, roleClient)
	}
	return certain, h.formatColumnsFlag(l, given, lacking, "NUMBER")
}

// formatColumnsFlag formats a --columns flag to suggest to the user, such as "--columns
// function=2,value=3,client=NUMBER".
//
// In this example, `given` holds function and value, whose columns we have identified. `lacking` holds client,
// for which the user must fill in the column, and `placeholder` is NUMBER.
func (h *sample) formatColumnsFlag(l *layout, given, lacking []role, placeholder string) string {
	slices.SortFunc(given, func(a, b role) int { return l.column[a] - l.column[b] })
	var parts []string
	for _, r := range given {
		parts = append(parts, r.String()+"="+h.flagName(l.column[r]))
	}
	for _, r := range lacking {
		parts = append(parts, r.String()+"="+placeholder)
	}
	return "--columns " + textfmt.ShellQuote(strings.Join(parts, ","))
}

// isRequestColumn reports whether a column appears to hold the operations' arguments. The column must have a
// value for every operation that takes an argument, such as a write. It must also be blank for at least one
// operation that takes none, such as a read.
func (h *sample) isRequestColumn(l *layout, column int) bool {
	blank := false
	for cell, hasArgument := range h.cellsWithArguments(l, column) {
		if hasArgument && isNullOrStatus(cell) {
			return false
		}
		if !hasArgument && isNullText(cell) {
			blank = true
		}
	}
	return blank && h.hasData(column)
}

// isResultColumn reports whether a column appears to hold the operations' results. We expect such a column to
// have data for operations like reads, and none for operations that take an argument, like writes. A write's
// cell may still hold null, or a status word such as "ok".
func (h *sample) isResultColumn(l *layout, column int) bool {
	for cell, hasArgument := range h.cellsWithArguments(l, column) {
		if hasArgument && !isNullOrStatus(cell) {
			return false
		}
	}
	return h.hasData(column)
}

// cellsWithArguments yields each cell of a column, along with a flag. The flag is true if the operation in
// that row takes an argument, as a write does.
func (h *sample) cellsWithArguments(l *layout, column int) iter.Seq2[string, bool] {
	return func(yield func(string, bool) bool) {
		for _, row := range h.rows {
			if max(column, l.column[roleFunction]) < len(row) &&
				!yield(row[column], h.function(row[l.column[roleFunction]]).Asks()) {
				return
			}
		}
	}
}

// mainColumns returns the indexes of the columns that nearly every table has, such as the client, the function
// and the value. It lists them in their customary order, so the result is sorted if this table follows the
// custom.
func (l *layout) mainColumns() []int {
	if l.hasEventRows() { // as in Jepsen's history.txt
		return []int{l.column[roleClient], l.column[roleEventType], l.column[roleFunction], l.column[roleValue]}
	}
	return []int{l.column[roleClient], l.column[roleFunction], l.column[roleKey], l.column[roleValue],
		l.column[roleStart]}
}

// pickStartColumn chooses the start column among the candidates that intervalCandidates found. It returns -1
// if there is no single best choice. Each candidate i stands for a pair of columns: the start in column i,
// and the end in column i+1.
//
// It prefers pairs whose cells are unmistakably times, such as dates. Next it prefers pairs whose cells
// rarely repeat. A column with many repeats is more likely to hold the operations' values than their times.
func (h *sample) pickStartColumn(pairs []int) int {
	for _, looksLike := range []func(column int) bool{
		func(i int) bool { return h.all(i, isUnmistakableTime) && h.all(i+1, isUnmistakableTime) },
		func(i int) bool {
			return 4*h.countDistinct(i) > 3*len(h.rows) && 4*h.countDistinct(i+1) > 3*len(h.rows)
		},
	} {
		if likely := slices.DeleteFunc(slices.Clone(pairs),
			func(i int) bool { return !looksLike(i) }); len(likely) > 0 {
			pairs = likely
		}
	}
	if len(pairs) != 1 {
		return -1
	}
	return pairs[0]
}

// isUnmistakableTime reports whether a cell looks too much like a time to be a key, a value or a client's
// number. Those are usually small integers, so it accepts dates, times of day, numbers with a decimal point,
// and numbers with ten or more digits, such as Unix times.
//
// Callers test every cell of a column, and an unfinished operation has a blank or infinite end time. Such cells
// must not rule the column out, so the result is true for them too.
func isUnmistakableTime(cell string) bool {
	if isNullText(cell) || noEndPattern.MatchString(cell) {
		return true
	}
	return strings.ContainsAny(cell, ":.,") || len(cell) >= len("1700000000")
}

// findClientColumn guesses which column holds the client, and returns -1 if it finds none. The candidates are
// the non-empty columns to the left of the function column that have no role yet.
//
// If there are several candidates, it looks for one that repeats a value, since a client usually has several
// rows. Unless exactly one candidate does, it returns -1 and sets isAmbiguous.
func (h *sample) findClientColumn(l *layout) (column int, isAmbiguous bool) {
	var free, shared []int
	for i := range l.column[roleFunction] {
		if !l.taken[i] && h.hasData(i) {
			free = append(free, i)
			if h.countDistinct(i) < len(h.rows) {
				shared = append(shared, i)
			}
		}
	}
	switch {
	case l.has(roleClient), len(free) == 0:
		return -1, false
	case len(free) == 1:
		return free[0], false
	case len(shared) == 1:
		return shared[0], false
	}
	return -1, true
}

// flagName returns the name or number by which the --columns flag can refer to a column.
func (h *sample) flagName(column int) string { return columnFlag(h.names, column) }

// assignment returns the --columns entry that gives role r to a column, such as key=name, quoted for a shell.
func (h *sample) assignment(r role, column int) string {
	return textfmt.ShellQuote(r.String() + "=" + h.flagName(column))
}

// findFree returns the first column that has no role yet and satisfies `test`, or -1 if there is none. The
// search begins at column `from`.
func (h *sample) findFree(l *layout, from int, test func(int) bool) int {
	for i := from; i < h.width(); i++ {
		if !l.taken[i] && test(i) {
			return i
		}
	}
	return -1
}

// hasData reports whether a column has a non-empty cell.
func (h *sample) hasData(column int) bool {
	return h.some(column, func(string) bool { return true })
}

// intervalCandidates finds the pairs of adjacent columns that may hold start and end times, and returns the
// first column of each pair. Both columns must hold times, and the start must never be blank. The end must be
// at or after the start in at least half of the rows.
func (h *sample) intervalCandidates(l *layout) (columns []int) {
	mayHoldTimes := func(i int) bool { return !l.taken[i] && h.hasData(i) && h.all(i, isTime) }
	for i := range h.width() - 1 {
		if h.hasUnit(i) != h.hasUnit(i+1) || !mayHoldTimes(i) || !mayHoldTimes(i+1) {
			continue
		}
		if h.isAlwaysSet(i) && h.areBothSet(i, i+1) && h.mayBeEndOf(i, i+1) {
			columns = append(columns, i)
		}
	}
	return columns
}

// hasUnit reports whether the name of a column includes a time unit.
func (h *sample) hasUnit(column int) bool {
	if column >= len(h.names) {
		return false
	}
	_, unit := cutUnit(h.names[column])
	return unit != instant.Detect
}

// isAlwaysSet reports whether a column has a non-null cell in every row.
func (h *sample) isAlwaysSet(column int) bool {
	return !slices.ContainsFunc(h.rows, func(row []string) bool {
		return column >= len(row) || isNullText(row[column])
	})
}

// areBothSet reports whether some row has non-null cells in both columns.
func (h *sample) areBothSet(one, other int) bool {
	return slices.ContainsFunc(h.rows, func(row []string) bool {
		return max(one, other) < len(row) && !isNullText(row[one]) && !isNullText(row[other])
	})
}

// mayBeEndOf reports whether `column` may hold end times, given that the start times are in column `from`. It
// looks at the rows that have both times. In at least half of them, the start must be no later than the end.
func (h *sample) mayBeEndOf(from, column int) bool {
	right, wrong := 0, 0
	for _, row := range h.rows {
		switch {
		case from < 0, max(from, column) >= len(row), isNullText(row[from]): // no start
		case isNullText(row[column]), noEndPattern.MatchString(row[column]), row[column] == "0": // no end
		case inOrder(row[from], row[column], h.decimalComma):
			right++
		default:
			wrong++
		}
	}
	return right >= wrong
}

// missingRolesError returns the error for a table in which some required roles have no column. flag is the --columns
// flag that the error suggests.
func (h *sample) missingRolesError(missing []role, flag string) error {
	if h.names == nil && strings.Contains(flag, "=NUMBER") {
		return history.NewLineError(0, "the table has no header that names its %d columns; "+
			"say which is which by their numbers, as in %s", h.width(), flag)
	}
	if h.names == nil {
		return history.NewLineError(0, "the table has no header that names its %d columns; "+
			"if this is what they hold, pass %s", h.width(), flag)
	}
	if slices.Equal(missing, []role{roleEnd}) && !strings.Contains(flag, roleEventType.String()+"=") {
		return history.NewLineError(0, "no column says when an operation ended (there are %s), "+
			"so operations cannot be put in order; add one, or pass --columns end=NAME", h.describeColumns())
	}
	if slices.Equal(missing, []role{roleEnd}) {
		missing = []role{roleEventType} // each row is an event
	}
	var roles []string
	for _, r := range missing {
		roles = append(roles, "the "+r.String())
	}
	condition := "if this is right, pass"
	if strings.Contains(flag, "=NAME") {
		condition = "pass, with their names,"
	}
	return history.NewLineError(0, "nothing tells which column holds %s (there are %s); %s %s",
		strings.Join(roles, " and "), h.describeColumns(), condition, flag)
}
