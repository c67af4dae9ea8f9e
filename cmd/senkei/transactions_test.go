package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
)

func TestTransactionsAreConvertedForOtherTools(t *testing.T) {
	s := newTranscript(t)
	dir := t.TempDir()
	path := filepath.Join(dir, "h.jsonl")
	require.NoError(t, os.WriteFile(path, []byte(`{"process":0,"type":"invoke","f":"txn","value":[["w",7,1]]}
{"process":0,"type":"ok","f":"txn","value":[["w",7,1]]}
{"process":1,"type":"invoke","f":"txn","value":[["r",7,null],["w",8,2]]}
{"process":1,"type":"info","f":"txn","value":[["r",7,null],["w",8,2]]}
`), 0o600))
	plume, _ := s.senkei(0, "convert", "--to", "plume", path)
	there := filepath.Join(dir, "h.txt")
	require.NoError(t, os.WriteFile(there, []byte(plume), 0o600))
	s.senkei(0, "convert", "--to", "dbcop", there)
	s.senkei(0, "convert", "--to", "edn", there)
	s.senkei(cli.ExitUsage, "convert", "--to", "csv", there)
	require.NoError(t, os.WriteFile(path, []byte(stale), 0o600))
	s.senkei(cli.ExitUsage, "convert", "--to", "dbcop", path)
}
