package nodelog

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/record/rundir"
)

func TestHasFatalResumesAtAnyOffset(t *testing.T) {
	text := "started\r\nlistens\npanic: index out of range [3]\n\ngoroutine 1 [running]:\n"
	dir := rundir.Dir(t.TempDir())
	require.NoError(t, os.MkdirAll(dir.NodeLogs(), 0o755))
	path := filepath.Join(dir.NodeLogs(), "n1.log")
	for cut := range text {
		require.NoError(t, os.WriteFile(path, []byte(text[:cut]), 0o600))
		found, last, err := HasFatal(dir, "n1", 0, nil)
		require.NoError(t, err)
		require.LessOrEqual(t, last, int64(cut))
		if !found {
			require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
			found, _, err = HasFatal(dir, "n1", last, nil)
			require.NoError(t, err)
		}
		require.True(t, found, "after %q", text[:cut])
	}
}

func TestHasFatalCountsCarriageReturns(t *testing.T) {
	const before = "started\r\nlistens\r\nleads\r\n"
	dir := rundir.Dir(t.TempDir())
	require.NoError(t, os.MkdirAll(dir.NodeLogs(), 0o755))
	require.NoError(t, os.WriteFile(dir.NodeLog("n1"), []byte(before+"serves\r\n"), 0o600))
	for _, from := range []int{0, len("started\r\n")} {
		_, last, err := HasFatal(dir, "n1", int64(from), nil)
		require.NoError(t, err)
		require.EqualValues(t, len(before), last)
	}
}
