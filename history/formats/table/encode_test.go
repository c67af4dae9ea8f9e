package table_test

import (
	"bytes"
	"encoding/csv"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"senkei/history"
	"senkei/history/formats/table"
	"senkei/history/historytest"
)

func TestEncodeRoundTrip(t *testing.T) {
	dir := t.TempDir()
	rapid.Check(t, func(t *rapid.T) {
		h := historytest.History(t, dir)
		for _, separator := range ",\t" {
			var text bytes.Buffer
			require.NoError(t, table.Encode(&text, h, separator))
			again, err := table.Decode(bytes.NewReader(text.Bytes()), table.Options{})
			require.NoError(t, err, text.String())
			again.Notes = h.Notes
			for i, s := range h.Faults {
				h.Faults[i] = s.Certain()
			}
			slices.SortFunc(h.Faults, func(a, b history.FaultInterval) int { return a.From - b.From })
			require.Equal(t, h, again, text.String())
		}
	})
}

func TestATableKeepsTheNamesOfItsClients(t *testing.T) {
	const text = `client,op,value,result,start,end
alice,write,1,,1,2
alice,write,2,,1,3
web-3,read,,1,4,5
7,read,,1,6,7
7,read,,1,6,7
`
	h, err := table.Decode(strings.NewReader(text), table.Options{})
	require.NoError(t, err)
	names := func(h history.History) (all []string) {
		for _, op := range h.Ops {
			all = append(all, op.ClientName())
		}
		return all
	}
	require.Equal(t, []string{"client alice", "client alice", "client web-3", "process 7", "process 7"}, names(h))
	var again strings.Builder
	require.NoError(t, table.Encode(&again, h, ','))
	h, err = table.Decode(strings.NewReader(again.String()), table.Options{})
	require.NoError(t, err)
	require.Equal(t, []string{"client alice", "client alice", "client web-3", "process 7", "process 7"}, names(h), again.String())
}

func TestNoCellIsAFormulaOrChangesInASpreadsheet(t *testing.T) {
	dir := t.TempDir()
	rapid.Check(t, func(t *rapid.T) {
		var text bytes.Buffer
		require.NoError(t, table.Encode(&text, historytest.History(t, dir), ','))
		for _, separator := range ",;\t" { // whatever the spreadsheet expects
			r := csv.NewReader(strings.NewReader(text.String()))
			r.Comma, r.LazyQuotes, r.FieldsPerRecord = separator, true, -1
			rows, err := r.ReadAll()
			require.NoError(t, err)
			for _, row := range rows {
				for _, cell := range row {
					require.NotRegexp(t, `^[=+@\t\r]|^-\D`, cell, text.String())
				}
			}
		}
	})
}
