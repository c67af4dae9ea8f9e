package table

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"senkei/history"
)

// This file splits delimited text into rows and fields, and detects the separator. Quoting follows RFC 4180. It is more
// lenient than the RFC: spaces may surround a field, and a row may end in LF, CRLF or CR.

// field is one raw cell of a row, without surrounding white space.
type field struct {
	text []byte
	kind fieldKind
}

// fieldKind says how a field is written.
type fieldKind uint8

const (
	fieldBare   fieldKind = iota
	fieldQuoted           // enclosed in CSV quotes
	fieldJSON             // a canonical JSON value
)

// string returns the field's text. If the field is a JSON string, it returns the string's content, without
// the quotes.
func (f field) string() string {
	if f.kind == fieldJSON && f.text[0] == '"' {
		text, _ := history.Value(f.text).Text()
		return text
	}
	return string(f.text)
}

// errQuote reports an unterminated quoted field.
var errQuote = errors.New(`a quote opens a field that nothing closes; write a quote within a field twice ("")`)

// nextRow splits the first row of text into fields, and returns them with the offset at which the next row
// begins. The returned row reuses the storage of fields.
func nextRow(text []byte, separator byte, fields []field) (row []field, rest int, err error) {
	row = fields[:0]
	for at := 0; ; at++ {
		var f field
		f, at, err = nextField(text, at, separator)
		if err != nil {
			return row, at, err
		}
		row = append(row, f)
		switch {
		case at == len(text):
			return row, at, nil
		case text[at] == separator:
		case text[at] == '\r' && at+1 < len(text) && text[at+1] == '\n':
			return row, at + 2, nil
		default:
			return row, at + 1, nil
		}
	}
}

// nextField returns the field that begins at text[at], and the offset at which that field ends.
func nextField(text []byte, at int, separator byte) (field, int, error) {
	for at < len(text) && text[at] == ' ' {
		at++
	}
	if at < len(text) && text[at] == '"' {
		return quotedField(text, at, separator)
	}
	from := at
	for at < len(text) && !endsField(text[at], separator) {
		at++
	}
	return field{text: bytes.TrimSpace(text[from:at])}, at, nil
}

func endsField(c, separator byte) bool { return c == separator || c == '\n' || c == '\r' }

// quotedField parses a quoted field, in which a literal quote is doubled.
func quotedField(text []byte, at int, separator byte) (field, int, error) {
	var before []byte // the content up to and including the latest literal quote
	for from := at + 1; ; {
		length := bytes.IndexByte(text[from:], '"')
		if length < 0 {
			return field{}, at, errQuote
		}
		end := from + length + 1
		if end < len(text) && text[end] == '"' {
			before = append(before, text[from:end]...)
			from = end + 1
			continue
		}
		inner := text[from : end-1]
		if before != nil {
			inner = append(before, inner...)
		}
		for end < len(text) && text[end] == ' ' && separator != ' ' {
			end++
		}
		if end < len(text) && !endsField(text[end], separator) {
			return field{}, at, fmt.Errorf(`%q follows a quoted field; `+
				`write a quote within a field twice ("")`, rune(text[end]))
		}
		return field{text: inner, kind: fieldQuoted}, end, nil
	}
}

// isBlank reports whether all fields of a row are empty.
func isBlank(row []field) bool {
	return !slices.ContainsFunc(row, func(f field) bool { return len(f.text) > 0 })
}

// forEachRow yields each row of text, along with the 0-based line on which the row begins and the offset at which it
// ends. It stops at a malformed row, and returns that row's line with the error.
func forEachRow(text []byte, separator byte, yield func(row []field, line, end int) bool) (line int, err error) {
	var row []field
	for at := 0; at < len(text); {
		var length int
		row, length, err = nextRow(text[at:], separator, row)
		if err != nil {
			return line, err
		}
		at += length
		if !yield(unwrapQuotedRow(row, separator), line, at) {
			return line, nil
		}
		line += countLines(text[at-length : at])
	}
	return line, nil
}

// unwrapQuotedRow splits a row that is quoted as a whole. A spreadsheet writes such rows if it did not recognize the
// separator, and so put each entire row into the first column.
func unwrapQuotedRow(row []field, separator byte) []field {
	if len(row) != 1 || row[0].kind != fieldQuoted || bytes.IndexByte(row[0].text, separator) < 0 {
		return row
	}
	if inner, rest, err := nextRow(row[0].text, separator, nil); err == nil && rest == len(row[0].text) {
		return inner
	}
	return row
}

// countLines counts the line breaks in text.
func countLines(text []byte) int {
	if n := bytes.Count(text, []byte("\n")); n > 0 {
		return n
	}
	return bytes.Count(text, []byte("\r")) // classic Mac OS ends lines with CR
}

// detectSeparator returns the separator and the width, which is the number of fields per row. The separator
// is 0 if none is found.
//
// If the first line is Excel's "sep=" line, or a recognized header with tabs or semicolons, that line gives the
// separator. Otherwise detectSeparator tries each separator, and picks the one that yields the most fields in
// rows of equal width.
func detectSeparator(text []byte) (separator byte, width int) {
	first, rest, _ := bytes.Cut(text, []byte("\n"))
	directive := strings.Trim(string(first), "\"\r ")
	if len(directive) == len("sep=;") && strings.EqualFold(directive[:4], "sep=") {
		row, _, _ := nextRow(rest, directive[4], nil)
		return directive[4], len(row) // Excel's separator directive
	}
	// If tabs or semicolons split the first line into a header that we recognize, use that separator. The
	// fallback below picks the separator that yields the most fields, which would wrongly be the comma for a
	// TSV file with long lists such as [1,2,3] in its cells.
	for _, c := range []byte("\t;") {
		if row, _, _ := nextRow(first, c, nil); len(row) > 2 && new(sample).isHeader(fieldTexts(row)) {
			return c, len(row)
		}
	}
	best := 0
	for _, c := range []byte(",;\t| ") {
		if c == ' ' && width > 2 {
			break // many tables have spaces inside fields
		}
		counts := map[int]int{}
		_, _ = forEachRow(text, c, func(row []field, _, _ int) bool { // errors are reported when the rows are read
			if len(row) > 1 && !isBlank(row) {
				counts[len(row)]++
				if score := len(row) * counts[len(row)]; score > best {
					separator, width, best = c, len(row), score
				}
			}
			return true
		})
	}
	return separator, width
}
