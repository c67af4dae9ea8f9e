package main

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestComposeTellsOfTheVolumesWhenTheSizeChanges(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NotContains(t, requireExit(t, 0, "compose"), "down -v")
	require.NotContains(t, requireExit(t, 0, "compose"), "down -v")
	require.Contains(t, requireExit(t, 0, "compose", "--nodes", "3"), composeReset)
	require.Contains(t, requireExit(t, 0, "compose", "--nodes", "5"), composeReset)

	// The file has the same advice, for whoever redirects the output.
	olderSpelling := strings.Replace(composeReset, "docker compose", "docker-compose", 1)
	require.Contains(t, requireExit(t, 0, "compose", "-o", "-"), olderSpelling)
}

func TestComposeKeepsAnEditedFile(t *testing.T) {
	t.Chdir(t.TempDir())
	edited := requireExit(t, 0, "compose", "-o", "-") + "# mine\n"
	require.NoError(t, os.WriteFile("docker-compose.yml", []byte(edited), 0o644))

	code, _, stderr := senkei("compose", "--nodes", "3")
	require.Equal(t, 254, code)
	require.Contains(t, stderr, "was edited")

	kept, err := os.ReadFile("docker-compose.yml")
	require.NoError(t, err)
	require.Equal(t, edited, string(kept))
}
