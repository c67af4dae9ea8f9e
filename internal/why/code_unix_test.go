//go:build unix

package why

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/base/gostack"
)

func TestAPrivateSourceFileIsNotQuoted(t *testing.T) {
	file := filepath.Join(t.TempDir(), "main.go")
	require.NoError(t, os.WriteFile(file, []byte("package main"), 0o600))

	for mode, want := range map[os.FileMode]string{0o600: "", 0o644: "package main"} {
		require.NoError(t, os.Chmod(file, mode))
		c := code{folders: map[string]string{"store": filepath.Dir(file)}, lines: map[string][]string{}}
		require.Equal(t, want, c.sourceOf(gostack.Frame{File: "store/main.go", Line: 1}))
	}
}
