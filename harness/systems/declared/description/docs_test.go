package description

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/fieldtable"
)

func readDocsPage(t *testing.T, name string) string {
	page, err := os.ReadFile("../../../../docs/" + name)
	require.NoError(t, err)
	return string(page)
}

// documentedFields returns the positions of the fields that have a row in the reference. A table of fields has the
// heading "field of POSITION", or "field of the description". The table "shape" names sets of positions.
func documentedFields(page string) []string {
	var all []string
	shapes := fieldtable.Aliases{}
	for _, row := range fieldtable.Rows(page) {
		for _, name := range row.Cells[0] {
			switch {
			case row.Heading == "shape":
				shapes[name] = row.Cells[1]
			case row.Heading == "field of the description":
				all = append(all, name)
			case strings.HasPrefix(row.Heading, "field of `"):
				all = append(all, shapes.Expand(fieldtable.CodeSpans(row.Heading)[0]+"."+name)...)
			}
		}
	}
	return all
}

func TestReferenceDocumentsEveryField(t *testing.T) {
	var root fieldtable.Schema
	require.NoError(t, json.Unmarshal(Schema(), &root))
	fields := root.Fields(t, "")
	require.Contains(t, fields, "objects.*.*.steps.answers.take.*.header")

	page := readDocsPage(t, "reference/descriptions.md") + "\n" + readDocsPage(t, "reference/requests.md")
	documented := documentedFields(page)
	require.Empty(t, fieldtable.Missing(documented, fields), "these fields have no row in descriptions.md or requests.md")
	require.Empty(t, fieldtable.Missing(fields, documented), "the reference has rows for fields that do not exist")

	// The rows of other fields called port do not stand in for this one.
	page = strings.Replace(page, "| `port` | `--compose-port", "| | `--compose-port", 1)
	require.Equal(t, []string{"compose.port"}, fieldtable.Missing(documentedFields(page), fields))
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
