//go:build linux || darwin

package scaffold

import (
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestADraftOpensNoFIFO(t *testing.T) {
	dir := writeTree(t, map[string]string{"go.mod": "module kv\n", "server/main.go": mainFile(listens)})
	for _, name := range []string{"pipe.go", "README.md", "server/pipe.go", "server/go.mod", "server/protocol.go"} {
		require.NoError(t, syscall.Mkfifo(filepath.Join(dir, name), 0o644))
	}

	draft, err := Create(t.Context(), filepath.Join(dir, "system.yaml"), Sources{})
	require.NoError(t, err)
	require.True(t, draft.IsSimulated)
}
