package schedulefile

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/fieldtable"
	"senkei/nemesis"
	"senkei/nemesis/internal/stepyaml"
)

// stepFields returns the positions of all fields of a step. Those of one kind of fault begin with its name, as in
// delay.jitter. The schema has the fields of the exact form, and the reader adds those of handwritten steps.
func stepFields(t *testing.T) []string {
	kinds := nemesis.Kinds()
	var root fieldtable.Schema
	require.NoError(t, json.Unmarshal(kinds.Schema(nil), &root))
	steps := root.Items.AnyOf

	// The schema begins with a step without a fault, whose fields every step has. It gives ends-after the events of
	// after, although the reader refuses those that have fields.
	file := &scheduleFile{}
	file.Kinds = kinds
	faultless := &parsedStep{file: file}
	common := slices.Concat(steps[0].Fields(t, ""), faultless.fieldNames(), stepyaml.RemarkFields, []string{"fault"})
	all := slices.DeleteFunc(slices.Clone(common), func(field string) bool { return strings.HasPrefix(field, "ends-after.") })

	add := func(d *parsedStep, exact []string) {
		own := fieldtable.Missing(common, slices.Concat(exact, d.fieldNames()))

		// A kind may give a common name its own meaning, as crash does with count.
		for _, field := range slices.Concat(own, d.parameters()) {
			if field != "targets" {
				all = append(all, d.kind+"."+field)
			}
		}
	}
	for _, step := range steps {
		if kind := step.Properties["fault"].Const; kind != "" {
			add(&parsedStep{file: file, kind: kind}, step.Fields(t, ""))
		}
	}
	add(&parsedStep{file: file, kind: healWord, heals: true}, nil)
	return all
}

// documentedFields returns the positions of the fields that have a row in the reference.
func documentedFields(page string) []string {
	var all []string
	kinds := fieldtable.Aliases{}
	for _, row := range fieldtable.Rows(page) {
		for _, name := range row.Cells[0] {
			switch row.Heading {
			case "name":
				kinds[name] = row.Cells[1]
			case "field of a step":
				all = append(all, name)
			case "expectation":
				field, _, _ := strings.Cut(name, ":")
				all = append(all, "expect."+field)
			case "fault":
				for _, field := range row.Cells[1] {
					all = append(all, kinds.Expand(name+"."+field)...)
				}
			}
		}
	}
	return all
}

func TestReferenceDocumentsEveryField(t *testing.T) {
	fields := stepFields(t)
	require.Subset(t, fields, []string{"partition.direction", "delay.jitter", "after.log", "stagger", "heal.kind"})

	text, err := os.ReadFile("../../docs/reference/schedules.md")
	require.NoError(t, err)
	page := string(text)
	documented := documentedFields(page)
	require.Empty(t, fieldtable.Missing(documented, fields), "these fields have no row in schedules.md")
	require.Empty(t, fieldtable.Missing(fields, documented), "schedules.md has rows for fields that do not exist")

	// Neither prose nor the row of another kind stands in for a field's own row.
	page = strings.Replace(page, "| `partition` | `direction` |", "| `partition` | | `direction`", 1)
	require.Equal(t, []string{"partition.direction"}, fieldtable.Missing(documentedFields(page), fields))
}
