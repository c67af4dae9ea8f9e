package matrix

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"senkei/internal/base/textfmt"
)

// table groups outcomes by row and column name. Names are ordered by first appearance.
type table struct {
	rows, columns []string
	cells         map[[2]string][]Outcome // by row and column
}

func tabulate(all []Outcome, at func(Outcome) (row, column string)) table {
	t := table{cells: map[[2]string][]Outcome{}}
	for _, o := range all {
		row, column := at(o)
		if !slices.Contains(t.rows, row) {
			t.rows = append(t.rows, row)
		}
		if !slices.Contains(t.columns, column) {
			t.columns = append(t.columns, column)
		}
		t.cells[[2]string{row, column}] = append(t.cells[[2]string{row, column}], o)
	}
	return t
}

// lines returns the table as strings: the header, followed by the rows. corner is the top-left heading, and
// cell formats the outcomes of one table entry.
func (t table) lines(corner string, cell func([]Outcome) string) [][]string {
	lines := [][]string{append([]string{corner}, t.columns...)}
	for _, row := range t.rows {
		line := []string{row}
		for _, column := range t.columns {
			line = append(line, cell(t.cells[[2]string{row, column}]))
		}
		lines = append(lines, line)
	}
	return lines
}

// markdown formats lines as a Markdown table. The first line is the header.
func markdown(lines [][]string) string {
	var text strings.Builder
	for i, line := range lines {
		text.WriteByte('|')
		for _, cell := range line {
			text.WriteString(strings.TrimRight(" "+cell, " ") + " |")
		}
		text.WriteByte('\n')
		if i == 0 {
			text.WriteString("|" + strings.Repeat("---|", len(line)) + "\n")
		}
	}
	return text.String()
}

// countByStatus summarizes the outcomes as counts by status, worst first.
func countByStatus(all []Outcome) string {
	var parts []string
	for _, s := range slices.Backward(severity) {
		n := 0
		for _, o := range all {
			if o.Status == s {
				n++
			}
		}
		if n == 1 && len(all) == 1 {
			return string(s)
		}
		if n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, s))
		}
	}
	return cmp.Or(strings.Join(parts, ", "), "-")
}

// Summarize writes the outcomes as a table. There is a row for each combination of system, runtime and fault set, and a
// column for each workload. Each entry counts the seeds by status.
func Summarize(w io.Writer, all []Outcome) error {
	t := tabulate(all, func(o Outcome) (row, column string) {
		system := textfmt.Escape(o.Cell.System)
		if o.Cell.Bug != "" {
			system = cmp.Or(system, "node") + " with " + o.Cell.Bug
		}
		return strings.Join([]string{cmp.Or(system, "default"), cmp.Or(o.Cell.Runtime, "auto"),
				cmp.Or(o.Cell.Faults, "default")}, "\t"),
			cmp.Or(o.Cell.Workload, "default workload")
	})
	out := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, line := range t.lines("system\truntime\tfaults", countByStatus) {
		fmt.Fprintln(out, strings.Join(line, "\t"))
	}
	return out.Flush()
}
