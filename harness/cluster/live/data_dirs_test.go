package live_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster/live"
)

func TestEmptyingADirectoryFollowsNoLink(t *testing.T) {
	outside, data := t.TempDir(), t.TempDir()
	precious, link := filepath.Join(outside, "precious"), filepath.Join(data, "link")
	require.NoError(t, os.WriteFile(precious, nil, 0o644))
	if err := os.Symlink(outside, link); err != nil {
		t.Skipf("this user cannot make links: %v", err)
	}

	require.Error(t, live.EmptyDir(link))
	require.NoError(t, live.EmptyDir(data))
	require.NoFileExists(t, link)
	require.FileExists(t, precious)
}
