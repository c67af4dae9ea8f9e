package txnfiles_test

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/history/formats/txnfiles"
	"senkei/history/txn"
	"senkei/history/txn/txntest"
	"senkei/internal/dev/golden"
)

func registers(t *testing.T, seed uint64) *txn.History {
	var b txn.Builder
	for _, e := range txntest.Serializable(seed, txntest.Options{Txns: 3000, Clients: 4}) {
		require.NoError(t, b.Add(&e))
	}
	h, err := b.History()
	require.NoError(t, err)
	return h
}

// describeAnonymous describes a history without the order of its transactions and the names of its sessions.
func describeAnonymous(h *txn.History) []string {
	lines := describeUnordered(h)
	for i := range lines {
		lines[i] = name.ReplaceAllString(lines[i], "")
	}
	slices.Sort(lines)
	return lines
}

var name = regexp.MustCompile(`of \d+ `)

func TestPlumeAndDbcopRoundTrip(t *testing.T) {
	for seed := range uint64(2) {
		h := registers(t, seed)
		want := describeAnonymous(h)
		var plume, dbcop, wrapped, lines, maps bytes.Buffer
		notes, err := txnfiles.WritePlume(&plume, h)
		require.NoError(t, err)
		golden.Says(t, notes)
		_, err = txnfiles.WriteDbcop(&dbcop, h)
		require.NoError(t, err)
		wrapped.WriteString(`{"params":{"id":0,"sizes":[1,2]},"info":"a ] \" b","start":"x","data":` + strings.ReplaceAll(dbcop.String(), "\n", "") + `,"end":"y"}`)

		got, err := txnfiles.ReadPlume(&plume, int64(plume.Len()))
		require.NoError(t, err)
		require.True(t, slices.Equal(want, describeAnonymous(got)))
		require.NoError(t, txnfiles.WriteEvents(&lines, got, false))
		require.NoError(t, txnfiles.WriteEvents(&maps, got, true))
		for _, text := range []string{dbcop.String(), wrapped.String(), strings.ReplaceAll(dbcop.String(), `{"`, "{\r\n  \"")} {
			require.True(t, txnfiles.BeginsDbcop(text))
			got, err = txnfiles.ReadDbcop(strings.NewReader(text), 0)
			require.NoError(t, err)
			require.True(t, slices.Equal(want, describeAnonymous(got)))
			require.Empty(t, got.Notes)
		}
		for _, text := range []string{lines.String(), maps.String()} {
			got, err = read(text)
			require.NoError(t, err)
			require.False(t, got.Timed)
			require.True(t, slices.Equal(want, describeAnonymous(got)))
		}
	}
}

func TestWritersDecideUnknownOutcomes(t *testing.T) {
	h, err := read(`{"process":0,"type":"invoke","value":[["w","x",1]]}
{"process":1,"type":"invoke","value":[["w","y","a"]]}
{"process":2,"type":"invoke","value":[["r","x",null],["r","y",null]]}
{"process":2,"type":"ok","value":[["r","x",1],["r","y",null]]}
`)
	require.NoError(t, err)
	var plume bytes.Buffer
	notes, err := txnfiles.WritePlume(&plume, h)
	require.NoError(t, err)
	require.Equal(t, "r(0,1,0,1)\nr(1,0,0,1)\nw(0,1,1,2)\nw(1,2,2,-1)\n", plume.String())
	require.Len(t, notes, 4)
	golden.Says(t, notes[2])
}

func TestPlumesTransactions(t *testing.T) {
	h, err := txnfiles.ReadPlume(strings.NewReader("w(7,41,1,1)\r\nr(7,41,2,2)\nr(8,0,1,1)\n\nw(7,5,2,-1)\nr(8,3,2,3)"), 0)
	require.NoError(t, err)
	require.Equal(t, []string{
		"T0 session 0 of 2 began at 0, aborted: write 7 5 by T0",
		"T1 session 0 of 2 began at 0, committed: read 7 41 by T2",
		"T2 session 1 of 1 began at 0, committed: write 7 41 by T2, read 8 nothing",
		"T3 session 0 of 2 began at 0, committed: read 8 3 by nobody",
	}, txntest.Describe(h))
}

func TestPlumeAndDbcopErrorsGiveLine(t *testing.T) {
	for text, want := range map[string]string{
		"w(7,41,1,1)\nr(7,x,2,2)\n":            `line 2: "r(7,x,2,2)" is no operation; write w or r with whole numbers for key, value, session and transaction, such as w(7,41,1,3)`,
		"w(7,41,1,1)\nr(7,4":                   "line 2: the file ends within a line; take a whole copy of it, or delete that line",
		"w(1,1,1,1)\nw(1,2,1,2)\nr(1,1,1,1)\n": "line 3: transaction 1 of session 1 goes on after another one of the session; put its lines together",
	} {
		_, err := txnfiles.ReadPlume(strings.NewReader(text), 0)
		require.EqualError(t, err, want)
	}
	whole := `[[{"events":[{"Write":{"variable":7,"version":41}}],"committed":true},` + "\n" + `{"events":[["r",7,41]],"committed":true}]]`
	_, err := txnfiles.ReadDbcop(strings.NewReader(strings.Replace(whole, `"r"`, `"x"`, 1)), 0)
	golden.Says(t, err)
	h, err := txnfiles.ReadDbcop(strings.NewReader(whole[:len(whole)-12]), 0)
	require.NoError(t, err)
	golden.Says(t, h.Notes)

	_, err = txnfiles.WriteDbcop(new(bytes.Buffer), &txn.History{Lists: true})
	require.ErrorAs(t, err, new(*history.UnwritableError))
}

func FuzzDbcop(f *testing.F) {
	f.Add(`[[{"events":[{"Write":{"variable":7,"version":41}}],"committed":true}],[{"events":[["r",7,41]],"committed":false}]]`)
	f.Add(`{"params":{},"data":[[],[{"committed":true,"events":[]}]],"end":""}`)
	f.Fuzz(func(t *testing.T, text string) {
		h, err := txnfiles.ReadDbcop(strings.NewReader(text), 0)
		if err != nil {
			return
		}
		var again bytes.Buffer
		_, err = txnfiles.WriteDbcop(&again, h)
		if err != nil {
			return
		}
		_, err = txnfiles.ReadDbcop(&again, 0)
		require.NoError(t, err)
	})
}

func FuzzPlume(f *testing.F) {
	f.Add("w(7,41,1,1)\r\nr(7,41,2,2)\nw(7,5,2,-1)")
	f.Fuzz(func(t *testing.T, text string) {
		h, err := txnfiles.ReadPlume(strings.NewReader(text), 0)
		if err != nil {
			return
		}
		var again bytes.Buffer
		_, err = txnfiles.WritePlume(&again, h)
		require.NoError(t, err)
		_, err = txnfiles.ReadPlume(&again, 0)
		require.NoError(t, err)
	})
}
