package replica

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/node/raft"
)

func removalOf(id raft.ID) Request {
	return Request{Change: &raft.Change{Kind: raft.RemoveServer, Server: raft.Server{ID: id}}, Forward: true}
}

func additionOf(id raft.ID, addr string) Request {
	return Request{Change: &raft.Change{Kind: raft.AddServer, Server: raft.Server{ID: id, Addr: addr}}, Forward: true}
}

func TestAChangeMustLeaveALiveMajority(t *testing.T) {
	const leader, healthy, dead = 0, 1, 2
	move := func(id raft.ID) Request { return additionOf(id, "elsewhere:1") }
	repeat := func(id raft.ID) Request { return additionOf(id, "") }
	for name, test := range map[string]struct {
		change        func(raft.ID) Request
		target, asked int
		refused       bool
	}{
		"remove the healthy follower": {removalOf, healthy, leader, true},
		"remove the leader":           {removalOf, leader, leader, true},
		"forward a removal":           {removalOf, healthy, healthy, true},
		"move the healthy follower":   {move, healthy, leader, true},
		"move the leader":             {move, leader, leader, true},
		"remove the dead follower":    {removalOf, dead, leader, false},
		"move the dead follower":      {move, dead, leader, false},
		"add a member again":          {repeat, healthy, leader, false},
	} {
		t.Run(name, func(t *testing.T) {
			// The leader has only just been elected, and the follower dies at the moment of the request.
			c := newCluster(t, 3)
			i := slices.Index(c.ids, c.leader())
			ids := slices.Concat(c.ids[i:], c.ids[:i])
			c.cutOff[ids[dead]] = true

			change := c.request(ids[test.asked], test.change(ids[test.target]))
			c.run(time.Second)
			if test.refused {
				require.Equal(t, Error{Code: NoLiveMajority, Definite: true}, c.failed(change))
				require.True(t, c.replies[change].Configuration.Voter(ids[dead]), "the silent member is named")
			} else {
				c.ok(change)
			}

			write := c.request(ids[leader], put("x", "1"))
			c.run(100 * time.Millisecond)
			c.ok(write)
		})
	}
}

func TestTheOnlyVoterMayMove(t *testing.T) {
	c := newCluster(t, 1)
	c.ok(c.request(c.leader(), additionOf("n1", "elsewhere:1")))
}

func TestALearnerThatDiedAfterCatchingUpGetsNoVote(t *testing.T) {
	c := newCluster(t, 1)
	leader := c.leader()
	c.newcomer("n2")

	// The first round of catching up is too slow, and the second has no entries.
	c.cutOff["n2"] = true
	c.ok(c.request(leader, additionOf("n2", "")))
	c.run(time.Second)
	c.cutOff["n2"] = false
	for c.replicas[leader].Peers()[0].Match < c.replicas[leader].Status().LastIndex {
		c.run(10 * time.Millisecond)
	}

	c.cutOff["n2"] = true
	c.run(time.Second)
	require.False(t, c.replicas[leader].Status().Configuration.Voter("n2"))

	c.cutOff["n2"] = false
	c.run(time.Second)
	require.True(t, c.replicas[leader].Status().Configuration.Voter("n2"))
}
