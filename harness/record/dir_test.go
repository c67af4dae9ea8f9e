package record

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/record/rundir"
	"senkei/internal/base/output"
	"senkei/internal/dev/golden"
)

func TestAFileIsWrittenWholeOrNotAtAll(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "result.json")
	require.NoError(t, rundir.WriteJSON(path, "first"))
	broken := errors.New("no more ink")
	err := output.WriteFile(path, func(w io.Writer) error {
		_, _ = io.WriteString(w, "sec")
		return broken
	})
	require.ErrorIs(t, err, broken)
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, "\"first\"\n", string(text))
	left, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Len(t, left, 1, "a temporary file was left behind")
}

func TestLatestPointsToTheNewestRun(t *testing.T) {
	store := t.TempDir()
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	_, err := NewDir(store, "node-register", now)
	require.NoError(t, err)
	dir, err := NewDir(store, "node-register", now.Add(time.Second))
	require.NoError(t, err)
	latest, err := filepath.EvalSymlinks(filepath.Join(store, "latest"))
	require.NoError(t, err)
	want, err := filepath.EvalSymlinks(string(dir))
	require.NoError(t, err)
	require.Equal(t, want, latest)
}

func TestRunsThatBeginTogetherGetTheirOwnDirectories(t *testing.T) {
	store, now := t.TempDir(), time.Now()
	first, err := NewDir(store, "node-register", now)
	require.NoError(t, err)
	second, err := NewDir(store, "node-register", now)
	require.NoError(t, err)
	require.Less(t, string(first), string(second))
}

func TestNewDirKeepsForeignLatest(t *testing.T) {
	store := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(store, "latest"), []byte("precious"), 0o644))
	_, err := NewDir(store, "node-register", time.Unix(0, 0))
	golden.Says(t, err)

	content, err := os.ReadFile(filepath.Join(store, "latest"))
	require.NoError(t, err)
	require.Equal(t, "precious", string(content))
}
