package description

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
)

func TestTemplatesComputeUpdates(t *testing.T) {
	for _, row := range [][4]string{
		{"sum", "", "5", "5"}, {"sum", "-2", "5", "3"},
		{"append", "", "5", "[5]"}, {"append", "[1,2]", `"a"`, `[1,2,"a"]`},
	} {
		change := Text{Scalar: Scalar{text: "{{" + row[0] + " (index . 1) (index . 2)}}"}}
		require.NoError(t, change.parse())
		got, err := change.fill(row)
		require.NoError(t, err)
		require.Equal(t, row[3], got)
	}
	_, err := sum("x", "1")
	require.Error(t, err)
	_, err = appendJSON("5", "1")
	require.Error(t, err)
}

func TestBankAccountsAreNotStrings(t *testing.T) {
	got, err := balancesToMap(`[[1,3],[0,-3]]`)
	require.NoError(t, err)
	want, err := history.Map(history.Entry{Key: "0", Value: "-3"}, history.Entry{Key: "1", Value: "3"})
	require.NoError(t, err)
	require.Equal(t, want, got)
	_, err = balancesToMap(`[1]`)
	require.Error(t, err)
}
