package table

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"senkei/history"
	"senkei/history/internal/fields"
)

// This file finds the cells of a table that no operation uses, and reports them in History.Ignored. A cell
// can be unused for two reasons:
//   - Its column has no role, that is, no known meaning such as key or result.
//   - Its column's role does not apply to the operation in that row, as with the result cell of a write.
//
// This file also detects rows that truncation or stray quotes may have damaged.

// spareCells returns the cells of a row in the columns that are not skipped, indexed by column. It returns nil if
// all of them are blank.
func (l *layout) spareCells(row []field) (cells []string) {
	for i, f := range row {
		if isSkipped := i < len(l.skipped) && l.skipped[i]; isSkipped || len(f.text) == 0 {
			continue
		}
		if cells == nil {
			cells = make([]string, len(row))
		}
		cells[i] = f.string()
	}
	return cells
}

// recordUnused records the unused cells of o's row, and releases o.spare.
func (t *table) recordUnused(o *operation) {
	if o.isFromHarness() {
		return
	}
	isAnswer := o.eventType != "" && o.eventType != "invoke"
	t.clientRows++
	if !isAnswer {
		t.operations++
	}
	mayLackToken := o.f == history.Acquire && o.eventType == "" && (o.result == "" || o.result == history.Absent)
	for i, text := range o.spare {
		if text == "" {
			continue
		}
		if t.unusedColumns[i] == nil {
			t.unusedColumns[i] = fields.NewUsage(canonicalColumnName(cellAt(t.header, i)))
		}
		t.unusedColumns[i].Add(fields.Occurrence{
			Line: o.line, Client: o.client, Text: text, IsNull: isNullText(text), IsAnswer: isAnswer || mayLackToken,
		})
	}
	o.spare = nil
	if o.isRejected && o.outcome == outcomeUnknown && !o.f.IsRead() {
		t.assembler.Ignore(history.Ignored{
			What: `the outcome "rejected"`, Line: o.line, Decisive: true,
			Remedy: "Write fail if such an operation certainly had no effect, or info if it may have had one.",
		})
	}
	for r := role(0); o.unused>>r != 0; r++ {
		if o.unused>>r&1 != 0 && !slices.Contains(t.ignore, r.String()) {
			what, remedy := t.describeUnused(r, o)
			t.assembler.Ignore(history.Ignored{What: what, Line: o.line, Decisive: true, Remedy: remedy})
		}
	}
}

// describeUnused describes the cells of role r that rows like that of o have no use for.
func (t *table) describeUnused(r role, o *operation) (what, remedy string) {
	f := o.f
	if r == roleFound && f == history.CAS {
		return "the found in rows of cas", "If false means that the cas was refused, also pass " +
			columnsFlag(t.header, roleFound, t.column[r]) + " " + columnsFlag(t.header, roleSwapped, t.column[r]) +
			"; if it is irrelevant, pass --ignore found."
	}
	if r != roleStatus {
		rows := "rows"
		if o.eventType != "" {
			rows = "the " + o.eventType
		}
		return "the " + r.String() + " in " + rows + " of " + string(f),
			"No model checks it; if it is irrelevant, pass --ignore " + r.String() + "."
	}
	column := t.column[t.outcomeRole()] // see interpreter.mayDenyFinding and interpreter.mayDenySwap
	choice := "the key was absent, pass " + columnsFlag(t.header, roleFound, column)
	if f == history.CAS {
		choice = "the cas was refused, pass " + columnsFlag(t.header, roleSwapped, column)
	}
	return "rows of " + string(f) + " with false in the column " + t.names[t.outcomeRole()],
		"If false means that " + choice + "; if it means an error, pass " + columnsFlag(t.header, roleStatus, column) + "."
}

// skippedColumns returns true for each column that needs no "unused column" warning. These are the columns that
// we do use, such as the key column, and those that the user excluded or that are known to be irrelevant.
func (s *sample) skippedColumns(l *layout) []bool {
	skipped := make([]bool, s.width())
	for i := range skipped {
		name, _ := cutUnit(cellAt(s.names, i))
		isRowNumber := i == 0 && s.names != nil && name == "" // as pandas and R write it
		isServer := fields.KindOf(name) == fields.Server && (l.has(roleKey) || !s.some(i, fields.LooksLikeKey))
		skipped[i] = l.taken[i] || s.isExcluded(l, i) || isRowNumber || isServer || fields.IsIrrelevant(name)
	}
	return skipped
}

// keyCandidates returns the unused columns that may be a part of the key. A column whose cells never repeat is none:
// it would give each operation an object of its own, and so hide every violation. The result is nil if the user
// declared that there is no key.
func (s *sample) keyCandidates(l *layout) map[int]bool {
	if s.isDisabled(roleKey) {
		return nil
	}
	requests := sample{rows: slices.DeleteFunc(slices.Clone(s.rows), func(row []string) bool {
		isAnswer := l.hasEventRows() && !isInvocation(l.cell(row, roleEventType))
		return isAnswer || harnessProcesses[l.cell(row, roleClient)] != 0
	})}
	candidates := map[int]bool{}
	for i, isSkipped := range l.skipped {
		if !isSkipped && requests.isAlwaysSet(i) && !requests.all(i, isNullOrBoolean) {
			candidates[i] = requests.countDistinct(i) < len(requests.rows)
		}
	}
	return candidates
}

// reportUnusedColumns tells the Assembler about the columns whose meaning we do not know.
func (t *table) reportUnusedColumns() {
	for i, c := range t.unusedColumns { // the Assembler sorts them
		if c.IsBookkeeping(t.operations) {
			continue
		}
		remedy := "If it holds the result, the status or the txn, give it that role with --columns"
		mayBeKey := t.keyCandidates != nil && !t.has(roleKey) && c.MayBeKey(t.operations)
		if mayBeKey || t.keyCandidates[i] {
			remedy = "If it tells objects apart, pass " + columnsFlag(t.header, roleKey, append(t.allKeyColumns(), i)...) +
				"; if it holds the result, the status or the txn, give it that role"
		}
		t.assembler.Ignore(history.Ignored{
			What: "the column " + columnName(t.header, i), Count: c.Count, Line: c.Line, Decisive: c.IsDecisive(t.clientRows),
			MayBeKey: mayBeKey,
			Remedy:   remedy + "; if it is irrelevant, pass " + ignoreFlag(t.header, i) + ".",
		})
	}
}

// columnName returns the name of a column for a message, or its number if it has none.
func columnName(header []string, column int) string {
	if cellAt(header, column) == "" {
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
	if name := cellAt(header, column); name != "" && clip(name) == name && !strings.ContainsAny(name, `,=+"`) {
		return name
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
