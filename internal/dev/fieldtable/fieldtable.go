// Package fieldtable helps tests to compare the fields of a YAML format with the tables of the reference.
//
// A field counts as documented only if it stands in backquotes in a table of fields, at its own position. So neither a
// word in prose nor the row of another field with the same name stands in for it. A position names a field by its path,
// such as roles.*.count.
package fieldtable

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Schema is the part of a JSON schema that says where fields are.
type Schema struct {
	Properties           map[string]Schema
	AdditionalProperties json.RawMessage // a schema, or false
	Items                *Schema
	AnyOf                []Schema
	Const                string
}

// Fields returns the positions of all fields below s, each with the given prefix.
func (s Schema) Fields(t testing.TB, prefix string) []string {
	var all []string
	for name, property := range s.Properties {
		all = append(all, prefix+name)
		all = append(all, property.Fields(t, prefix+name+".")...)
	}
	if len(s.AdditionalProperties) > 0 && string(s.AdditionalProperties) != "false" {
		var value Schema
		require.NoError(t, json.Unmarshal(s.AdditionalProperties, &value))
		all = append(all, value.Fields(t, prefix+"*.")...)
	}
	if s.Items != nil {
		all = append(all, s.Items.Fields(t, prefix)...)
	}
	for _, choice := range s.AnyOf {
		all = append(all, choice.Fields(t, prefix)...)
	}
	return all
}

// Row is a row of a Markdown table.
type Row struct {
	Heading string     // of the table's first column
	Cells   [][]string // the [CodeSpans] of each cell
}

// Rows returns the rows of all tables of a page.
func Rows(page string) []Row {
	var all []Row
	for paragraph := range strings.SplitSeq(page, "\n\n") {
		lines := strings.Split(strings.TrimSpace(paragraph), "\n")
		if !strings.HasPrefix(paragraph, "| ") || len(lines) < 3 {
			continue
		}

		heading := strings.TrimSpace(strings.Split(lines[0], "|")[1])
		for _, line := range lines[2:] {
			row := Row{Heading: heading}
			for _, cell := range strings.Split(line, "|")[1:] {
				row.Cells = append(row.Cells, CodeSpans(cell))
			}
			all = append(all, row)
		}
	}
	return all
}

var codeSpan = regexp.MustCompile("`([^`]+)`")

// CodeSpans returns the texts between backquotes in a table cell.
func CodeSpans(cell string) []string {
	var all []string
	for _, found := range codeSpan.FindAllStringSubmatch(cell, -1) {
		all = append(all, found[1])
	}
	return all
}

// Aliases maps a name such as REQUEST to the positions that it stands for, which may begin with other aliases.
type Aliases map[string][]string

// Expand returns the positions that a position stands for. That is the position itself, unless it begins with an alias.
func (a Aliases) Expand(position string) []string {
	first, _, _ := strings.Cut(position, ".")
	places, ok := a[first]
	if !ok {
		return []string{position}
	}

	var all []string
	for _, place := range places {
		all = append(all, a.Expand(place+strings.TrimPrefix(position, first))...)
	}
	return all
}

// Missing returns the elements of wanted that are not in present, sorted and without repetitions.
func Missing(present, wanted []string) []string {
	missing := slices.DeleteFunc(slices.Clone(wanted), func(s string) bool { return slices.Contains(present, s) })
	slices.Sort(missing)
	return slices.Compact(missing)
}
