package table

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"senkei/history"
	"senkei/history/internal/fields"
	"senkei/internal/textfmt"
)

// This file finds the cells of a table that no operation uses, and reports them in History.Ignored. A cell
// can be unused for two reasons:
//   - Its column has no role, that is, no known meaning such as key or result.
//   - Its column's role does not apply to the operation in that row, as with the result cell of a write.
//
// This file also detects rows that truncation or stray quotes may have damaged.

// unusedCells counts the cells that we ignored in a range of rows, so that we can warn the user. Chunks of the
// file are decoded in parallel, so each chunk is counted separately, and the counts are then merged in file
// order.
type unusedCells struct {
	rows    int
	columns []columnUsage // indexed by column; only columns without a role are counted
	cells   map[unusedCellKind]occurrences
	// `unterminated` is the line number of the last row, if the file may have been cut off in the middle of
	// that row's last value. Otherwise it is 0.
	unterminated int
}

type occurrences struct{ count, line int }

func (o *occurrences) add(other occurrences) {
	o.count += other.count
	o.line = cmp.Or(o.line, other.line)
}

// columnUsage summarizes the non-blank cells of an unused column: how many there are, and whether they differ
// from each other.
type columnUsage struct {
	occurrences
	first  string
	varies bool
}

// unusedCellKind identifies a group of cells whose data did not become part of any operation. Cells are grouped by
// their column and by the function of their row, and the user gets one warning for each group. For example, one
// group is the cells in the result column of all writes.
type unusedCellKind struct {
	role role
	f    history.Func
}

// record adds the unused cells of one row to the counts in u. o is the operation that was read from that row.
func (u *unusedCells) record(l *layout, row []field, o *operation) {
	if o.isFromHarness() {
		return
	}
	u.rows++
	for i := range row {
		isSkipped := i < len(l.skipped) && l.skipped[i]
		if isSkipped || isEmptyField(row[i]) {
			continue
		}
		for len(u.columns) <= i {
			u.columns = append(u.columns, columnUsage{})
		}
		c := &u.columns[i]
		if c.count == 0 {
			c.first = string(row[i].text)
		}
		c.varies = c.varies || c.first != string(row[i].text)
		c.add(occurrences{1, o.line})
	}
	for r := role(0); o.unused>>r != 0; r++ {
		if o.unused>>r&1 != 0 {
			u.addCell(unusedCellKind{r, o.f}, occurrences{1, o.line})
		}
	}
}

func isEmptyField(f field) bool {
	return len(f.text) == 0 || (f.kind == fieldJSON && string(f.text) == `""`)
}

func (u *unusedCells) addCell(cell unusedCellKind, more occurrences) {
	if u.cells == nil {
		u.cells = map[unusedCellKind]occurrences{}
	}
	sum := u.cells[cell]
	sum.add(more)
	u.cells[cell] = sum
}

// merge adds the counts in `later` to u. `later` must cover rows that come after those of u.
func (u *unusedCells) merge(later *unusedCells) {
	u.rows += later.rows
	u.unterminated = cmp.Or(u.unterminated, later.unterminated)
	for i, other := range later.columns {
		if i == len(u.columns) {
			u.columns = append(u.columns, columnUsage{})
		}
		c := &u.columns[i]
		if c.count == 0 {
			*c = other
		} else if other.count > 0 {
			c.varies = c.varies || other.varies || c.first != other.first
			c.add(other.occurrences)
		}
	}
	for cell, more := range later.cells {
		u.addCell(cell, more)
	}
}

// skippedColumns returns true for each column that needs no "unused column" warning. These are the columns that
// we do use, such as the key column, and those that the user excluded or that are known to be irrelevant.
func (h *sample) skippedColumns(l *layout) []bool {
	skipped := make([]bool, h.width())
	for i := range skipped {
		skipped[i] = l.taken[i] || h.isExcluded(i)
		if i < len(h.names) {
			name, _ := cutUnit(h.names[i])
			isRowNumber := i == 0 && name == "" // as pandas and R write it
			skipped[i] = skipped[i] || isRowNumber || fields.IsIrrelevant(name)
		}
	}
	return skipped
}

// reportIgnored tells the Assembler which parts of the table we did not use, so that it can warn the user. These
// are whole columns whose meaning we do not know, and single cells that no operation needed.
func (t *table) reportIgnored() {
	for i, c := range t.unusedCells.columns {
		if c.count == 0 {
			continue
		}
		name := ""
		if i < len(t.header) {
			name = canonicalColumnName(t.header[i])
		}
		// Ignoring a column could change the verdict. We consider it harmless in two cases:
		//   - The column holds only null.
		//   - Every row has the same text in it, and its name does not suggest a result, a success flag or an
		//     error.
		isEvidence := fields.IsResult(name) || fields.IsSuccessFlag(name) || fields.IsErrorDetail(name)
		isUniformLabel := c.count == t.unusedCells.rows && !isEvidence
		isConstant := !c.varies && (isUniformLabel || isNullText(c.first))
		flag := columnFlag(t.header, i)
		t.assembler.Ignore(history.Ignored{
			What: "the column " + columnName(t.header, i), Count: c.count, Line: c.line, Decisive: !isConstant,
			Remedy: fmt.Sprintf("If it holds the key, the result, the status or the txn, "+
				"pass --columns with that role, as in %s; "+
				"if it is irrelevant, pass --ignore %s.",
				textfmt.ShellQuote(t.keyFlag()+flag), textfmt.ShellQuote(flag)),
		})
	}
	for cell, at := range t.unusedCells.cells { // the Assembler sorts them
		if slices.Contains(t.ignore, cell.role.String()) {
			continue
		}
		t.assembler.Ignore(history.Ignored{
			What: fmt.Sprintf("the %s in rows of %s", cell.role, clip(string(cell.f))), Count: at.count, Line: at.line,
			Decisive: true,
			Remedy:   fmt.Sprintf("No model judges it; if it is irrelevant, pass --ignore %s.", cell.role),
		})
	}
	if t.unusedCells.unterminated > 0 {
		t.assembler.MayBeCut(t.unusedCells.unterminated)
	}
}

// keyFlag returns "key=" if the table has no key column, or for example "key=topic+" if the key column is named
// "topic". The caller appends the name of an unused column, to show the user how to make that column part of
// the key with --columns.
func (t *table) keyFlag() string {
	if !t.has(roleKey) {
		return "key="
	}
	return "key=" + columnFlag(t.header, t.layout.column[roleKey]) + "+"
}

// columnName returns the name of a column for a message, or its number if it has none.
func columnName(header []string, column int) string {
	if column >= len(header) || header[column] == "" {
		return fmt.Sprint(column + 1)
	}
	name := clip(header[column])
	if strings.ContainsAny(name, " ,;:") {
		return `"` + name + `"`
	}
	return name
}

// columnFlag returns the name of a column for use in a flag. If the name cannot be written in a flag, it returns the
// column's number.
func columnFlag(header []string, column int) string {
	if column < len(header) {
		name := header[column]
		if name != "" && clip(name) == name && !strings.ContainsAny(name, `,=+"`) {
			return name
		}
	}
	return fmt.Sprint(column + 1)
}

// endsInValue reports whether the row's last cell is a value or a result that could have been truncated
// unnoticed, as when 123 becomes 12. Only an unquoted scalar is at risk. Null and status words such as "ok"
// are assumed to be complete.
func (r *rowReader) endsInValue(row []field) bool {
	last := len(row) - 1
	c, _ := r.cells.parse(row[last])
	if last != r.column[roleValue] && last != r.column[roleResult] {
		return false
	}
	isScalar := !c.isNull() && !c.value.IsList() && !c.value.IsMap()
	return isScalar && row[last].kind == fieldBare && c.outcome == outcomeNone
}

// swallowsRows reports whether each line of a multi-line row has enough cells to be a row itself. If so, the lines were
// probably separate rows, and two stray quotes have turned the text between them into one cell.
func swallowsRows(text []byte, separator byte, width int) bool {
	lines := 0
	for line := range bytes.Lines(text) {
		if len(bytes.TrimSpace(line)) == 0 {
			continue
		}
		if bytes.Count(line, []byte{separator}) < width-1 {
			return false
		}
		lines++
	}
	return lines > 1
}
