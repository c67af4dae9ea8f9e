// Package images holds no code: build.sh makes images of foreign stores that behave like the official ones, try.sh
// tests each of them.
package images

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster/docker"
	"senkei/internal/dev/testlevel"
	"senkei/internal/dev/testprogram"
)

func run(t *testing.T, name string, args ...string) string {
	cmd := exec.Command(name, args...)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	said, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s %v: %s", name, args, said)
	return string(said)
}

func TestAnImageThatStartsAsRootAndGivesThatUpServesThroughAKill(t *testing.T) {
	testlevel.Slow(t, testlevel.Containers)
	if err := docker.Available(t.Context()); err != nil {
		t.Skipf("needs Docker: %v", err)
	}
	for _, tool := range []string{"docker", "apt-get", "dpkg-deb"} {
		if _, err := exec.LookPath(tool); err != nil || os.Getuid() != 0 {
			t.Skipf("needs root, and %s to make the image with: %v", tool, err)
		}
	}
	run(t, "./build.sh", "redis")
	require.Contains(t, run(t, "docker", "run", "--rm", "like-official/redis", "sh", "-c", "id -u"), "0\n")

	dir := t.TempDir()
	senkei := testprogram.BuildIn(t, dir, "senkei/cmd/senkei")
	testprogram.BuildIn(t, dir, "senkei/cmd/senkei-agent")
	schedule := filepath.Join(dir, "schedule.yaml")
	require.NoError(t, os.WriteFile(schedule, []byte("- {at: 2s, for: 1s, fault: kill, targets: all}\n"), 0o644))
	said := run(t, senkei, "run", "--system", "redis.yaml", "--runtime", "docker", "--schedule", schedule, "--time", "6s",
		"--clients", "3", "--rate", "50", "--results", filepath.Join(dir, "store"))
	require.Contains(t, said, "VALID")
	logs, err := filepath.Glob(filepath.Join(dir, "store", "*", "*", "nodes", "*.log"))
	require.NoError(t, err)
	require.Len(t, logs, 1)
	log, err := os.ReadFile(logs[0])
	require.NoError(t, err)
	require.Contains(t, string(log), "Ready to accept connections")
}
