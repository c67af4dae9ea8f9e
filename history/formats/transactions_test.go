package formats_test

import (
	"bytes"
	"compress/gzip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/history/formats"
	"senkei/history/txn"
	"senkei/history/txn/txntest"
	"senkei/internal/dev/golden"
)

func transactions(t *testing.T, text []byte) (*txn.History, error) {
	path := filepath.Join(t.TempDir(), "history")
	require.NoError(t, os.WriteFile(path, text, 0o600))
	f, err := formats.All().Load(path, formats.Options{})
	if err != nil {
		return nil, err
	}
	return f.Transactions, nil
}

const twoTransactions = `{"process":0,"type":"invoke","f":"txn","value":[["append","x",1]]}
{"process":0,"type":"ok","f":"txn","value":[["append","x",1]]}
{"process":1,"type":"invoke","f":"txn","value":[["r","x",null]]}
{"process":1,"type":"ok","f":"txn","value":[["r","x",[1]]]}
`

func TestCompressedTransactions(t *testing.T) {
	want, err := transactions(t, []byte(twoTransactions))
	require.NoError(t, err)
	require.Len(t, want.Txns, 2)
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err = w.Write([]byte(twoTransactions))
	require.NoError(t, err)
	require.NoError(t, w.Close())
	for _, text := range [][]byte{packed.Bytes(), []byte("\ufeff" + twoTransactions), bytes.ReplaceAll([]byte(twoTransactions), []byte("\n"), []byte("\r\n"))} {
		got, err := transactions(t, text)
		require.NoError(t, err)
		require.Equal(t, txntest.Describe(want), txntest.Describe(got))
	}
}

func TestUnusualTransactionsUseGeneralReader(t *testing.T) {
	want, err := transactions(t, []byte(twoTransactions))
	require.NoError(t, err)
	for _, written := range []*strings.Replacer{
		strings.NewReplacer(`"x"`, `"\u0078"`),
		// Clojure keywords as strings.
		strings.NewReplacer(`["append"`, `[":append"`, `["r"`, `[":r"`, `"type":"`, `"type":":`),
	} {
		got, err := transactions(t, []byte(written.Replace(twoTransactions)))
		require.NoError(t, err)
		require.Equal(t, txntest.Describe(want), txntest.Describe(got))
	}

	_, err = transactions(t, bytes.Replace([]byte(twoTransactions), []byte(`[1]]]`), []byte(`[1}]]`), 1))
	golden.Says(t, err)
	_, err = transactions(t, bytes.Replace([]byte(twoTransactions), []byte(`"process":0,"type":"ok"`), []byte(`"process":7,"type":"ok"`), 1))
	golden.Says(t, err)
}

func TestTablesMayHoldTransactions(t *testing.T) {
	want, err := transactions(t, []byte(twoTransactions))
	require.NoError(t, err)
	h, err := history.Decode(strings.NewReader(twoTransactions))
	require.NoError(t, err)
	csv, err := formats.All().Find("csv")
	require.NoError(t, err)
	var table bytes.Buffer
	require.NoError(t, csv.Encode(&table, h))
	rows := `{"client":0,"function":"txn","value":[["append","x",1]],"result":[["append","x",1]],"start":1,"end":2}
{"client":1,"function":"txn","value":[["r","x",null]],"result":[["r","x",[1]]],"start":3,"end":4}`
	for _, text := range []string{table.String(), rows} {
		got, err := transactions(t, []byte(text))
		require.NoError(t, err)
		require.NotNil(t, got, text)
		require.Equal(t, txntest.Describe(want), txntest.Describe(got))
	}
}

func TestOtherOperationsAreNoTransactions(t *testing.T) {
	for _, text := range []string{
		`{"process":0,"type":"invoke","f":"write","key":"x","value":1}`,
		twoTransactions + `{"process":0,"type":"invoke","f":"write","key":"x","value":1}`,
		"client,f,key,value,start,end\na,write,x,1,1,2\n",
		"",
	} {
		h, err := transactions(t, []byte(text))
		require.NoError(t, err)
		require.Nil(t, h)
	}
}
