package table_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"senkei/checker"
	"senkei/checker/checkertest"
	"senkei/checker/specs"
	"senkei/history"
	"senkei/history/formats/table"
)

// A dialect is a small table whose verdict depends on a convention that only some of its rows show. The columns
// client, op, key, start and end are implied, and a row gives its function, its key and its other cells.
type dialect struct {
	columns  string
	rows     []string
	want     checker.Status
	harmless []string // rows on the key p that agree with any history; %d is a new value
}

var dialects = map[string]dialect{
	"a refused cas says what it found": {
		"expected|value|status|result", []string{"put|x||1|ok|", "put|x||2|ok|", "cas|x|2|3|fail|1"},
		checker.Invalid, []string{"put|p||%d|ok|", "cas|p|0|%d|timeout|", "cas|p|0|%d|fail|"},
	},
	"a refused cas found nothing": {
		"expected|value|status|result", []string{"put|x||1|ok|", "cas|x|2|3|fail|1", "cas|x|1|3|fail|null"},
		checker.Invalid, []string{"put|p||%d|ok|", "cas|p|0|%d|fail|"},
	},
	"a blank status is unknown": {
		"value|status", []string{"put|x|1|ok", "put|x|2|", "get|x|1|ok"},
		checker.Valid, []string{"get|q||ok", "put|p|%d|timeout", "put|p|%d|"},
	},
	"a blank result is unknown": {
		"value|result", []string{"put|x|1|ok", "put|x|2|", "get|x||1"},
		checker.Valid, []string{"get|q||", "put|p|%d|timeout"},
	},
	"a value that looks like a code marks no read": {
		"value|result", []string{"put|y|200|", "get|y||200", "put|x|1|", "get|x||"},
		checker.Invalid, []string{"put|p|%d|", "get|q||"},
	},
	"the new value has a column": {
		"value|old|new", []string{"put|x|1||", "cas|x||1|2", "get|x|2||"},
		checker.Valid, []string{"put|p|%d||", "get|q|||"},
	},
	"a read repeats its key": {
		"input|output", []string{"put|x|1|", "put|x|2|", "get|x|x|1"},
		checker.Invalid, []string{"put|p|%d|"},
	},
	"keys are URLs of several hosts": {
		"value", []string{"put|http://n1/x|1", "get|http://n2/x?stale|1"},
		checker.Valid, []string{"put|http://n1/p%d|1", "put|p|%d"},
	},
	"a flag says that the key was absent": {
		"value|found", []string{"put|x|1|false", "get|x|1|true", "get|x|0|false"},
		checker.Invalid, []string{"put|p|%d|false", "put|p|%d|", "get|q||false"},
	},
	"a late error": {
		"value|error", []string{"put|x|1|", "put|x|2|connection reset", "get|x|1|"},
		checker.Valid, []string{"put|p|%d|", "get|q||"},
	},
}

// render writes rows as a table of operations that run one after another, as CSV and as JSON.
func (d dialect) render(rows []string) (csv, objects string) {
	names := strings.Split("client|start|end|op|key|"+d.columns, "|")
	lines, jsonLines := []string{strings.Join(names, ",")}, []string{}
	for i, row := range rows {
		cells := strings.Split(fmt.Sprintf("%d|%d|%d|%s", i, 10*i+1, 10*i+5, row), "|")
		object := map[string]any{}
		for n, cell := range cells {
			if json.Valid([]byte(cell)) {
				object[names[n]] = json.RawMessage(cell)
			} else if cell != "" {
				object[names[n]] = cell
			}
		}
		text, _ := json.Marshal(object)
		lines, jsonLines = append(lines, strings.Join(cells, ",")), append(jsonLines, string(text))
	}
	return strings.Join(lines, "\n") + "\n", strings.Join(jsonLines, "\n") + "\n"
}

// readStreamed reads a table as the command does: as a stream, and as a whole if that fails.
func readStreamed(text string) (history.History, error) {
	var ops []history.Op
	h, err := table.Decode(strings.NewReader(text), table.Options{Options: history.Options{Each: func(op *history.Op) error {
		ops = append(ops, *op)
		return nil
	}}})
	if err != nil {
		return table.Decode(strings.NewReader(text), table.Options{})
	}
	slices.SortFunc(ops, func(a, b history.Op) int { return a.ID - b.ID })
	h.Ops = ops
	return h, nil
}

func TestHarmlessRowsNeverChangeTheVerdict(t *testing.T) {
	for name, d := range dialects {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			testHarmlessRows(t, d)
		})
	}
}

// appendRows appends count copies of a harmless row, each with a new value.
func appendRows(rows []string, harmless string, count int) []string {
	for range count {
		rows = append(rows, strings.ReplaceAll(harmless, "%d", fmt.Sprint(1000+len(rows))))
	}
	return rows
}

func testHarmlessRows(t *testing.T, d dialect) {
	// The lengths lie around the 500 rows and the 64 KiB from which a layout is first inferred.
	lengths := rapid.SampledFrom([]int{0, 0, 0, 1, 1, 2, 7, 60, 499, 500, 501, 3000})
	tables := rapid.Custom(func(t *rapid.T) (rows []string) {
		for i := range len(d.rows) + 1 {
			harmless := rapid.SampledFrom(d.harmless).Draw(t, "kind")
			rows = appendRows(rows, harmless, lengths.Draw(t, "length"))
			rows = append(rows, d.rows[i:min(i+1, len(d.rows))]...)
		}
		return rows
	})
	var variants [][]string
	for _, harmless := range d.harmless { // a load phase of each kind
		variants = append(variants, append(appendRows(nil, harmless, 600), d.rows...))
	}
	for seed := range max(1, checkertest.Cases(5)) {
		variants = append(variants, tables.Example(seed))
	}
	for i, rows := range variants {
		csv, objects := d.render(rows)
		for way, decode := range map[string]func() (history.History, error){
			"whole":    func() (history.History, error) { return table.Decode(strings.NewReader(csv), table.Options{}) },
			"streamed": func() (history.History, error) { return readStreamed(csv) },
			"objects": func() (history.History, error) {
				return table.DecodeObjects(strings.NewReader(objects), table.Options{})
			},
		} {
			h, err := decode()
			require.NoError(t, err, "table %d, %s", i, way)
			require.Empty(t, h.Ignored, "table %d, %s", i, way)
			got := specs.Register.Property.Check(t.Context(), h, checker.Limits{}).Status
			require.Equal(t, d.want, got, "table %d, %s", i, way)
		}
	}
}

func TestALoadPhaseDoesNotPreventStreaming(t *testing.T) {
	d := dialects["a blank status is unknown"]
	rows := slices.Concat(slices.Repeat([]string{"put|p|1|ok"}, 4000), []string{"get|p|1|ok", "put|p|2|timeout"})
	csv, _ := d.render(rows)
	streaming := table.Options{Options: history.Options{Each: func(*history.Op) error { return nil }}}
	_, err := table.Decode(strings.NewReader(csv), streaming)
	require.NoError(t, err)

	csv, _ = d.render(append(rows, "get|p||"))
	_, err = table.Decode(strings.NewReader(csv), streaming)
	require.ErrorIs(t, err, history.ErrNotStreamed, "the blank status was taken for a success")
}

func TestALateHiddenOutcomeIsRefused(t *testing.T) {
	rows := append(slices.Repeat([]string{"put|p|1|"}, 600), "put|p|2|connection reset")
	csv, _ := dialect{columns: "value|note"}.render(rows)
	_, err := table.Decode(strings.NewReader(csv), table.Options{})
	require.ErrorContains(t, err, "--columns status=note")
}
