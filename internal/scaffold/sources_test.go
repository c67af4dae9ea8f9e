package scaffold

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAComposeFileIsPreferredToAGoPackage(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"compose.yaml": "services:\n  n1: {image: store, ports: ['8080']}\n  n2: {image: store}\n",
		"go.mod":       "module store\n",
		"main.go":      mainFile(listens),
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}

	draft, err := Create(t.Context(), filepath.Join(dir, "system.yaml"), Sources{})
	require.NoError(t, err)
	require.Contains(t, draft.SimulateWith, "--package")
	text, err := os.ReadFile(draft.Path)
	require.NoError(t, err)
	require.Contains(t, string(text), draft.SimulateWith)

	draft, err = Create(t.Context(), filepath.Join(dir, "sim.yaml"), Sources{Package: dir})
	require.NoError(t, err)
	require.Empty(t, draft.SimulateWith)
}

func TestAComposeFileWithoutReplicasIsOnlyAnAlternative(t *testing.T) {
	dir := writeTree(t, map[string]string{
		"compose.yaml": "services: {metrics: {image: charts}}", "go.mod": "module kv\n", "main.go": mainFile(listens),
	})
	draft, err := Create(t.Context(), filepath.Join(dir, "system.yaml"), Sources{})
	require.NoError(t, err)
	require.True(t, draft.IsSimulated)
	text, err := os.ReadFile(draft.Path)
	require.NoError(t, err)
	require.Contains(t, string(text), "--compose .")

	draft, err = Create(t.Context(), filepath.Join(dir, "containers.yaml"), Sources{Compose: dir})
	require.NoError(t, err)
	require.False(t, draft.IsSimulated)
}

func TestADraftReplacesNoFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "system.yaml")
	require.NoError(t, os.WriteFile(path, nil, 0o644))
	_, err := Create(t.Context(), path, Sources{})
	require.ErrorContains(t, err, "exists already")
}

func TestARefusedComposeFileStillPointsToTheGoPackage(t *testing.T) {
	dir := writeTree(t, map[string]string{"compose.yaml": "services: [", "go.mod": "module kv\n", "main.go": mainFile(listens)})
	_, err := Create(t.Context(), filepath.Join(dir, "system.yaml"), Sources{Program: "client"})
	require.ErrorContains(t, err, "--package")
	require.ErrorContains(t, err, "--program")
}

func TestADraftWarnsOfAServerThatNeedsCgo(t *testing.T) {
	const rocks, native = "package db\nimport \"github.com/linxGnu/grocksdb\"\n", "package db\nimport \"C\"\n"
	for name, c := range map[string]struct {
		files map[string]string
		want  string
	}{
		"a library":            {map[string]string{"db/db.go": rocks}, "grocksdb"},
		"a package of its own": {map[string]string{"db/db.go": native}, "kv/db"},
		"behind a constraint":  {files: map[string]string{"db/db.go": "package db\n", "db/rocks.go": "//go:build cgo\n\n" + rocks}},
		"with a fallback":      {files: map[string]string{"db/c.go": native, "db/pure.go": "//go:build !cgo\n\npackage db\n"}},
		"not imported":         {files: map[string]string{"db/db.go": "package db\n", "other/db.go": rocks}},
	} {
		c.files["go.mod"], c.files["main.go"] = "module kv\n", mainFile(listens, `import "kv/db"`)
		draft, err := Create(t.Context(), filepath.Join(writeTree(t, c.files), "system.yaml"), Sources{})
		require.NoError(t, err)
		require.Equal(t, c.want == "", draft.CgoWarning == "", name)
		require.Contains(t, draft.CgoWarning, c.want, name)
	}
}
