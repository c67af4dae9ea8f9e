package table

import (
	"fmt"
	"regexp"
	"slices"

	"senkei/history"
	"senkei/internal/base/textfmt"
)

// A sample holds the header of a table, its first rows, and the later rows that a sampler selects. Its methods examine
// these rows to infer the table's layout, which says what each column means.
type sample struct {
	names        []string                // column names, verbatim; nil if there is no header
	rows         [][]string              // the sampled rows
	columns      map[string]string       // see Options
	ignore       []string                // see history.Options
	functions    map[string]history.Func // see history.Options
	decimalComma bool                    // time-like cells use a decimal comma
}

// width returns the number of columns.
func (s *sample) width() int {
	n := len(s.names)
	for _, row := range s.rows {
		n = max(n, len(row))
	}
	return n
}

// describeColumns names the columns for an error message.
func (s *sample) describeColumns() string {
	if s.names == nil {
		return fmt.Sprintf("%d columns without names", s.width())
	}
	var names []string
	for i := range s.names {
		names = append(names, columnName(s.names, i))
	}
	return textfmt.JoinFirst(names, columnsListed)
}

// columnsListed is the maximum number of columns that a message lists.
const columnsListed = 40

// isIgnored reports whether the user excluded a whole column with --ignore.
func (s *sample) isIgnored(column int) bool {
	return slices.ContainsFunc(s.ignore, func(name string) bool {
		return !isAlwaysRead(name) && s.resolveColumn(name) == column
	})
}

// isAlwaysRead reports whether "--ignore name" keeps the column of that name. Reads need the result column, so
// "--ignore result" only silences the warning about results that we have no use for, such as that of a write.
func isAlwaysRead(name string) bool {
	return name == roleValue.String() || name == roleResult.String() || name == roleExpected.String()
}

// cellAt returns a cell of a row. It returns "" if the column is -1, or the row ends before it.
func cellAt(row []string, column int) string {
	if column < 0 || column >= len(row) {
		return ""
	}
	return row[column]
}

// cell returns the cell of a row that has role r, or "".
func (l *layout) cell(row []string, r role) string { return cellAt(row, l.column[r]) }

// rowsOf returns the rows whose function is one of funcs.
func (s *sample) rowsOf(l *layout, funcs ...history.Func) [][]string {
	return slices.DeleteFunc(slices.Clone(s.rows), func(row []string) bool {
		return !slices.Contains(funcs, s.function(l.cell(row, roleFunction)))
	})
}

// funcsWith returns the functions of the rows whose cell in a column passes test.
func (s *sample) funcsWith(l *layout, column int, test func(string) bool) map[history.Func]bool {
	funcs := map[history.Func]bool{}
	for _, row := range s.rows {
		if test(cellAt(row, column)) {
			funcs[s.function(l.cell(row, roleFunction))] = true
		}
	}
	return funcs
}

// all reports whether every non-blank cell of a column passes test.
func (s *sample) all(column int, test func(string) bool) bool {
	return !slices.ContainsFunc(s.rows, func(row []string) bool {
		return cellAt(row, column) != "" && !test(row[column])
	})
}

// some reports whether any non-blank cell of a column passes test.
func (s *sample) some(column int, test func(string) bool) bool {
	return !s.all(column, func(cell string) bool { return !test(cell) })
}

// timeLike matches anything that resembles a time, even if it cannot be parsed.
var timeLike = regexp.MustCompile(`^(?:[-+]?[.,]?\d[\d.,:/ \x{a0}\x{202f}TZ+\-eE]*(?: ` +
	`?[AaPp]\.?[Mm]\.?)?(?:[nuµμm]?s|[hm]|UTC)?|.*\d:\d\d:\d\d.*)$`)

func isTime(cell string) bool {
	return timeLike.MatchString(cell) || isNullText(cell) || noEndPattern.MatchString(cell)
}

func (s *sample) isFunction(cell string) bool { return s.function(cell) != "" }

// fitsRole reports whether the cells of a column suit role r.
//
// For a time role, all cells must normally look like times. But if the column has a name that always means a
// time, such as "end", it is enough that one cell looks like a time.
func (s *sample) fitsRole(r role, column int) bool {
	switch r {
	case roleStart, roleEnd, roleTime, roleDuration, roleFirst, roleLast:
		isNamedTime := isUnambiguousTimeName(r, canonicalColumnName(cellAt(s.names, column)))
		return s.all(column, isTime) || (isNamedTime && s.some(column, isTime))
	case roleFunction:
		return s.some(column, func(cell string) bool { return !isTime(cell) }) || s.all(column, s.isFunction)
	case roleEventType:
		return s.all(column, isEvent) && s.some(column, isInvocation)
	case roleError: // a "timeout" column may instead hold the clients' time limit
		return s.canonicalName(column) != "timeout" || s.all(column, isFlag)
	case roleFound, roleSwapped:
		return s.all(column, isFlag)
	default:
		return true
	}
}
