package dockerapi

import (
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/testdir"
)

func TestFallbackSocket(t *testing.T) {
	home := testdir.Short(t)

	run := filepath.Join(home, "run")
	listen := func(name string) string {
		path := filepath.Join(run, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		socket, err := net.Listen("unix", path)
		require.NoError(t, err)
		t.Cleanup(func() { _ = socket.Close() })
		return "unix://" + path
	}

	missing := "unix://" + filepath.Join(home, "missing")
	require.NoError(t, os.MkdirAll(filepath.Join(home, ".docker", "run", "docker.sock"), 0o700)) // no socket
	podman := listen("podman/podman.sock")
	require.Equal(t, podman, fallbackSocket(missing, home, run))
	rootless := listen("docker.sock")
	require.Equal(t, rootless, fallbackSocket(missing, home, run))
	require.Empty(t, fallbackSocket(podman, home, run), "the usual socket exists")
	require.Empty(t, fallbackSocket("npipe:////./pipe/docker_engine", home, run))
}
