package main

import (
	"bufio"
	"crypto/rand"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestContainersSeeWhatTheySeeUnderCompose(t *testing.T) {
	in := copyComposeProject(t, "testdata/compose_views")
	compose := []string{"docker-compose"}
	if exec.Command("docker", "compose", "version").Run() == nil {
		compose = []string{"docker", "compose"}
	} else if _, err := exec.LookPath(compose[0]); err != nil {
		t.Skip("needs Docker Compose")
	}
	name := "senkei-test-" + strings.ToLower(rand.Text()[:8])
	t.Setenv("BASE", name)
	t.Setenv("COMPOSE_PROJECT_NAME", name)
	t.Setenv("DOCKER_BUILDKIT", "0") // the builder that Senkei uses
	inProject := func(words ...string) string {
		cmd := exec.Command(words[0], words[1:]...)
		cmd.Dir = in(".")
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
		return string(out)
	}
	// Git keeps neither modes nor, everywhere, links.
	require.NoError(t, os.Chmod(in("seed/keys/private"), 0o400))
	require.NoError(t, os.Chmod(in("seed/keys"), 0o750|fs.ModeSetgid))
	require.NoError(t, os.Chmod(in("seed"), 0o777|fs.ModeSticky))
	require.NoError(t, os.Symlink("keys/private", in("seed/link")))

	store := t.TempDir()
	runOnBase := func(version string) {
		text := "FROM scratch\nCOPY server /server\nENV BASE_VERSION=" + version
		path := filepath.Join(store, "Dockerfile")
		require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
		inProject("docker", "build", "--tag", name, "--file", path, ".")
		_, stdout, stderr := senkei("run", "--system", in("system.yaml"), "--results", store,
			"--compose-port", "7080", "--nemesis", "none", "--time", "200ms", "--rate", "20")
		require.Contains(t, stdout, "driving", stderr)
	}
	before := describeTree(t, in("."))
	t.Cleanup(func() { inProject("docker", "rmi", name) })
	runOnBase("1")
	runOnBase("2")
	require.Equal(t, before, describeTree(t, in(".")), "the user's files have changed")

	t.Cleanup(func() { inProject(append(compose, "down", "--volumes", "--timeout", "0", "--rmi", "local")...) })
	inProject(append(compose, "up", "--detach")...)
	for _, service := range []string{"db1", "db2"} {
		id := strings.TrimSpace(inProject(append(compose, "ps", "--all", "--quiet", service)...))
		want := awaitView(t, id)
		got, err := os.ReadFile(filepath.Join(store, "latest", "nodes", service+".log"))
		require.NoError(t, err)
		require.Contains(t, want, "variable BASE_VERSION=2")

		// The context has a private file. So Senkei builds from a labelled copy of the Dockerfile, which one more line
		// of .dockerignore keeps out of the image.
		want = strings.Replace(want, `"seed/ignored\n"`, `"seed/ignored\n\n.senkei.Dockerfile\n"`, 1)
		require.Equal(t, want, string(got), service)
	}
}

// awaitView returns a container's log up to the end of its view, or until it exits.
func awaitView(t *testing.T, container string) string {
	logs := exec.Command("docker", "logs", "--follow", container)
	out, err := logs.StdoutPipe()
	require.NoError(t, err)
	logs.Stderr = logs.Stdout
	require.NoError(t, logs.Start())
	defer logs.Wait()
	defer logs.Process.Kill()
	var view strings.Builder
	for lines := bufio.NewScanner(out); !strings.HasSuffix(view.String(), "end of view\n") && lines.Scan(); {
		view.WriteString(lines.Text() + "\n")
	}
	return view.String()
}

// describeTree returns the mode, size and time of every file and folder below root.
func describeTree(t *testing.T, root string) (lines []string) {
	require.NoError(t, filepath.Walk(root, func(path string, info fs.FileInfo, err error) error {
		if err == nil {
			lines = append(lines, fmt.Sprint(path, info.Mode(), info.Size(), info.ModTime()))
		}
		return err
	}))
	return lines
}
