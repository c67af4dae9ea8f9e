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

func TestAutoRunsNodesThatShareLocalhostAsLocalProcesses(t *testing.T) {
	if err := docker.Available(t.Context()); err != nil {
		t.Skipf("needs Docker: %v", err)
	}
	for ports, want := range map[string]string{"[8001, 8002, 8003]": "local", "8001": "docker"} {
		path := filepath.Join(t.TempDir(), "store.yaml")
		require.NoError(t, os.WriteFile(path, []byte(`{system: store, promise: {consistency: linearizable}, nodes: 3,
ports: {client: `+ports+`}, processes: {server: {binary: ./server, args: ['{{.Listen "client"}}']}},
objects: {register: {write: {http: "PUT /{{.Key}}", answers: [{status: 200, is: ok}]}}}}`), 0o600))
		sys, err := systems.Find(path)
		require.NoError(t, err)

		chosen, _, err := Choose(t.Context(), sys, Auto)
		require.NoError(t, err)
		require.Equal(t, want, chosen.Name)
	}
}
