package launch

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/harness/cluster/owner"
	"senkei/internal/gosim/job"
)

// A store with mapped files crashes on a full disk without a word, so only the free space tells whose fault that is.
func TestTheDriversTempDirHoldsTheNodesFiles(t *testing.T) {
	b := &Build{dir: owner.Dir{Path: t.TempDir()}, runsDir: owner.Dir{Path: t.TempDir()}}
	require.NoError(t, os.Symlink("/bin/sh", b.driver()))
	script := filepath.Join(t.TempDir(), "script")
	require.NoError(t, os.WriteFile(script, []byte(`printf '{"outcome": {"digest": "%s"}}' "$TMPDIR"`), 0o644))
	outcome, err := b.drive(t.Context(), job.Job{}, harness.Dir(script), nil)
	require.NoError(t, err)
	require.Equal(t, filepath.Dir(b.runsDir.Path), outcome.Digest)
}
