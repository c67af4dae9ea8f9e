//go:build unix

package replay

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestABundleOmitsTheUsersPrivatePrograms(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, name := range []string{"public", "private", "built"} {
		require.NoError(t, os.WriteFile(name, nil, 0o700))
	}
	require.NoError(t, os.Chmod("public", 0o755))

	programs := map[string]string{"a": "public", "b": "private", "c": "built"}
	bundled, private := splitPrivate(programs, []string{"a=public", "b=private"})
	require.Equal(t, map[string]string{"a": "public", "c": "built"}, bundled)
	require.Equal(t, []string{"private"}, private)
}
