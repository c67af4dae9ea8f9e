package table

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"senkei/history"
	"senkei/internal/base/textfmt"
)

// opcodes maps numeric operation codes to functions. These are the codes of the key-value store in
// Porcupine's tests, and of the university courses that use that store.
var opcodes = map[string]history.Func{"0": history.Read, "1": history.Write, "2": history.Append}

func isOpcode(cell string) bool { return opcodes[cell] != "" }

// checkOpcodes returns a note that says how the numbers in the function column are read, or "" if --map names them
// all. Other programs number their operations differently, so it is an error if the rows do not fit opcodes.
func (s *sample) checkOpcodes(l *layout) (note string, err error) {
	rowsByCode := map[string][][]string{}
	for _, row := range s.rows {
		if code := l.cell(row, roleFunction); isNumber(code) && s.functions[code] == "" {
			rowsByCode[code] = append(rowsByCode[code], row)
		}
	}
	if len(rowsByCode) == 0 {
		return "", nil
	}
	var readings, entries []string
	fits := true
	for _, code := range slices.Sorted(maps.Keys(rowsByCode)) {
		fits = fits && l.fitsFunc(rowsByCode[code], opcodes[code])
		readings = append(readings, fmt.Sprintf("%s as %s", code, opcodes[code]))
		entries = append(entries, code+"=NAME")
	}
	advice := "pass --map " + textfmt.Shorten(strings.Join(entries, ","), 100) +
		" with names such as read, write, cas and delete"
	if !fits {
		return "", history.NewLineError(0, "nothing tells which operations the numbers in the column %s stand for; %s",
			l.names[roleFunction], advice)
	}
	return fmt.Sprintf("Senkei read the operation %s, as in Porcupine's tests. If that is wrong, so is the verdict: %s.",
		strings.Join(readings, ", "), advice), nil
}

// fitsFunc reports whether rows have the arguments of f, which is a function of opcodes or "".
func (l *layout) fitsFunc(rows [][]string, f history.Func) bool {
	has := func(r role) bool {
		return slices.ContainsFunc(rows, func(row []string) bool { return !isZeroText(l.cell(row, r)) })
	}
	return f != "" && !has(roleExpected) && (!f.TakesArgument() || has(roleValue))
}
