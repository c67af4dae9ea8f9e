package compose_test

import (
	"crypto/rand"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"senkei"
	"senkei/internal/base/dockerapi"
	"senkei/internal/dev/testlevel"
	"senkei/internal/dev/testprogram"
	"senkei/node/api"
)

// project runs generated files with the real Compose, in a folder that looks like a checkout after "make build".
type project struct {
	t         *testing.T
	tool      []string
	dir, name string
}

func newProject(t *testing.T) *project {
	if runtime.GOOS != "linux" {
		t.Skip("needs a node that is built for Linux")
	}
	if err := dockerapi.Available(t.Context()); err != nil {
		t.Skip("needs Docker: ", err)
	}
	tool := []string{"docker-compose"}
	if exec.Command("docker", "compose", "version").Run() == nil {
		tool = []string{"docker", "compose"}
	} else if _, err := exec.LookPath(tool[0]); err != nil {
		t.Skip("needs Docker Compose")
	}

	p := &project{t: t, tool: tool, dir: t.TempDir(), name: "senkei-test-" + strings.ToLower(rand.Text()[:8])}
	bin := filepath.Join(p.dir, "bin")
	require.NoError(t, os.Mkdir(bin, 0o755))
	testprogram.BuildIn(t, bin, "senkei/cmd/senkei-node")
	require.NoError(t, os.WriteFile(filepath.Join(p.dir, "Dockerfile"), []byte(senkei.Dockerfile), 0o644))

	t.Cleanup(func() {
		p.compose("down", "--volumes", "--timeout", "0")
		_ = exec.Command("docker", "rmi", "localhost/"+p.name).Run() // the build may have failed
	})
	return p
}

// resize writes the file for a number of nodes, without the names and ports that other clusters may use.
func (p *project) resize(nodes int) {
	text := string(composeFile(p.t, nodes))
	text = strings.ReplaceAll(text, "localhost/senkei/node", "localhost/"+p.name)
	text = regexp.MustCompile(` +container_name: .*\n`).ReplaceAllString(text, "")
	text = regexp.MustCompile(`:\d+:8080`).ReplaceAllString(text, "::8080")
	require.NoError(p.t, os.WriteFile(filepath.Join(p.dir, "docker-compose.yml"), []byte(text), 0o644))
}

// compose runs the tool, and returns its standard output.
func (p *project) compose(args ...string) string {
	cmd := exec.Command(p.tool[0], slices.Concat(p.tool[1:], []string{"--project-name", p.name}, args)...)
	cmd.Dir, cmd.Env = p.dir, append(os.Environ(), "DOCKER_BUILDKIT=0")
	var stderr strings.Builder
	cmd.Stderr = &stderr

	stdout, err := cmd.Output()
	require.NoError(p.t, err, "%s: %s", args, &stderr)
	return strings.TrimSpace(string(stdout))
}

// list runs a listing command of Docker, and returns the IDs of the project's objects, including orphans.
func (p *project) list(args ...string) []string {
	args = append(args, "--quiet", "--filter", "label=com.docker.compose.project="+p.name)
	stdout, err := exec.Command("docker", args...).Output()
	require.NoError(p.t, err)
	return strings.Fields(string(stdout))
}

func (p *project) client(node string) *api.Client {
	client := api.NewClient(p.compose("port", node, "8080"), api.Options{Forward: true})
	p.t.Cleanup(func() { _ = client.Close() })
	return client
}

func (p *project) await(condition func(*assert.CollectT)) {
	p.t.Helper()
	require.EventuallyWithT(p.t, condition, 2*time.Minute, 200*time.Millisecond)
}

func (p *project) awaitLog(node, text string) {
	p.t.Helper()
	p.await(func(t *assert.CollectT) { require.Contains(t, p.compose("logs", node), text) })
}

func TestAResizedClusterRefusesToServeAndKeepsItsData(t *testing.T) {
	testlevel.Slow(t, testlevel.Containers)
	p, ctx := newProject(t), t.Context()

	p.resize(1)
	p.compose("up", "--detach")
	alone := p.client("node1")
	p.await(func(t *assert.CollectT) {
		_, err := alone.Put(ctx, "x", "old")
		require.NoError(t, err)
	})
	p.compose("down")

	// The new nodes are a majority, and the old one starts last.
	p.resize(3)
	p.compose("up", "--detach", "node2", "node3")
	p.awaitLog("node3", "missing=[node1]")
	_, err := p.client("node3").Put(ctx, "x", "new")
	require.True(t, err != nil && api.Definite(err), "%v", err)

	p.compose("up", "--detach")
	p.awaitLog("node1", "senkei compose --nodes 1")

	p.resize(1)
	p.compose("up", "--detach")
	require.Len(t, p.list("ps", "--all"), 1, "the surplus nodes are gone")
	restored := p.client("node1")
	p.await(func(t *assert.CollectT) {
		reply, err := restored.Get(ctx, "x")
		require.NoError(t, err)
		require.Equal(t, "old", reply.Value)
	})

	// A volume of the larger cluster would bring that cluster back later, beside a new one.
	p.compose("down", "--volumes")
	require.Empty(t, p.list("volume", "ls"))
}
