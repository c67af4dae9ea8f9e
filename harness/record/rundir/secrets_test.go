package rundir

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const (
	secretLine = "panic: the token Hunter2/x is bad"
	maskedLine = "panic: the token $TOKEN is bad"
)

// runWithSecret returns a stored run whose only log holds the value of $TOKEN in three spellings.
func runWithSecret(t *testing.T) Dir {
	t.Setenv("TOKEN", "Hunter2/x")
	d, err := Create(t.TempDir(), "test", time.Unix(0, 0))
	require.NoError(t, err)
	require.NoError(t, WriteJSON(d.Test(), secretsOfTest{Secrets: []string{"TOKEN"}}))
	log := "started\n\x1b[31mGET\x1b[0m /?t=%48unter2%2Fx\r\nsaw Hunt...\n" + secretLine
	require.NoError(t, os.WriteFile(d.NodeLog("n1"), []byte(log), 0o644))
	return d
}

// recordMasks writes the masks.json that locates those spellings.
func recordMasks(t *testing.T, d Dir) {
	const record = `{"n1.log": {"size": 85, "masks": [
		{"line": 8, "start": 8, "end": 21, "text": "$TOKEN"},
		{"line": 40, "start": 4, "end": 8, "text": "$TOKEN"},
		{"line": 52, "start": 17, "end": 26, "text": "$TOKEN"}]}}`
	require.NoError(t, os.WriteFile(d.Masks(), []byte(record), 0o644))
}

func TestASecretStaysMaskedWhateverItsVariableHolds(t *testing.T) {
	d := runWithSecret(t)
	recordMasks(t, d)

	for _, value := range []string{"Hunter2/x", "token", ""} {
		t.Setenv("TOKEN", value)
		mask := d.Masker()
		require.Equal(t, maskedLine, mask(secretLine))
		require.Equal(t, "GET /?t=$TOKEN", mask("GET /?t=%48unter2%2Fx"))
		require.Equal(t, "saw $TOKEN...", mask("saw Hunt..."))
		require.Equal(t, "started", mask("started"))
	}
}

func TestWithoutMasksOnlyLinesThatTheRunHasQuotedAreQuoted(t *testing.T) {
	d := runWithSecret(t)
	require.NoError(t, os.WriteFile(d.TimelineLog(), []byte("1s n1  started\n2s n1  "+maskedLine+"\n"), 0o644))
	require.Equal(t, maskedLine, d.Masker()(secretLine))

	for _, value := range []string{"another", "Hunter2", ""} {
		t.Setenv("TOKEN", value)
		require.Equal(t, "(not quoted, because it may hold $TOKEN)", d.Masker()(secretLine))
		require.Equal(t, "started", d.Masker()("started"))
	}
}

func TestMasksAreVoidOnceALogHasChanged(t *testing.T) {
	for _, log := range []string{"n1", "n2"} {
		d := runWithSecret(t)
		recordMasks(t, d)
		require.NoError(t, os.WriteFile(d.NodeLogs()+"/"+log+".log", []byte("HUNTER2/X\n"), 0o644))

		t.Setenv("TOKEN", "another")
		require.NotContains(t, d.Masker()("HUNTER2/X"), "HUNTER")
	}
}
