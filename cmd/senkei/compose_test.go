package main

import (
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
