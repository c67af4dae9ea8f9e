package local

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/internal/base/child"
)

func TestAnIsolatedNodeClearsOnlyItsOwnTemporaryFolder(t *testing.T) {
	if err := child.CanIsolate(); err != nil {
		t.Skip(err)
	}
	folderWithFile := func() string {
		dir, err := os.MkdirTemp("/tmp", "isolation-")
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, os.RemoveAll(dir)) })
		require.NoError(t, os.WriteFile(filepath.Join(dir, "file"), []byte("mine"), 0o644))
		return dir
	}
	spool, input := folderWithFile(), folderWithFile()

	// The node gets ready only if all these commands succeed.
	sys := newScript(fmt.Sprintf(`rm -rf %[1]s && mkdir %[1]s && touch %[1]s/made "$HOME/made" &&
		grep mine %[2]s/file && ! rm -f %[2]s/file && echo $$ >pid && exec sleep 1000`, spool, input))
	t.Setenv("TMPDIR", t.TempDir())
	options := Options{Dir: t.TempDir(), Run: t.Name(), PrivateDirs: true, Isolation: &Isolation{Inputs: []string{input}}}
	c, err := New(options).Start(t.Context(), sys, history.OnRegister, []history.NodeID{"n1"})
	require.NoError(t, err)
	require.NoError(t, c.Close())

	require.FileExists(t, filepath.Join(spool, "file"))
	require.NoFileExists(t, filepath.Join(spool, "made"))
	require.FileExists(t, filepath.Join(input, "file"))
}
