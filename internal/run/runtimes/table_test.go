package runtimes

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster/docker"
	"senkei/internal/run/systems"
)

func TestAFallbackToLocalProcessesIsExplainedBriefly(t *testing.T) {
	t.Setenv("DOCKER_HOST", "unix:///no/docker.sock")
	chosen, why, err := Choose(t.Context(), systems.System{}, Auto)
	require.NoError(t, err)
	require.Equal(t, "local", chosen.Name)
	require.Equal(t, "the Docker daemon does not answer", why)
}

func TestAutoRunsAMacBinaryAsLocalProcesses(t *testing.T) {
	if err := docker.Available(t.Context()); err != nil {
		t.Skipf("needs Docker: %v", err)
	}
	sys, err := systems.Find("etcd")
	require.NoError(t, err)
	chosen, _, err := Choose(t.Context(), sys, Auto)
	require.NoError(t, err)
	require.Equal(t, "docker", chosen.Name)

	machO := filepath.Join(t.TempDir(), "etcd")
	require.NoError(t, os.WriteFile(machO, []byte("\xcf\xfa\xed\xfe"), 0o700))
	sys.Executables.Programs = map[string]string{"etcd": machO}
	chosen, why, err := Choose(t.Context(), sys, Auto)
	require.NoError(t, err)
	require.Equal(t, "local", chosen.Name)
	require.Equal(t, "etcd is not a Linux executable", why)
}
