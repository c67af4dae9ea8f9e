package table

import (
	"bytes"
	"cmp"
	"slices"

	"senkei/history"
)

// The sizes of a sample.
const (
	sampleRows   = 500 // rows from the top of the file
	rowsPerGroup = 50  // further rows of each rowGroup
	textsPerForm = 8   // different cells of each cellForm, in each column of a rowGroup
)

// A sampler selects rows that stand for all rows of a table, so that the layout depends neither on the table's
// length nor on what comes first. It groups the rows by function and outcome. It selects the first rows of each group,
// and every row with a cell unlike those that its group had in that column.
//
// A row that a sampler selects from a whole file is also selected from any part of the file. So samplers may
// preselect rows in parallel.
type sampler struct {
	layout    *layout // provisional; it only has to locate the function and the outcome
	functions map[string]history.Func
	cells     cellParser
	groups    map[rowGroup]*groupCells
}

type rowGroup struct {
	f        history.Func
	outcomes [3]cellForm // of the event type, the status and the error
}

type groupCells struct {
	rows  int
	texts [][formCount][]string // by column
}

// cellForm classifies a cell by the properties that inference looks at.
type cellForm uint8

const (
	formBlank      cellForm = iota
	formNull                // null, or the empty string
	formFlag                // 0 or 1
	formCode                // an HTTP status
	formNumber              // any other number, or a time
	formComma               // the same with a comma
	formCollection          // a JSON list or object
	formURL                 // a URL or a path
	formPhrase              // text with spaces
	formText                // any other text
	formStatus              // a status word; the form is formStatus plus the outcome
	formCount      = formStatus + cellForm(outcomeNotFound) + 1
)

// newSampler returns a sampler for the table whose first rows are in s.
func (s *sample) newSampler() *sampler {
	l, _ := s.assignNamedRoles() // inferLayout reports the error
	if s.names == nil {
		s.guessRoles(l)
	}
	return &sampler{layout: l, functions: s.functions, groups: map[rowGroup]*groupCells{}}
}

// selects reports whether the next row belongs in the sample.
func (s *sampler) selects(row []field) bool {
	var group rowGroup
	if at := s.layout.column[roleFunction]; 0 <= at && at < len(row) {
		name := s.cells.text(row[at])
		group.f = cmp.Or(s.functions[name], functionOf(name))
	}
	for i, r := range [...]role{roleEventType, roleStatus, roleError} {
		if at := s.layout.column[r]; 0 <= at && at < len(row) {
			group.outcomes[i], _ = s.classify(row[at])
		}
	}
	seen := s.groups[group]
	if seen == nil {
		seen = &groupCells{}
		s.groups[group] = seen
	}
	seen.rows++
	isNew := seen.rows <= rowsPerGroup
	for i, f := range row {
		if i == len(seen.texts) {
			seen.texts = append(seen.texts, [formCount][]string{})
		}
		form, text := s.classify(f)
		texts := &seen.texts[i][form]
		if len(*texts) < textsPerForm && !slices.Contains(*texts, string(text)) {
			*texts, isNew = append(*texts, string(text)), true
		}
	}
	return isNew
}

// classify returns the form of a field, and the part of its text that tells it from others of that form.
func (s *sampler) classify(f field) (cellForm, []byte) {
	text := bytes.Trim(f.text, `"`)
	switch {
	case len(f.text) == 0:
		return formBlank, nil
	case len(text) == 0:
		return formNull, nil
	case len(text) == 1 && (text[0] == '0' || text[0] == '1'):
		return formFlag, text
	case len(text) == 3 && '2' <= text[0] && text[0] <= '5' && isHTTPCode(history.Value(text)):
		return formCode, text
	case '0' <= text[0] && text[0] <= '9' && bytes.IndexByte(text, ',') >= 0:
		return formComma, text
	case '0' <= text[0] && text[0] <= '9':
		return formNumber, text
	case text[0] == '[' || text[0] == '{':
		return formCollection, text
	case text[0] == '/':
		return formURL, nil
	case bytes.Contains(text, []byte("://")):
		return formURL, bytes.SplitN(text, []byte("/"), 4)[2] // the host
	}
	switch c, _ := s.cells.parse(f); {
	case c.outcome != outcomeNone:
		return formStatus + cellForm(c.outcome), text
	case c.isNull():
		return formNull, text
	case bytes.IndexByte(text, ' ') >= 0:
		return formPhrase, text
	}
	return formText, text
}
