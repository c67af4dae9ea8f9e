package runtimes

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/run/systems"
)

func TestAFallbackToLocalProcessesIsExplainedBriefly(t *testing.T) {
	t.Setenv("DOCKER_HOST", "unix://"+filepath.Join(t.TempDir(), "none"))
	chosen, why, err := Choose(t.Context(), systems.System{}, Auto)
	require.NoError(t, err)
	require.Equal(t, "local", chosen.Name)
	require.Equal(t, "the Docker daemon does not answer", why)
}
