//go:build linux

package processes

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/testlevel"
	"senkei/node/api"
	"senkei/node/bugs"
	"senkei/node/replica"
)

// The newer node has a kind of command that the older one does not know. No write may be lost, no node may
// exit, and the new command must be refused until all nodes are upgraded.
func TestAClusterIsUpgradedNodeByNodeUnderLoad(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	later := buildWithNotes(t)
	for says, commit := range map[string]string{
		"from release 1": "0ade458", "from release 6": "ac84d271", "from release 7": "1079166e", "from release 8": "2f1d6f80",
		"from this version": "",
	} {
		t.Run(says, func(t *testing.T) {
			older := current(t)
			if commit != "" {
				older = buildRelease(t, commit)
			}
			c := newCluster(t, 3)
			for _, n := range c.nodes {
				n.binary = older
			}
			c.start()
			load := c.load(4)
			load.awaitProgress(100)
			for i, n := range c.nodes {
				if i > 0 {
					leader, _ := c.awaitLeader(c.nodes...)
					for _, asked := range c.nodes[:i] { // the others do not know the header
						code := putNote(t, asked)
						require.NotEmpty(t, code, "%s took what an older node cannot read", asked.id)
						if leader.binary == later {
							require.Equal(t, replica.UpgradePending, code)
						}
					}
				}
				n.stop()
				load.awaitProgress(100)
				n.binary = later
				n.start()
				c.awaitCaughtUp(n, c.others(n)[0])
				load.awaitProgress(100)
			}
			await(t, func() error { // servers announce their versions when they connect
				if code := putNote(t, c.nodes[0]); code != "" {
					return &api.Error{Code: code}
				}
				return nil
			})
			load.verify()
			c.awaitAgreement()
			c.awaitOneClusterID()
		})
	}
}

// awaitOneClusterID waits until all nodes show the same cluster ID, and their version.
func (c *cluster) awaitOneClusterID() {
	await(c.t, func() error {
		ids := map[string]bool{}
		for _, n := range c.nodes {
			status, err := n.status()
			if err != nil {
				return err
			}
			require.NotEmpty(c.t, status.Version)
			ids[status.ClusterID] = true
		}
		if len(ids) > 1 || ids[""] {
			return fmt.Errorf("the nodes have the cluster IDs %v", ids)
		}
		return nil
	})
}

// putNote sends the new kind of command once, and returns the error code, or "" on success.
func putNote(t *testing.T, n *node) api.Code {
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPut, "http://"+n.client+"/kv/noted?forward=true", strings.NewReader("x"))
	require.NoError(t, err)
	r.Header.Set("Senkei-Note", "new")
	r.Close = true
	resp, err := http.DefaultClient.Do(r)
	require.NoError(t, err)
	defer resp.Body.Close()
	var failure api.Error
	text, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &failure), "%s", text)
	return failure.Code
}

func current(t *testing.T) string {
	path, err := binary()
	require.NoError(t, err)
	return path
}

// buildRelease builds a release's node from the Git history, if that is available.
func buildRelease(t *testing.T, commit string) string {
	if exec.CommandContext(t.Context(), "git", "cat-file", "-e", commit+"^{commit}").Run() != nil {
		t.Skipf("the history does not reach back to %s", commit)
	}
	dir := t.TempDir()
	source := filepath.Join(dir, "source.tar")
	root, err := bugs.FindRoot(".")
	require.NoError(t, err)
	run(t, root, "git", "archive", "--output", source, commit)
	run(t, dir, "tar", "xf", source)
	path := filepath.Join(dir, "senkei-node")
	run(t, dir, "go", "build", "-o", path, "./cmd/senkei-node")
	return path
}

// buildWithNotes builds the current node with one added feature: a command may carry a note from a header.
func buildWithNotes(t *testing.T) string {
	root, err := bugs.FindRoot(".")
	require.NoError(t, err)
	dir := t.TempDir()
	overlay := struct{ Replace map[string]string }{map[string]string{}}
	for file, changes := range map[string][]string{
		"node/kv/command.go": {
			"	Revision uint64 `cbor:\"11,keyasint,omitempty\"`", "	Note string `cbor:\"12,keyasint,omitempty\"`\n	Revision uint64 `cbor:\"11,keyasint,omitempty\"`",
			"	Newest = WithLeases\n", "	Newest = WithLeases + 1\n",
			"func (c Command) Needs() Generation {\n", "func (c Command) Needs() Generation {\n	if c.Note != \"\" {\n		return Newest\n	}\n",
		},
		"node/api/request.go": {"	c.Client = r.Header.Get(headerClient)\n", "	c.Client = r.Header.Get(headerClient)\n	c.Note = r.Header.Get(\"Senkei-Note\")\n"},
	} {
		text, err := os.ReadFile(filepath.Join(root, file))
		require.NoError(t, err)
		for i := 0; i < len(changes); i += 2 {
			require.Equal(t, 1, strings.Count(string(text), changes[i]), "%s: %s", file, changes[i])
			text = []byte(strings.Replace(string(text), changes[i], changes[i+1], 1))
		}
		changed := filepath.Join(dir, filepath.Base(file))
		require.NoError(t, os.WriteFile(changed, text, 0o644))
		overlay.Replace[filepath.Join(root, file)] = changed
	}
	text, err := json.Marshal(overlay)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "overlay.json"), text, 0o644))
	path := filepath.Join(dir, "senkei-node")
	run(t, root, "go", "build", "-overlay", filepath.Join(dir, "overlay.json"), "-o", path, "./cmd/senkei-node")
	return path
}

func run(t *testing.T, dir, name string, args ...string) {
	t.Helper()
	command := exec.CommandContext(t.Context(), name, args...)
	command.Dir = dir
	command.Env = append(os.Environ(), "CGO_ENABLED=0", "PWD="+dir)
	said, err := command.CombinedOutput()
	require.NoError(t, err, "%s", said)
}
