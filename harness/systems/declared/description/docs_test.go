package description

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func readDocsPage(t *testing.T, name string) string {
	page, err := os.ReadFile("../../../../docs/" + name)
	require.NoError(t, err)
	return string(page)
}

// schemaNode is the part of a JSON schema that says where fields are.
type schemaNode struct {
	Properties           map[string]schemaNode
	AdditionalProperties json.RawMessage // a schema, or false
	Items                *schemaNode
	AnyOf                []schemaNode
}

// fields returns the positions of all fields below n, such as roles.*.count, each with the given prefix.
func (n schemaNode) fields(t *testing.T, prefix string) []string {
	var all []string
	for name, property := range n.Properties {
		all = append(all, prefix+name)
		all = append(all, property.fields(t, prefix+name+".")...)
	}
	if len(n.AdditionalProperties) > 0 && string(n.AdditionalProperties) != "false" {
		var value schemaNode
		require.NoError(t, json.Unmarshal(n.AdditionalProperties, &value))
		all = append(all, value.fields(t, prefix+"*.")...)
	}
	if n.Items != nil {
		all = append(all, n.Items.fields(t, prefix)...)
	}
	for _, choice := range n.AnyOf {
		all = append(all, choice.fields(t, prefix)...)
	}
	return all
}

var codeSpan = regexp.MustCompile("`([^`]+)`")

// codeSpans returns the texts between backquotes in a table cell.
func codeSpans(cell string) []string {
	var all []string
	for _, found := range codeSpan.FindAllStringSubmatch(cell, -1) {
		all = append(all, found[1])
	}
	return all
}

// expandShape returns the positions that a position stands for, if it starts with the name of a shape.
func expandShape(shapes map[string][]string, position string) []string {
	first, _, _ := strings.Cut(position, ".")
	places, ok := shapes[first]
	if !ok {
		return []string{position}
	}
	var all []string
	for _, place := range places {
		all = append(all, expandShape(shapes, place+strings.TrimPrefix(position, first))...)
	}
	return all
}

// documentedFields returns the positions of the fields that have a row in the reference. A table of fields has the
// heading "field of POSITION", or "field of the description". The table "shape" names sets of positions.
func documentedFields(page string) []string {
	var all []string
	shapes := map[string][]string{}
	for _, paragraph := range strings.Split(page, "\n\n") {
		rows := strings.Split(strings.TrimSpace(paragraph), "\n")
		if !strings.HasPrefix(paragraph, "| ") || len(rows) < 3 {
			continue
		}
		heading := strings.TrimSpace(strings.Split(rows[0], "|")[1])
		for _, row := range rows[2:] {
			cells := strings.Split(row, "|")
			for _, name := range codeSpans(cells[1]) {
				switch {
				case heading == "shape":
					shapes[name] = codeSpans(cells[2])
				case heading == "field of the description":
					all = append(all, name)
				case strings.HasPrefix(heading, "field of `"):
					all = append(all, expandShape(shapes, codeSpans(heading)[0]+"."+name)...)
				}
			}
		}
	}
	return all
}

// missingFrom returns the sorted elements of wanted that are not in present.
func missingFrom(present, wanted []string) []string {
	missing := slices.DeleteFunc(slices.Clone(wanted), func(s string) bool { return slices.Contains(present, s) })
	slices.Sort(missing)
	return missing
}

func TestReferenceDocumentsEveryField(t *testing.T) {
	var root schemaNode
	require.NoError(t, json.Unmarshal(Schema(), &root))
	fields := root.fields(t, "")
	require.Contains(t, fields, "objects.*.*.steps.answers.take.*.header")

	page := readDocsPage(t, "reference/descriptions.md") + "\n" + readDocsPage(t, "reference/requests.md")
	documented := documentedFields(page)
	require.Empty(t, missingFrom(documented, fields), "these fields have no row in descriptions.md or requests.md")
	require.Empty(t, missingFrom(fields, documented), "the reference has rows for fields that do not exist")

	// The rows of other fields called port do not stand in for this one.
	page = strings.Replace(page, "| `port` | `--compose-port", "| | `--compose-port", 1)
	require.Equal(t, []string{"compose.port"}, missingFrom(documentedFields(page), fields))
}

func TestTutorialDescriptionsAreAccepted(t *testing.T) {
	blocks := strings.Split(readDocsPage(t, "guide/systems.md"), "```yaml\n")[1:]
	require.NotEmpty(t, blocks)
	for _, block := range blocks {
		text, _, _ := strings.Cut(block, "```")
		path := filepath.Join(t.TempDir(), "system.yaml")
		require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
		_, err := ReadFile(path, nil)
		require.NoError(t, err, text)
	}
}
