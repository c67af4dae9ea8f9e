package table

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"senkei/history"
)

// DecodeObjects reads a table whose rows are JSON objects. The objects may be concatenated, in a top-level array, or in
// an array nested in an object. Each field name is a column. Nested requests and responses, and the objects into which
// Options.Columns reaches, are flattened into columns such as Input.Key.
func DecodeObjects(r io.Reader, o Options) (history.History, error) {
	text, err := io.ReadAll(r)
	if err != nil {
		return history.History{}, fmt.Errorf("read history: %w", err)
	}
	f := rowFinder{options: o, lists: map[string][]jsonObject{}, scalars: map[string][]int{}}
	if err := f.scan(text); err != nil {
		return history.History{}, err
	}
	path, err := f.selectRows()
	if err != nil {
		return history.History{}, err
	}
	list := f.lists[path]
	envelopes := findEnvelopes(list, o)
	c := columnsOf(list[0], envelopes)
	fields := make([][]field, len(list))
	for i, object := range list {
		if err := envelopes.checkResponses("", object.value, object.line); err != nil {
			return history.History{}, err
		}
		fields[i] = c.flatten(make([]field, 0, len(c.list)), object.value, envelopes)
	}
	h := sample{names: c.list, columns: o.Columns, functions: o.Functions, ignore: o.Ignore}
	var later *sampler
	for i, one := range fields {
		if i == sampleRows {
			later = h.newSampler()
		}
		if i < sampleRows || later.selects(one) {
			row := make([]string, len(c.list)) // an object may lack some of the columns
			copy(row, fieldTexts(one))
			h.rows = append(h.rows, row)
		}
	}
	t, err := h.newTable(o)
	if err == nil {
		err = h.checkTimestamps(t, false)
	}
	if err != nil {
		return history.History{}, err
	}
	if f.truncatedLine > 0 {
		t.assembler.Note("The file ends within the object on line %d: it is cut off and was left out.", f.truncatedLine)
		t.assembler.IgnoreCut(f.truncatedLine)
	}
	f.reportIgnored(t.assembler, path, o.Ignore)
	row := rowReader{interpreter: t.interpreter}
	operations := make([]operation, len(list))
	for i := range operations {
		operations[i], err = row.read(fields[i], list[i].line)
		if err != nil {
			return history.History{}, history.NewLineError(list[i].line, "%v", err)
		}
	}
	t.merge(row.factLines)
	if err := t.add(operations); err != nil {
		return history.History{}, err
	}
	return t.finish()
}

var (
	// eventLike matches the "type" field of an event in Senkei's own JSON format.
	eventLike = regexp.MustCompile(`"type"\s*:\s*"(?:invoke|ok|fail|info)"`)
	// nameLike matches the name of a field in a JSON object, such as "op" in {"op":"read"}.
	nameLike = regexp.MustCompile(`"([^"\\]{1,40})"\s*:`)
)

// BeginsObjects reports whether a JSON file seems to hold table rows rather than events in Senkei's own
// format. text is the beginning of the file.
func BeginsObjects(text string) bool {
	known := map[string]bool{} // the common column names that occur
	isEvent := false
	names := 0
	for _, name := range nameLike.FindAllStringSubmatch(text[:min(len(text), 16<<10)], -1) {
		rest, _ := cutUnit(name[1])
		if isCommonName(foldName(name[1])) || isCommonName(foldName(rest)) {
			known[name[1]] = true
		}
		switch name[1] {
		case "process", "type", "f":
			isEvent = true
		}
		names++
	}
	if names > 2 && !isEvent {
		return true
	}
	return len(known) > 2 && !(known["process"] && eventLike.MatchString(text))
}

// columnsOf returns a column name for each field of a JSON object, in the file's order. For example,
// {"op":"read","in":{"key":"x"}} gives op and in.key.
func columnsOf(first jsonObject, envelopes *envelopes) (ordered stringIndex) {
	var all stringIndex
	all.flatten(nil, first.value, envelopes)
	var walk func(under string, text json.RawMessage)
	walk = func(under string, text json.RawMessage) {
		d := json.NewDecoder(bytes.NewReader(text))
		_, _ = d.Token() // the text is valid
		for d.More() {
			name, _ := d.Token()
			column := under + name.(string)
			var value json.RawMessage
			_ = d.Decode(&value)
			if _, known := all.index[column]; known {
				ordered.number(column)
			}
			if value[0] == '{' {
				walk(column+".", value)
			}
		}
	}
	walk("", first.text)
	return ordered
}

// flatten converts a JSON object to a table row, with one cell for each of the object's fields. It stores the
// cells in row, which it grows as needed and returns. s maps column names to positions in the row, and
// flatten adds any new names to s.
func (s *stringIndex) flatten(row []field, object history.Value, envelopes *envelopes) []field {
	hasFailed := envelopes.variant != nil && envelopes.variant.isSilentFailure(object)

	var walk func(prefix string, object history.Value)
	walk = func(prefix string, object history.Value) {
		for name, value := range object.Entries() {
			text, _ := name.Text()
			path := prefix + text
			switch {
			case hasFailed && envelopes.fold(path) == envelopes.variant.path:
				row = s.fill(row, path+".Err", `"error"`, envelopes)
			case value.IsMap() && envelopes.opens(path, value):
				walk(path+".", value)
			default:
				row = s.fill(row, path, value, envelopes)
			}
		}
	}
	walk("", object)
	return row
}

// fill stores value in the column path of row, like flatten. If --columns names parts of the value too, as in
// value=doc,key=doc.id, it also fills their columns.
func (s *stringIndex) fill(row []field, path string, value history.Value, envelopes *envelopes) []field {
	i := s.number(path)
	for len(row) <= i {
		row = append(row, field{})
	}
	row[i] = field{text: []byte(value), kind: fieldJSON}
	if value == history.Absent {
		row[i].text = []byte("null")
	}

	if !value.IsMap() || !envelopes.isNamed(path) {
		return row
	}
	for name, part := range value.Entries() {
		text, _ := name.Text()
		if envelopes.isNamed(path + "." + text) {
			row = s.fill(row, path+"."+text, part, envelopes)
		}
	}
	return row
}

// canonicalColumnName normalizes a possibly nested column name: Input.Key is "key", and Output.Value is "result".
func canonicalColumnName(name string) string {
	before, last, nested := strings.Cut(name, ".")
	if !nested {
		return foldName(name)
	}
	last = canonicalColumnName(last)
	if slices.Contains(responseNames, foldName(before)) && slices.Contains(commonNames[roleValue], last) {
		return "result"
	}
	return last
}
