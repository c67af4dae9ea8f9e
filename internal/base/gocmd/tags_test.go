package gocmd

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyTheLastTagsFlagCounts(t *testing.T) {
	require.Empty(t, tagsIn("-trimpath", ""))
	require.Equal(t, []string{"b", "c", "d"}, tagsIn("-tags=a --tags=b,c -trimpath", "d"))
	require.Equal(t, []string{"a", "b"}, tagsIn("-trimpath '-tags=a b'", ""))
}

func TestTagsAreAddedToThoseOfGoEnv(t *testing.T) {
	settings := filepath.Join(t.TempDir(), "env")
	require.NoError(t, os.WriteFile(settings, []byte("GOFLAGS=-tags=saved\n"), 0o644))
	t.Setenv("GOENV", settings)
	t.Setenv("GOFLAGS", "")
	list := Command(t.Context(), ".", "list", "-f", "{{context.BuildTags}}", "unsafe")
	list.Env = append(list.Env, TagsVariable(t.Context(), ".", "a,b"))
	tags, err := list.Output()
	require.NoError(t, err)
	require.Equal(t, "[saved a b]\n", string(tags))
}
