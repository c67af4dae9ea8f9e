package collector

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/record/rundir"
	"senkei/history"
)

var nodes = []history.NodeID{"n1"}

// failure is the line of a failed assertion.
const failure = `{"antithesis_assert":{"assert_type":"always","message":"m","id":"m","hit":true,"condition":false}}` + "\n"

// fakeNode is a cluster of one node, whose file is emptied by a restart.
type fakeNode struct {
	cluster.Cluster
	cluster.LogSource
	cluster.Killer

	mu   sync.Mutex
	file string
	err  error
}

func (*fakeNode) Nodes() []history.NodeID                      { return nodes }
func (*fakeNode) AssertionFile(history.NodeID) (string, error) { return "sdk.jsonl", nil }

func (n *fakeNode) ReadFile(context.Context, history.NodeID, string, int64) ([]byte, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return []byte(n.file), n.err
}

func (n *fakeNode) set(file string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.file = file
}

func (n *fakeNode) Restart(context.Context, ...history.NodeID) error {
	n.set("")
	return nil
}

// collect runs a collector during run, and returns the path of its copy and the collector's doubts.
func collect(t *testing.T, n *fakeNode, preexisting bool, run func(*Collector)) (string, error) {
	dir := rundir.Dir(t.TempDir())
	require.NoError(t, os.Mkdir(dir.NodeLogs(), 0o755))
	c, err := Start(t.Context(), n, n, dir, strings.Clone, preexisting)
	require.NoError(t, err)
	run(c)
	return dir.NodeAssertions("n1"), c.Stop(nodes)
}

func requireCopy(t *testing.T, path, want string) {
	t.Helper()
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, want, string(text))
}

func idle(*Collector) {}

func TestFailureSurvivesARestart(t *testing.T) {
	n := &fakeNode{}
	copied, err := collect(t, n, false, func(c *Collector) {
		k, err := cluster.As[cluster.Killer](c.Guard(n))
		require.NoError(t, err)
		n.set(failure)
		require.NoError(t, k.Restart(t.Context(), nodes...))
	})
	require.NoError(t, err)
	requireCopy(t, copied, failure)
}

func TestIncompleteLineIsReadAgain(t *testing.T) {
	n := &fakeNode{file: "{}\n" + failure[:40]}
	copied, _ := collect(t, n, false, func(c *Collector) {
		c.save(t.Context(), nodes)
		n.set("{}\n" + failure)
	})
	requireCopy(t, copied, failure)
}

func TestAnUnreadableAssertionIsCopied(t *testing.T) {
	unreadable := failure[:40] + "\n"
	copied, err := collect(t, &fakeNode{file: "noise\n" + unreadable}, false, idle)
	require.NoError(t, err)
	requireCopy(t, copied, unreadable)
}

func TestGapsCastDoubt(t *testing.T) {
	copied, err := collect(t, &fakeNode{err: fs.ErrNotExist}, false, idle)
	require.NoError(t, err)
	require.NoFileExists(t, copied)

	_, err = collect(t, &fakeNode{err: errors.New("unreadable")}, false, idle)
	require.ErrorContains(t, err, "may have been missed")

	copied, err = collect(t, &fakeNode{file: failure}, true, idle)
	require.ErrorContains(t, err, "had failed before the run")
	requireCopy(t, copied, "") // the failure is not this run's
}
