package description

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker/isolation"
	"senkei/harness/systems/declared/known"
	"senkei/history"
	"senkei/internal/dev/golden"
)

func TestTxnResponseCarriesReads(t *testing.T) {
	in := history.Input{F: history.Txn, Value: `[["r","a",null],["w","b",1]]`}
	for answer, fits := range map[history.Value]bool{
		`[["r","a",7],["w","b",1]]`:    true,
		`[["read","a",7],["w","b",1]]`: true,
		`[["r","a",7]]`:                false,
		`[["r","a",7],["w","b",2]]`:    false,
		`[["r","c",7],["w","b",1]]`:    false,
		`{"a":7}`:                      false,
		history.Absent:                 false,
	} {
		v, err := parseTxnResult(in, answer)
		if !fits {
			require.Error(t, err, "%s", answer)
			continue
		}
		require.NoError(t, err)
		require.Equal(t, history.Value(`[["r","a",7],["w","b",1]]`), v)
	}
}

func TestIsolationLevels(t *testing.T) {
	text, err := known.Source("postgresql")
	require.NoError(t, err)
	d, err := Read(text, "postgresql.yaml", "/", nil)
	require.NoError(t, err)
	for name, want := range map[string]isolation.Level{"": isolation.Serializable, "read-committed": isolation.PL2} {
		_, promised, err := d.Isolation(name)
		require.NoError(t, err)
		require.Equal(t, want, promised)
	}
	_, _, err = d.Isolation("chaos")
	golden.Says(t, err)
}
