package table

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"senkei/history"
)

// encodedColumns are the columns that Encode writes, in this order. Two events may have the same time, so the
// columns "first" and "last" hold the positions of an operation's two events in the history.
var encodedColumns = []role{roleClient, roleFunction, roleKey, roleValue, roleResult, roleStatus, roleStart, roleEnd,
	roleFirst, roleLast, roleRevision, roleNode, roleError}

// optionalColumns lists the columns that Encode omits if all their cells are empty.
var optionalColumns = []role{roleKey, roleRevision, roleNode, roleError}

// encodedRow is one row: the text of each column.
type encodedRow [roleCount]string

// Encode writes a history as a table, with one row for each operation, fault and change of leader. Decode
// reads the same history back. That holds even after a spreadsheet has opened and saved the file, because
// Encode escapes the cells that a spreadsheet would change.
//
// In the row of a fault, the start time is when the fault was confirmed to be in force, not when its
// injection began.
func Encode(w io.Writer, h history.History, separator rune) error {
	out := csv.NewWriter(w)
	out.Comma = separator
	used := map[role]bool{}
	for _, r := range encodedColumns {
		used[r] = !slices.Contains(optionalColumns, r)
	}
	for l := range encodeRows(h) {
		for r, text := range l {
			used[role(r)] = used[role(r)] || text != ""
		}
	}
	shown := slices.DeleteFunc(slices.Clone(encodedColumns), func(r role) bool { return !used[r] })
	cells := make([]string, len(shown))
	for i, r := range shown {
		cells[i] = r.String()
	}
	err := out.Write(cells)
	for l := range encodeRows(h) {
		for i, r := range shown {
			cells[i] = l[r]
		}
		err = cmp.Or(err, out.Write(cells))
	}
	out.Flush()
	if err := cmp.Or(err, out.Error()); err != nil {
		return fmt.Errorf("write history: %w", err)
	}
	return nil
}

// encodeRows yields a row for each operation, fault and change of leader in h, in the order in which they began.
func encodeRows(h history.History) func(func(*encodedRow) bool) {
	return func(yield func(*encodedRow) bool) {
		for ops, faults, leaders := h.Ops, certainFaults(h.Faults), h.Leaders; ; {
			op, fault, leader := history.Never, history.Never, history.Never // the next position of each kind
			if len(ops) > 0 {
				op = ops[0].Invoke
			}
			if len(faults) > 0 {
				fault = faults[0].From
			}
			if len(leaders) > 0 {
				leader = leaders[0].Position
			}
			var next *encodedRow
			switch min(op, fault, leader) {
			case history.Never:
				return
			case op:
				next, ops = encodeOp(&ops[0], h.EndOf(len(h.Ops)-len(ops))), ops[1:]
			case fault:
				next, faults = encodeFault(&faults[0]), faults[1:]
			case leader:
				next, leaders = encodeLeader(&leaders[0]), leaders[1:]
			}
			if !yield(next) {
				return
			}
		}
	}
}

// certainFaults trims each fault to the period in which it was certainly in force (see history.FaultInterval.Certain).
// It returns the trimmed faults in the order in which they begin.
func certainFaults(faults []history.FaultInterval) []history.FaultInterval {
	all := make([]history.FaultInterval, len(faults))
	for i, s := range faults {
		all[i] = s.Certain()
	}
	slices.SortFunc(all, func(a, b history.FaultInterval) int { return cmp.Compare(a.From, b.From) })
	return all
}

func encodeOp(op *history.Op, endPosition int) *encodedRow {
	l := &encodedRow{
		roleClient: op.Process.String(), roleFunction: string(op.In.F), roleStatus: op.Outcome.String(),
		roleStart: formatSeconds(op.Start), roleEnd: formatSeconds(op.End), roleFirst: formatPosition(op.Invoke),
		roleLast: formatPosition(endPosition),
		roleNode: formatLabel(string(op.Node)), roleError: formatLabel(op.Err),
	}
	if op.Client != "" {
		l[roleClient] = escapeCell(history.KeyValue(op.Client))
	}
	if op.In.Key != "" {
		l[roleKey] = escapeCell(history.KeyValue(op.In.Key))
	}
	if op.In.F == history.CAS {
		l[roleValue] = escapeCell(history.List(op.In.Expect, op.In.Value))
	} else if op.In.Value != history.Absent {
		l[roleValue] = escapeCell(op.In.Value)
	}
	if op.Outcome != history.OK {
		return l
	}
	if op.Out.Revision != 0 {
		l[roleRevision] = strconv.FormatUint(op.Out.Revision, 10)
	}
	isRefused := op.In.F == history.CAS && !op.Out.Swapped
	if isRefused {
		l[roleStatus] = "fail"
	}
	hasResult, isSeparate := op.In.F.Answers()
	omitsResult := !hasResult || (isSeparate && op.Out.Value == history.Absent)
	if isRefused || !omitsResult {
		l[roleResult] = escapeCell(op.Out.Value)
	}
	return l
}

// encodeFault writes a fault as an operation of the client "nemesis". Its key is the fault's number.
func encodeFault(s *history.FaultInterval) *encodedRow {
	return &encodedRow{
		roleClient: "nemesis", roleFunction: formatLabel(s.Kind), roleKey: strconv.Itoa(s.ID),
		roleValue: formatLabel(s.Text), roleStatus: "info",
		roleStart: formatSeconds(s.Start), roleEnd: formatSeconds(s.End), roleFirst: formatPosition(s.From),
		roleLast: formatPosition(s.To),
	}
}

// encodeLeader returns the row for a change of leader. The row's client is "monitor", and its value column
// holds the new leader's term number.
func encodeLeader(c *history.LeaderChange) *encodedRow {
	return &encodedRow{
		roleClient: "monitor", roleFunction: "leader", roleValue: strconv.FormatUint(c.Term, 10), roleStatus: "info",
		roleStart: formatSeconds(c.Time), roleFirst: formatPosition(c.Position), roleNode: formatLabel(string(c.Node)),
	}
}

func formatPosition(position int) string {
	if position == history.Never {
		return ""
	}
	return strconv.Itoa(position)
}

// formatSeconds formats d as a decimal number of seconds, such as 1.25. It never uses an exponent.
func formatSeconds(d time.Duration) string {
	text := fmt.Sprintf("%d.%09d", d/time.Second, d%time.Second)
	return strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
}

// formatLabel escapes a string, such as a node's name or an error message, for use as a table cell. An empty
// string gives an empty cell.
func formatLabel(text string) string {
	if text == "" {
		return ""
	}
	return escapeCell(history.Text(text))
}

// Spreadsheets alter cells on opening: =1+1 becomes 2, 3-4 becomes a date, 007 becomes 7, and long numbers
// are rounded to 15 digits. So we JSON-quote any string that is not a plain word, and put an apostrophe
// before a long number.
//
// This also keeps a cell from starting like a formula, with =, +, -, @, tab or carriage return (OWASP, "CSV
// Injection"). A short negative number such as -5 is harmless, and stays as it is.

var (
	// safeWordPattern matches the strings that every spreadsheet treats as text.
	safeWordPattern = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)
	// dateLike matches the words that safeWordPattern accepts, but that a spreadsheet turns into dates because they
	// start like a month: mar1, SEPT2.
	dateLike = regexp.MustCompile(`^(?i)(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*\d`)
	// shortNumber matches numbers that spreadsheets preserve and show without an exponent.
	shortNumber = regexp.MustCompile(`^-?\d{1,9}(\.\d{1,4})?$`)
)

// escapeCell formats v as a cell that spreadsheets leave unchanged.
func escapeCell(v history.Value) string {
	// Escape semicolons. A spreadsheet that splits cells at semicolons could take the text after one for a formula.
	json := strings.ReplaceAll(string(v), ";", `\u003b`)
	text, isText := v.Text()
	switch {
	case v == history.Absent:
		return "nil" // pandas preserves nil, but not null
	case isText && isSafeWord(text):
		return text
	case strings.IndexByte("-0123456789", json[0]) >= 0 && !shortNumber.MatchString(json):
		return "'" + json
	}
	return json
}

// isSafeWord reports whether text can be written without quotes. Both spreadsheets and Decode must still read it as the
// same string.
func isSafeWord(text string) bool {
	return safeWordPattern.MatchString(text) && !dateLike.MatchString(text) && !isNullText(text) && !isBool(text)
}
