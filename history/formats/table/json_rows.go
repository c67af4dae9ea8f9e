package table

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file finds the rows of a table in a JSON document. The rows may be the top-level objects, or the objects of an
// array that is nested anywhere in the document. Such an array is identified by its path, which is the field names that
// lead to it, as in ".run.ops". One list of rows is selected, and the rest of the document is reported as ignored.

// jsonObject is a JSON object and the line on which it begins.
type jsonObject struct {
	line  int
	value history.Value
	text  json.RawMessage // source text, kept only for the first object of a list
}

// rowFinder searches a JSON document for objects that could serve as the rows of a table, with one field for
// each column. Such objects may be at the top level of the document, or in any array within it.
type rowFinder struct {
	options       Options
	lists         map[string][]jsonObject // by path; "" is the top level
	truncatedLine int                     // line of a truncated object; 0 for none
	scalars       map[string][]int        // lines of the values that are not rows and contain no rows, by path
}

// scan searches the JSON document in text for rows, and collects them in f.lists. It overwrites any NaN or
// Infinity in text.
func (f *rowFinder) scan(text []byte) error {
	blankNaN(text)
	d := json.NewDecoder(bytes.NewReader(text))
	for line, seen := 1, int64(0); ; {
		var one json.RawMessage
		err := d.Decode(&one)
		end := d.InputOffset()
		line += bytes.Count(text[seen:end-int64(len(one))], newline)
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case errors.Is(err, io.ErrUnexpectedEOF):
			f.truncatedLine = line
			return nil
		case err != nil:
			return history.NewLineError(line+1, "not valid JSON (%v); correct it", err)
		}
		if err := f.collect("", one, line); err != nil {
			return err
		}
		line += bytes.Count(one, newline)
		seen = end
	}
}

// blankNaN replaces each NaN and Infinity in text with "", padded with spaces to the same length. Python
// writes these words, but they are not valid JSON.
func blankNaN(text []byte) {
	quoted := false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case quoted:
		case c == 'N', c == 'I', c == '-':
			for _, word := range []string{"NaN", "Infinity", "-Infinity"} {
				if bytes.HasPrefix(text[i:], []byte(word)) {
					copy(text[i:], fmt.Sprintf("%-*s", len(word), `""`))
				}
			}
		}
	}
}

// collect adds the rows in the JSON value text to f.lists, including those in nested arrays and objects.
// The value must be valid JSON. path and line give its place in the document.
func (f *rowFinder) collect(path string, text json.RawMessage, line int) error {
	switch {
	case text[0] == '{' && f.isRow(text):
		v, err := history.ParseValue(text)
		if err != nil {
			return history.NewLineError(line, "%v", err)
		}
		one := jsonObject{line: line, value: v}
		if len(f.lists[path]) == 0 {
			one.text = text
		}
		f.lists[path] = append(f.lists[path], one)
		return nil
	case text[0] != '{' && text[0] != '[':
		f.scalars[path] = append(f.scalars[path], line)
		return nil
	}
	inObject := text[0] == '{'
	d := json.NewDecoder(bytes.NewReader(text))
	_, _ = d.Token() // the text is valid
	for seen := int64(0); d.More(); {
		under := path
		if inObject {
			name, _ := d.Token()
			under += "." + name.(string)
		}
		var one json.RawMessage
		_ = d.Decode(&one)
		end := d.InputOffset()
		line += bytes.Count(text[seen:end-int64(len(one))], newline)
		if err := f.collect(under, one, line); err != nil {
			return err
		}
		line += bytes.Count(one, newline)
		seen = end
	}
	return nil
}

var newline = []byte("\n")

// isRow reports whether an object is a row, rather than a container of rows.
func (f *rowFinder) isRow(text json.RawMessage) bool {
	if bytes.IndexByte(text, '[') < 0 {
		return true // the common case
	}
	var parts map[string]json.RawMessage
	_ = json.Unmarshal(text, &parts)
	known := 0
	for name := range parts {
		if h := (sample{columns: f.options.Columns}); isCommonName(foldName(name)) || h.isInColumnsFlag(name) {
			known++
		}
	}
	return known >= 3 || !slices.ContainsFunc(slices.Collect(maps.Values(parts)), f.leadsToRows)
}

// leadsToRows reports whether a JSON value seems to contain a list of table rows. That is true of an array of
// objects, such as [{"op":"read"}], and of an object that wraps such an array, such as {"ops":[{"op":"read"}]}.
func (f *rowFinder) leadsToRows(text json.RawMessage) bool {
	switch text[0] {
	case '[':
		return strings.HasPrefix(strings.TrimLeft(string(text[1:min(len(text), 1000)]), " \t\r\n"), "{")
	case '{':
		return !f.isRow(text)
	}
	return false
}

// reportIgnored tells the Assembler which parts of the JSON document were not read as rows. rows is the
// path of the list that was read, and ignore holds the names from --ignore.
//
// A part is reported as decisive (able to change the verdict) in these cases:
//   - It is another list of several objects, which may be operations.
//   - Its name contains "init", which suggests an initial state.
//   - It is an element of the list of rows, but is not an object.
func (f *rowFinder) reportIgnored(a *history.Assembler, rows string, ignore []string) {
	report := func(path string, count, line int, decisive bool) {
		name := strings.TrimPrefix(path, ".")
		if slices.Contains(ignore, name) {
			return
		}
		part := history.Ignored{
			What: "values among the rows that are not objects", Count: count, Line: line, Decisive: true,
		}
		if path != rows {
			part.What = fmt.Sprintf(`the field "%s" outside the rows`, clip(name))
			part.Decisive = decisive || strings.Contains(foldName(name), "init")
			part.Remedy = "If it is irrelevant, pass --ignore " + textfmt.ShellQuote(clip(name)) + "."
		}
		a.Ignore(part)
	}
	for path, lines := range f.scalars { // the Assembler sorts them
		report(path, len(lines), lines[0], false)
	}
	for path, list := range f.lists {
		if path != rows {
			report(path, len(list), list[0].line, len(list) > 1)
		}
	}
}

// selectRows decides which list of objects in the document holds the operations, and returns the path of that
// list. It looks for exactly one list whose objects have known field names. If the document has only one
// list, it picks that list whatever the names are.
func (f *rowFinder) selectRows() (string, error) {
	all := slices.Sorted(maps.Keys(f.lists))
	var found []string
	for _, path := range all {
		var c stringIndex
		first := f.lists[path][:1]
		c.flatten(nil, first[0].value, findEnvelopes(first, f.options))
		if h := (sample{names: c.list, columns: f.options.Columns}); h.isHeader(c.list) {
			found = append(found, path)
		}
	}
	if len(found) == 0 && len(all) == 1 {
		found = all // the layout step reports any unknown columns
	}
	switch len(found) {
	case 0:
		return "", history.NewLineError(0, "no list of objects tells what was done and when; "+
			"say which names do, as in --columns client=NAME,function=NAME,value=NAME,start=NAME,end=NAME")
	case 1:
		return found[0], nil
	}
	return "", history.NewLineError(0, "there are several lists of operations (%s); write them into one, "+
		"with a client and a key in each object", textfmt.Escape(textfmt.JoinFirst(found, columnsListed)))
}
