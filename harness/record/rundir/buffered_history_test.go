package rundir

import (
	"bytes"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
)

func TestABufferedHistoryHoldsWholeLines(t *testing.T) {
	const events = 1000
	dir := Dir(t.TempDir())
	recorder, err := dir.CreateBufferedHistory()
	require.NoError(t, err)
	for process := range history.Process(events) {
		require.NoError(t, recorder.Invoke(process, "n1", history.Input{F: history.Read}, 0))
	}
	text, err := os.ReadFile(dir.History())
	require.NoError(t, err)
	require.True(t, bytes.HasSuffix(text, []byte("}\n")))

	require.NoError(t, recorder.Close())
	text, err = os.ReadFile(dir.History())
	require.NoError(t, err)
	require.Equal(t, events, bytes.Count(text, []byte("\n")))
}
