package labrunner

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestLabIgnoresFailuresOfEarlierChecks(t *testing.T) {
	dir, began := t.TempDir(), time.Now()
	keep := func(name string, at time.Time) string {
		path := filepath.Join("store", "sim", name, "failure.json")
		require.NoError(t, os.MkdirAll(filepath.Join(dir, filepath.Dir(path)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(dir, path), nil, 0o600))
		require.NoError(t, os.Chtimes(filepath.Join(dir, path), at, at))
		return path
	}
	keep("swarm-1", began.Add(-time.Hour))
	found, err := firstFailureSince(dir, began)
	require.NoError(t, err)
	require.Empty(t, found)
	now := keep("swarm-7", began.Add(time.Second))
	found, err = firstFailureSince(dir, began)
	require.NoError(t, err)
	require.Equal(t, now, found)
}
