//go:build unix

package testdir

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEverySpellingOfATemporaryFolderIsMasked(t *testing.T) {
	target, link := Resolved(t), filepath.Join(t.TempDir(), "link")
	require.NoError(t, os.Symlink(target, link))

	pattern := tempDirPattern(link + "/")
	for _, parent := range []string{link, link + "/", target} {
		require.Equal(t, "open TEMP/file", pattern.ReplaceAllString("open "+parent+"/TestIt123/001/file", "TEMP"))
	}
	require.NotRegexp(t, pattern, "/elsewhere/TestIt123/001")
}

func TestAShortFolderHoldsASocket(t *testing.T) {
	long := filepath.Join(t.TempDir(), strings.Repeat("x", 120))
	require.NoError(t, os.Mkdir(long, 0o700))
	t.Setenv("TMPDIR", long)

	socket, err := net.Listen("unix", filepath.Join(Short(t), "socket"))
	require.NoError(t, err)
	require.NoError(t, socket.Close())
}
