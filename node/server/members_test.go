package server

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/testlevel"
	"senkei/node/api"
	"senkei/node/raft"
	"senkei/node/replica"
)

// change retries a configuration change until it is accepted.
func (c *cluster) change(change raft.Change) {
	require.Eventually(c.t, func() bool {
		reply := c.leader().server.Do(context.Background(), replica.Request{Change: &change})
		return reply.Err == nil
	}, waitMax, time.Millisecond, "%+v", change)
}

// voters waits until a node's configuration has count voters.
func (c *cluster) voters(n *node, count int) {
	require.Eventually(c.t, func() bool {
		s, _ := n.server.Status()
		return s.Configuration.Voters() == count
	}, waitMax, time.Millisecond)
}

func TestAClusterGrowsAndShrinksAndNewServersGetTheState(t *testing.T) {
	testlevel.Slow(t, testlevel.Cluster)
	c := (&cluster{t: t, founders: 1, margin: 10}).start(memories(3)...)
	client := c.nodes[0].client(t, api.Options{Forward: true, Retries: 20})
	for i := range 100 {
		_, err := client.Put(t.Context(), fmt.Sprint(i), "v")
		require.NoError(t, err)
	}
	for _, n := range c.nodes[1:] {
		c.change(raft.Change{Kind: raft.AddServer, Server: raft.Server{ID: n.id, Addr: n.peers}})
		require.Eventually(t, func() bool {
			s, _ := n.server.Status()
			return s.Configuration.Voter(n.id)
		}, waitMax, time.Millisecond)
		s, _ := n.server.Status()
		require.Equal(t, uint64(1), s.SnapshotsInstalled)
		reply, err := n.client(t, api.Options{Forward: true, Retries: 20}).Get(t.Context(), "42")
		require.NoError(t, err)
		require.Equal(t, "v", reply.Value)
	}

	c.change(raft.Change{Kind: raft.RemoveServer, Server: raft.Server{ID: "n1"}})
	for _, n := range c.nodes[1:] {
		c.voters(n, 2)
	}
	require.NoError(t, c.nodes[0].stop(), "the removed one is not needed any more")
	require.NotEqual(t, raft.ID("n1"), c.leader().id)
	_, err := c.nodes[1].client(t, api.Options{Forward: true, Retries: 20}).Put(t.Context(), "42", "w")
	require.NoError(t, err)
}

func TestALeaderThatIsStoppedHandsOverFirst(t *testing.T) {
	c := startCluster(t, memories(3)...)
	old := c.leader()
	before, _ := old.server.Status()
	require.NoError(t, old.stop())
	// No election timeout was needed: the new leader has the very next term.
	after, _ := c.leader().server.Status()
	require.Equal(t, before.Term+1, after.Term)
}

func TestTraceRecordsStateChanges(t *testing.T) {
	c := (&cluster{t: t, founders: 1}).start(memories(2)...)
	n := c.leader()
	c.change(raft.Change{Kind: raft.AddServer, Server: raft.Server{ID: "n2", Addr: c.nodes[1].peers}})
	c.voters(n, 2)
	require.NoError(t, n.stop())

	var lines []traceLine
	for s := bufio.NewScanner(&n.trace); s.Scan(); {
		var line traceLine
		require.NoError(t, json.Unmarshal(s.Bytes(), &line))
		lines = append(lines, line)
	}
	var roles []string
	var voters []int
	for i, line := range lines {
		require.Equal(t, raft.ID("n1"), line.Node)
		if i > 0 {
			require.GreaterOrEqual(t, line.Term, lines[i-1].Term)
			require.GreaterOrEqual(t, line.Commit, lines[i-1].Commit)
		}
		if i == 0 || line.Role != lines[i-1].Role {
			roles = append(roles, line.Role)
		}
		if n := len(line.Configuration); n > 0 {
			voters = append(voters, n)
		}
	}
	require.Contains(t, roles, "leader")
	require.Equal(t, []int{2, 2}, voters, "once as a learner, once as a voter")
}

func TestARemovedServerKnowsItUntilItIsAddedAgain(t *testing.T) {
	testlevel.Slow(t, testlevel.Cluster)
	for name, isDown := range map[string]bool{"running": false, "down": true} {
		t.Run(name, func(t *testing.T) {
			c := startCluster(t, memories(3)...)
			n := c.follower()
			isNotMember := func() bool {
				s, _ := n.server.Status()
				return s.NotMember
			}

			if isDown {
				require.NoError(t, n.stop())
			}
			c.change(raft.Change{Kind: raft.RemoveServer, Server: raft.Server{ID: n.id}})
			if isDown {
				// Restart the others too, so that no queued message tells n of its removal.
				for _, other := range c.nodes {
					if other != n {
						require.NoError(t, other.stop())
						c.restart(other)
					}
				}
			}
			client := c.leader().client(t, api.Options{Forward: true, Retries: 20})
			if isDown {
				c.restart(n)
			}
			require.Eventually(t, isNotMember, waitMax, time.Millisecond)

			_, err := client.AddMember(t.Context(), n.id, n.peers)
			require.NoError(t, err)
			require.Eventually(t, func() bool { return !isNotMember() }, waitMax, time.Millisecond)
		})
	}
}

func TestAddingANewMemberMovesNobody(t *testing.T) {
	c := startCluster(t, memories(3)...)
	n := c.follower()
	_, err := n.client(t, api.Options{Forward: true, Retries: 20}).AddNewMember(t.Context(), n.id, n.clients)
	require.Equal(t, replica.AlreadyMember, api.CodeOf(err))
}

// startElsewhere starts a server at another peer address than its name.
func (v *virtualCluster) startElsewhere(name raft.ID, disk *virtualDisk) virtualServer {
	v.adjust = func(cfg *Config) {
		require.NoError(v.t, cfg.Peers.Close())
		cfg.Peers, cfg.PeerAdvertise = v.network.Listen("elsewhere"), "elsewhere"
	}
	defer func() { v.adjust = nil }()
	return v.start(name, disk)
}

func TestTheOnlyMemberMovesAndThenGrows(t *testing.T) {
	runVirtual(t, 1, func(t *testing.T, v *virtualCluster) {
		old := v.startAll()[0]
		require.Nil(t, old.put("before"))
		require.NoError(t, old.stop())

		moved := v.startElsewhere("n1", old.store)
		advanceTime(time.Second)
		require.Equal(t, []raft.Server{{ID: "n1", Addr: "elsewhere"}}, moved.is().Configuration.Servers)

		joiner := v.start("n2", newVirtualDisk())
		add := raft.Change{Kind: raft.AddServer, Server: raft.Server{ID: "n2", Addr: "n2"}}
		require.Nil(t, moved.Do(t.Context(), replica.Request{Change: &add}).Err)
		advanceTime(3 * time.Second)
		require.Equal(t, 2, moved.is().Configuration.Voters())
		require.Nil(t, joiner.put("after"))
		require.True(t, joiner.holds(t, "before"))
	})
}

func TestTheOnlyMemberCanStopBeforeItHasMoved(t *testing.T) {
	runVirtual(t, 1, func(t *testing.T, v *virtualCluster) {
		old := v.startAll()[0]
		require.NoError(t, old.stop())
		require.NoError(t, v.startElsewhere("n1", old.store).stop())
	})
}

func TestASoleFounderBeginsAtTheAddressThatItAdvertises(t *testing.T) {
	runVirtual(t, 1, func(t *testing.T, v *virtualCluster) {
		founder := v.startElsewhere("n1", newVirtualDisk())
		advanceTime(3 * time.Second)

		status := founder.is()
		require.Equal(t, "elsewhere", status.Configuration.Servers[0].Addr)
		require.True(t, isSoleFounder(&status))
	})
}

func TestAMemberOfALargerClusterDoesNotMoveByItself(t *testing.T) {
	for _, size := range []int{2, 3} {
		runVirtual(t, size, func(t *testing.T, v *virtualCluster) {
			all := v.startAll()
			want := all[0].is().Configuration
			require.NoError(t, all[0].stop())

			all[0] = v.startElsewhere(all[0].is().ID, all[0].store)
			advanceTime(10 * time.Second)
			for _, s := range all {
				require.Equal(t, want, s.is().Configuration)
			}
		})
	}
}
