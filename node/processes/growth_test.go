//go:build linux

package processes

import (
	"fmt"
	"maps"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/node/raft"
)

func TestAClusterGrowsFromOneToFiveAndShrinksToThreeUnderLoad(t *testing.T) {
	c := newCluster(t, 1).start()
	load := c.load(6)
	for range 4 {
		load.awaitProgress(300)
		c.awaitVoters(c.join())
		load.ask(c.nodes...)
	}

	load.awaitProgress(300)
	leader, _ := c.awaitLeader(c.nodes...)
	c.remove(leader, load)
	leader, _ = c.awaitLeader(c.nodes...)
	c.remove(c.others(leader)[0], load)

	load.verify()
	c.awaitAgreement()
	c.awaitVoters(c.nodes...)
	require.Len(t, c.nodes, 3)
	require.Less(t, load.gap, waitMax, "the cluster hung")
}

// join starts a node that asks the others to be added.
func (c *cluster) join() *node {
	c.t.Helper()
	n := c.add(joinFlags(c.nodes)...)
	n.start()
	return n
}

// awaitVoters waits until the given nodes report that the members are exactly c's nodes, and that
// all are voters.
func (c *cluster) awaitVoters(nodes ...*node) {
	c.t.Helper()
	want := map[raft.ID]bool{}
	for _, n := range c.nodes {
		want[n.id] = true
	}
	await(c.t, func() error {
		for _, n := range nodes {
			s, err := n.status()
			if err != nil {
				return err
			}
			voters := map[raft.ID]bool{}
			for _, m := range s.Configuration {
				voters[m.ID] = m.Voter
			}
			if !maps.Equal(voters, want) {
				return fmt.Errorf("%s knows the voters %v, not yet %v", n.id, voters, want)
			}
		}
		return nil
	})
}

// remove removes a member from the cluster, and stops it once the others make progress without it.
// The writers first move to the remaining nodes, because a removed node refuses every request.
func (c *cluster) remove(n *node, load *load) {
	c.t.Helper()
	rest := c.others(n)
	load.ask(rest...)
	load.awaitProgress(300)
	_, err := rest[0].open(writerRetries).RemoveMember(c.t.Context(), n.id)
	require.NoError(c.t, err)
	c.nodes = rest
	c.awaitVoters(rest...)
	load.awaitProgress(300)
	n.stop()
}
