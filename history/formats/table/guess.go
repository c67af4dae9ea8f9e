package table

import (
	"fmt"
	"slices"
	"strings"

	"senkei/history"
	"senkei/history/instant"
	"senkei/internal/base/textfmt"
)

// This file guesses the roles of columns from their cells, for tables without a header. A role is the meaning
// of a column, such as client, key or start. A wrong guess could give a wrong verdict, so a guess is used
// only if it is certain (see guessRoles). Otherwise the user gets an error that suggests a --columns flag.

// inferLayout assigns roles to the columns: by the --columns flag, then by name, and only then by guessing. It returns
// a note for the user if roles were guessed, or if the table has no client column.
func (s *sample) inferLayout() (l *layout, note string, err error) {
	l, err = s.assignNamedRoles()
	if err != nil {
		return nil, "", err
	}
	missing := l.missingRoles(s.hasArguments(l))
	if len(missing) == 0 || len(s.rows) == 0 {
		if !l.has(roleClient) {
			note = "No column names the client, so only the times order the operations."
		}
		return l, note, s.checkUnassigned(l)
	}
	if s.names != nil {
		return nil, "", s.missingRolesError(missing, s.suggestColumnsFlag(l))
	}
	certain, flag := s.guessRoles(l)
	if certain {
		return l, fmt.Sprintf("The table has no header, and was read with %s. "+
			"If that is wrong, pass it with the right numbers.", flag), nil
	}
	return nil, "", s.missingRolesError(missing, flag)
}

// guessRoles guesses from the cells what each column means, in a table without a header, and records the
// guesses in l. certain reports whether the guesses are safe to use without asking the user.
//
// It also returns the equivalent --columns flag, with the placeholder NUMBER for each role that it could not
// assign.
func (s *sample) guessRoles(l *layout) (certain bool, flag string) {
	var given []role
	pick := func(r role, column int) {
		if column >= 0 && !l.has(r) {
			s.assign(l, r, column)
			given = append(given, r)
		}
	}
	pick(roleEventType, s.findFree(l, 0, func(i int) bool { return s.fitsRole(roleEventType, i) }))
	pick(roleFunction, s.findFree(l, 0, func(i int) bool {
		return s.hasData(i) && s.all(i, s.isFunction) && !s.all(i, isOpcode)
	}))
	pairs := s.intervalCandidates(l)
	if from := s.pickStartColumn(pairs); !l.hasEventRows() && from >= 0 {
		pick(roleStart, from)
		pick(roleEnd, from+1)
	}
	if !l.hasEventRows() && l.has(roleFunction) {
		pick(roleValue, s.findFree(l, 0, func(i int) bool { return s.isRequestColumn(l, i) }))
		pick(roleResult, s.findFree(l, 0, func(i int) bool { return s.isResultColumn(l, i) }))
	}
	f := l.column[roleFunction]
	clientColumn, isAmbiguous := s.findClientColumn(l)
	pick(roleClient, clientColumn)
	if !l.hasEventRows() && l.has(roleEnd) {
		pick(roleStatus, s.findFree(l, f+1, func(i int) bool {
			return s.hasData(i) && s.all(i, httpCodePattern.MatchString)
		}))
		pick(roleError, s.findFree(l, f+1, func(i int) bool {
			return s.hasData(i) && s.all(i, errorTextPattern.MatchString)
		}))
	}
	if column := s.findFree(l, f+1, s.hasData); column >= 0 {
		leavesValueColumn := l.has(roleValue) || s.findFree(l, column+1, s.hasData) >= 0
		if leavesValueColumn {
			pick(roleKey, column)
		}
	}
	pick(roleValue, s.findFree(l, f+1, s.hasData))
	if !l.hasEventRows() && l.has(roleEnd) {
		pick(roleResult, s.findFree(l, max(f, l.column[roleValue], l.column[roleEnd])+1, s.hasData))
	}

	// We have now guessed what each column means. The rest of this function decides whether the guess is safe
	// to use without asking the user. For that, we must have found every column that we need, no column with
	// data may be left over, and the columns must come in their usual order.
	lacking := l.missingRoles(s.hasArguments(l))
	isComplete := len(lacking) == 0 && !isAmbiguous && l.has(roleValue)
	// We trust our guess at the columns' meanings for only two common shapes of table:
	//   - One row per event (invoke, ok and so on), and no key column.
	//   - A key column, and exactly one pair of columns that could be the start and end times.
	hasUsualShape := (l.hasEventRows() && !l.has(roleKey)) || (len(pairs) == 1 && l.has(roleKey))
	usesAllColumns := s.findFree(l, 0, s.hasData) < 0
	certain = isComplete && hasUsualShape && usesAllColumns && slices.IsSorted(l.mainColumns())
	if isAmbiguous {
		lacking = append(lacking, roleClient)
	}
	return certain, s.formatColumnsFlag(l, given, lacking, "NUMBER")
}

// formatColumnsFlag formats a --columns flag to suggest to the user, such as "--columns
// function=2,value=3,client=NUMBER".
//
// In this example, given holds function and value, whose columns we have identified. lacking holds client,
// for which the user must fill in the column, and placeholder is NUMBER.
func (s *sample) formatColumnsFlag(l *layout, given, lacking []role, placeholder string) string {
	slices.SortFunc(given, func(a, b role) int { return l.column[a] - l.column[b] })
	var parts []string
	for _, r := range given {
		parts = append(parts, r.String()+"="+columnFlag(s.names, l.column[r]))
	}
	for _, r := range lacking {
		parts = append(parts, r.String()+"="+placeholder)
	}
	return "--columns " + textfmt.ShellQuote(strings.Join(parts, ","))
}

// isRequestColumn reports whether a column appears to hold the operations' arguments. The column must have a
// value for every operation that takes an argument, such as a write. It must also be blank for at least one
// operation that takes none, such as a read.
func (s *sample) isRequestColumn(l *layout, column int) bool {
	blank := false
	for _, row := range s.rows {
		cell, hasArgument := cellAt(row, column), s.function(l.cell(row, roleFunction)).TakesArgument()
		if hasArgument && isNullOrStatus(cell) && column < len(row) {
			return false
		}
		blank = blank || (!hasArgument && isNullText(cell))
	}
	return blank && s.hasData(column)
}

// isResultColumn reports whether a column appears to hold the operations' results. We expect such a column to
// have data for operations like reads, and none for operations that take an argument, like writes. A write's
// cell may still hold null, or a status word such as "ok".
func (s *sample) isResultColumn(l *layout, column int) bool {
	return s.hasData(column) && !slices.ContainsFunc(s.rows, func(row []string) bool {
		return s.function(l.cell(row, roleFunction)).TakesArgument() && !isNullOrStatus(cellAt(row, column))
	})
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
func (s *sample) pickStartColumn(pairs []int) int {
	for _, looksLike := range []func(column int) bool{
		func(i int) bool { return s.all(i, isUnmistakableTime) && s.all(i+1, isUnmistakableTime) },
		func(i int) bool {
			return 4*s.countDistinct(i) > 3*len(s.rows) && 4*s.countDistinct(i+1) > 3*len(s.rows)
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
func (s *sample) findClientColumn(l *layout) (column int, isAmbiguous bool) {
	var free, shared []int
	for i := range l.column[roleFunction] {
		if !l.taken[i] && s.hasData(i) {
			free = append(free, i)
			if s.countDistinct(i) < len(s.rows) {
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

// findFree returns the first column that has no role yet and satisfies test, or -1 if there is none. The
// search begins at column "from".
func (s *sample) findFree(l *layout, from int, test func(int) bool) int {
	for i := from; i < s.width(); i++ {
		if !l.taken[i] && test(i) {
			return i
		}
	}
	return -1
}

// hasData reports whether a column has a non-empty cell.
func (s *sample) hasData(column int) bool {
	return s.some(column, func(string) bool { return true })
}

// intervalCandidates finds the pairs of adjacent columns that may hold start and end times, and returns the
// first column of each pair. Both columns must hold times, and the start must never be blank. The end must be
// at or after the start in at least half of the rows.
func (s *sample) intervalCandidates(l *layout) (columns []int) {
	mayHoldTimes := func(i int) bool { return !l.taken[i] && s.hasData(i) && s.all(i, isTime) }
	for i := range s.width() - 1 {
		if s.hasUnit(i) != s.hasUnit(i+1) || !mayHoldTimes(i) || !mayHoldTimes(i+1) {
			continue
		}
		if s.isAlwaysSet(i) && !s.all(i+1, isNullText) && s.mayBeEndOf(i, i+1) {
			columns = append(columns, i)
		}
	}
	return columns
}

// hasUnit reports whether the name of a column includes a time unit.
func (s *sample) hasUnit(column int) bool {
	_, unit := cutUnit(cellAt(s.names, column))
	return unit != instant.Detect
}

// isAlwaysSet reports whether a column has a non-null cell in every row.
func (s *sample) isAlwaysSet(column int) bool {
	return !slices.ContainsFunc(s.rows, func(row []string) bool { return isNullText(cellAt(row, column)) })
}

// mayBeEndOf reports whether column may hold end times, given that the start times are in column "from". It
// looks at the rows that have both times. In at least half of them, the start must be no later than the end.
func (s *sample) mayBeEndOf(from, column int) bool {
	right, wrong := 0, 0
	for _, row := range s.rows {
		switch start, end := cellAt(row, from), cellAt(row, column); {
		case isNullText(start), isNullText(end), noEndPattern.MatchString(end), end == "0":
		case inOrder(start, end, s.decimalComma):
			right++
		default:
			wrong++
		}
	}
	return right >= wrong
}

// missingRolesError returns the error for a table in which some required roles have no column. flag is the --columns
// flag that the error suggests.
func (s *sample) missingRolesError(missing []role, flag string) error {
	if s.names == nil {
		advice := "if this is what they hold, pass"
		if strings.Contains(flag, "=NUMBER") {
			advice = "say which is which by their numbers, as in"
		}
		return history.NewLineError(0, "the table has no header that names its %d columns; %s %s", s.width(), advice, flag)
	}
	if slices.Equal(missing, []role{roleEnd}) && !strings.Contains(flag, roleEventType.String()+"=") {
		return history.NewLineError(0, "no column says when an operation ended (there are %s), "+
			"so operations cannot be put in order; add one, or pass --columns end=NAME", s.describeColumns())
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
		strings.Join(roles, " and "), s.describeColumns(), condition, flag)
}
