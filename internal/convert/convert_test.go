package convert

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/internal/run/usage"
)

// convertOne converts a history of one operation with the given function.
func convertOne(t *testing.T, function, to string, initial *history.Initial) (string, error) {
	path := filepath.Join(t.TempDir(), "history.jsonl")
	const event = `{"process":0,"type":%q,"f":%q,"key":"x","value":1,"time":%d}` + "\n"
	text := fmt.Sprintf(event, "invoke", function, 1) + fmt.Sprintf(event, "ok", function, 2)
	require.NoError(t, os.WriteFile(path, []byte(text), 0o644))

	encode, err := Read(t.Context(), Request{Path: path, To: to, Initial: initial, OnNotes: func([]string) {}})
	if err != nil {
		return "", err
	}
	var out strings.Builder
	err = encode(&out)
	return out.String(), err
}

func TestAnInitialValueBecomesAFirstWrite(t *testing.T) {
	text, err := convertOne(t, "write", "jsonl", &history.Initial{Every: history.Text("first")})
	require.NoError(t, err)
	firstLine, _, _ := strings.Cut(text, "\n")
	require.Contains(t, firstLine, `"first"`)
}

func TestAnInitialValueIsRefusedForAModelWithoutWrites(t *testing.T) {
	_, err := convertOne(t, "enqueue", "jsonl", &history.Initial{Every: history.Text("first")})
	require.ErrorAs(t, err, new(usage.Error))
	require.ErrorContains(t, err, "has no writes")
}

func TestAFormatForTransactionsRefusesOtherOperations(t *testing.T) {
	require.NoError(t, CheckFormat("plume"))
	_, err := convertOne(t, "write", "plume", nil)
	require.ErrorContains(t, err, "holds only transactions")
}

func TestACompressedHistoryWithoutItsEndIsRefused(t *testing.T) {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	fmt.Fprintln(w, `{"process":0,"type":"invoke","f":"write","key":"x","value":1,"time":1}`)
	fmt.Fprintln(w, `{"process":0,"type":"ok","f":"write","key":"x","value":1,"time":2}`)
	read := func() error {
		path := filepath.Join(t.TempDir(), "history.jsonl.gz")
		require.NoError(t, os.WriteFile(path, packed.Bytes(), 0o644))
		_, err := Read(t.Context(), Request{Path: path, To: "jsonl", OnNotes: func([]string) {}})
		return err
	}

	require.NoError(t, w.Flush())
	require.ErrorContains(t, read(), "lacks its end")

	require.NoError(t, w.Close())
	require.NoError(t, read())
}
