package scaffold

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAGoStoreOutsideAModuleGetsNoDraft(t *testing.T) {
	const tidy = "\n  go mod init NAME && go mod tidy"
	for _, c := range []struct {
		files   map[string]string
		refusal string
	}{
		{map[string]string{"kv.go": "package kv"}, tidy},
		{map[string]string{"src/app/main.go": mainFile("")}, tidy},
		{map[string]string{"kv/go.mod": "module kv", "kv/main.go": mainFile(listens)}, "\n  cd kv && senkei system new"},

		// These are stores in other languages.
		{map[string]string{"main.rs": ""}, ""},
		{map[string]string{"tools/bench/main.go": mainFile(listens), "sdk/kv.go": "package kv"}, ""},
		{map[string]string{"sdk/go.mod": "module kv", "sdk/demo/main.go": mainFile("")}, ""},
		{map[string]string{"main.go": mainFile(listens), "compose.yaml": "services:\n  n1: {image: store}\n"}, ""},
	} {
		t.Chdir(writeTree(t, c.files))
		_, err := Create(t.Context(), "system.yaml", Sources{})
		if c.refusal == "" {
			require.NoError(t, err, c.files)
			continue
		}
		require.ErrorContains(t, err, c.refusal)
		require.NoFileExists(t, "system.yaml")
	}
}

func TestAMissingGoSumIsNoticed(t *testing.T) {
	const mod = "module kv\nrequire example.org/lib v1.0.0\n"
	require.True(t, lacksChecksums(writeTree(t, map[string]string{"go.mod": mod})))
	require.False(t, lacksChecksums(writeTree(t, map[string]string{"go.mod": mod, "go.sum": ""})))
	require.False(t, lacksChecksums(writeTree(t, map[string]string{"go.mod": "module kv\n"})))
}
