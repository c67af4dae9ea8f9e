//go:build unix

package checkout

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAFileIsPrivateByItsModeOrItsFolder(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.Chmod(".", 0o700))
	require.NoError(t, os.Mkdir("closed", 0o700))
	for name, mode := range map[string]os.FileMode{"script": 0o644, "key": 0o600, "team": 0o640, "closed/key": 0o644} {
		require.NoError(t, os.WriteFile(name, nil, mode))
		require.NoError(t, os.Chmod(name, mode))
	}
	require.NoError(t, os.Symlink("closed/key", "link"))
	require.NoError(t, os.Symlink("../script", "closed/link"))

	for _, name := range []string{"key", "team", "closed/key", "link"} {
		require.True(t, IsPrivate(name, "."), name)
	}
	for _, name := range []string{"script", "closed/link", "missing"} {
		require.False(t, IsPrivate(name, "."), name)
	}
	require.True(t, IsPrivate("script", ""), "without a project, every folder counts")
}
