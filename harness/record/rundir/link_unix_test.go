//go:build unix

package rundir

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestOnlyALinkToARunIsMoved(t *testing.T) {
	store := t.TempDir()
	release := filepath.Join(store, "v1.2")
	require.NoError(t, os.Mkdir(release, 0o755))
	require.NoError(t, os.Symlink("v1.2", filepath.Join(store, "latest")))
	_, err := Create(store, "test", time.Unix(0, 0))
	require.ErrorContains(t, err, "is not a link to a run")

	require.NoError(t, os.WriteFile(Dir(release).Test(), []byte("{}"), 0o644))
	for range 2 {
		_, err = Create(store, "test", time.Unix(0, 0))
		require.NoError(t, err)
	}
}
