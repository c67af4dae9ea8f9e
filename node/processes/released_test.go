//go:build linux

package processes

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/node/api"
	"senkei/node/server"
)

// TestANodeOpensWhatTheFirstReleaseStored starts a node on a data directory written by commit
// 0ade458. It holds 40 puts to seven keys by a client with a session, a counter, and a key with a
// one-day lease.
func TestANodeOpensWhatTheFirstReleaseStored(t *testing.T) {
	n := newNode(t, "n1", t.TempDir())
	require.NoError(t, os.CopyFS(n.data, os.DirFS("../../internal/dev/released/node-data")))
	n.args = []string{"--peers", "n1=" + n.peer}
	n.start()
	client := n.open(writerRetries)
	for key, want := range map[string]string{"k0": "v35", "k5": "v40", "k6": "v34", "count": "5", "lock": "me"} {
		reply, err := client.Get(t.Context(), key)
		require.NoError(t, err, n.logs())
		require.True(t, reply.Found, key)
		require.Equal(t, want, string(reply.Value), key)
	}
	page, err := client.Range(t.Context(), api.Prefix("k"))
	require.NoError(t, err)
	require.Len(t, page.Items, 7)
}

// TestAReleasedClusterWithAJoinedNodeStartsAgain starts three nodes on the data directories of commit ac84d271. n1 and n2
// founded the cluster, and n3 joined through a snapshot. After one more put, to the key "late", all were killed.
func TestAReleasedClusterWithAJoinedNodeStartsAgain(t *testing.T) {
	c := newCluster(t, 3) // --peers replaces the stored addresses
	require.NoError(t, os.CopyFS(c.dir, os.DirFS("../../internal/dev/released/ac84d271/joined-cluster")))
	c.start()
	c.awaitVoters(c.nodes...)
	c.awaitOneClusterID()

	// Without n1, a majority needs the joined node.
	joined := c.node("n3")
	c.lead(joined)
	c.node("n1").kill()

	client := joined.open(writerRetries)
	for key, want := range map[string]string{"k0": "v35", "k5": "v40", "count": "5", "lock": "me", "late": "joined"} {
		reply, err := client.Get(t.Context(), key)
		require.NoError(t, err, joined.logs())
		require.Equal(t, want, string(reply.Value), key)
	}
}

// TestAReleasedClusterKeepsItsID starts three nodes on the data directories of commit 1079166e. They were killed after
// 40 puts to seven keys, and an increment.
func TestAReleasedClusterKeepsItsID(t *testing.T) {
	c := newCluster(t, 3)
	require.NoError(t, os.CopyFS(c.dir, os.DirFS("../../internal/dev/released/1079166e/cluster")))
	requireReleasedID := func() {
		for _, n := range c.nodes {
			disks, err := server.OpenDisks(n.data)
			require.NoError(t, err)
			require.Equal(t, "ac09f7db66597102", disks.ClusterID)
		}
	}
	requireReleasedID()

	c.start()
	c.awaitVoters(c.nodes...)
	leader, _ := c.awaitLeader(c.nodes...)
	client := leader.open(writerRetries)
	for key, want := range map[string]string{"k0": "v35", "k5": "v40", "count": "5"} {
		reply, err := client.Get(t.Context(), key)
		require.NoError(t, err, leader.logs())
		require.Equal(t, want, string(reply.Value), key)
	}
	requireReleasedID()
}
