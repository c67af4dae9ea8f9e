package table

import (
	"fmt"
	"regexp"
	"slices"

	"senkei/history"
	"senkei/internal/textfmt"
)

// A sample holds the header and the first rows of a table. Its methods examine these rows to infer the table's layout,
// which says what each column means.
type sample struct {
	names        []string                // column names, verbatim; nil if there is no header
	rows         [][]string              // the sampled rows
	columns      map[string]string       // see Options
	ignore       []string                // see history.Options
	functions    map[string]history.Func // see history.Options
	decimalComma bool                    // time-like cells use a decimal comma
}

// width returns the number of columns.
func (h *sample) width() int {
	n := len(h.names)
	for _, row := range h.rows {
		n = max(n, len(row))
	}
	return n
}

// describeColumns names the columns for an error message.
func (h *sample) describeColumns() string {
	if h.names == nil {
		return fmt.Sprintf("%d columns without names", h.width())
	}
	var names []string
	for i := range h.names {
		names = append(names, columnName(h.names, i))
	}
	return textfmt.JoinTruncated(names, columnsListed)
}

// columnsListed is the maximum number of columns that a message lists.
const columnsListed = 40

// isIgnored reports whether the user excluded a whole column with --ignore.
func (h *sample) isIgnored(column int) bool {
	return slices.ContainsFunc(h.ignore, func(name string) bool {
		// "--ignore result" must not drop the result column, because reads need it. It only silences the
		// warning about results that we have no use for, such as one in the row of a write. The same goes for
		// the value and expected columns.
		isAlwaysRead := name == roleValue.String() || name == roleResult.String() || name == roleExpected.String()
		return !isAlwaysRead && h.resolveColumn(name) == column
	})
}

// all reports whether every non-blank cell of a column passes test.
func (h *sample) all(column int, test func(string) bool) bool {
	return !slices.ContainsFunc(h.rows, func(row []string) bool {
		return column < len(row) && row[column] != "" && !test(row[column])
	})
}

// some reports whether any non-blank cell of a column passes test.
func (h *sample) some(column int, test func(string) bool) bool {
	return !h.all(column, func(cell string) bool { return !test(cell) })
}

// timeLike matches anything that resembles a time, even if it cannot be parsed.
var timeLike = regexp.MustCompile(`^(?:[-+]?[.,]?\d[\d.,:/ \x{a0}\x{202f}TZ+\-eE]*(?: ` +
	`?[AaPp]\.?[Mm]\.?)?(?:[nuµμm]?s|[hm]|UTC)?|.*\d:\d\d:\d\d.*)$`)

func isTime(cell string) bool {
	return timeLike.MatchString(cell) || isNullText(cell) || noEndPattern.MatchString(cell)
}

func (h *sample) isFunction(cell string) bool { return h.function(cell) != "" }

// fitsRole reports whether the cells of a column suit role r.
//
// For a time role, all cells must normally look like times. But if the column has a name that always means a
// time, such as "end", it is enough that one cell looks like a time.
func (h *sample) fitsRole(r role, column int) bool {
	switch r {
	case roleStart, roleEnd, roleTime, roleDuration, roleFirst, roleLast:
		if h.all(column, isTime) {
			return true
		}
		return h.some(column, isTime) && column < len(h.names) &&
			isUnambiguousTimeName(r, canonicalColumnName(h.names[column]))
	case roleFunction:
		return h.some(column, func(cell string) bool { return !isTime(cell) }) || h.all(column, isOpcode)
	case roleEventType:
		return h.all(column, isEvent) && h.some(column, isInvocation)
	case roleError: // a "timeout" column may instead hold the clients' time limit
		isBoolean := func(cell string) bool { return isNullOrBoolean(cell) || cell == "0" || cell == "1" }
		return h.canonicalName(column) != "timeout" || h.all(column, isBoolean)
	default:
		return true
	}
}
