package server

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/node/raft"
	"senkei/node/replica"
)

// machines keeps each server's directory from one start to the next, as the volumes of a compose file do.
type machines struct {
	*virtualCluster
	dirs    map[raft.ID]string
	servers map[raft.ID]virtualServer // the latest incarnation of each
	log     lines
}

func runMachines(t *testing.T, founders int, test func(t *testing.T, m *machines)) {
	runVirtual(t, founders, func(t *testing.T, v *virtualCluster) {
		m := &machines{virtualCluster: v, dirs: map[raft.ID]string{}, servers: map[raft.ID]virtualServer{}}
		v.adjust = func(cfg *Config) { cfg.Disks, cfg.Log = openDisks(t, m.dirs[cfg.Replica.ID]), m.log.logger() }
		test(t, m)
	})
}

// firstNames returns n1, n2 and so on.
func firstNames(count int) []raft.ID { return []raft.ID{"n1", "n2", "n3", "n4", "n5"}[:count] }

// boot starts the servers, and gives them the time to elect a leader.
func (m *machines) boot(ids ...raft.ID) {
	for _, id := range ids {
		if earlier, isUsed := m.servers[id]; isUsed {
			m.servers[id] = m.start(id, virtualDiskOf(earlier.store.Clone()))
			continue
		}
		m.dirs[id] = m.t.TempDir()
		m.servers[id] = m.start(id, newVirtualDisk())
	}
	advanceTime(3 * time.Second)
}

func (m *machines) halt(ids ...raft.ID) {
	for _, id := range ids {
		_ = m.servers[id].stop()
	}
}

// leaders returns the running servers that lead.
func (m *machines) leaders() []virtualServer {
	var leaders []virtualServer
	for _, s := range m.servers {
		if s.runs() && s.is().Role == raft.Leader {
			leaders = append(leaders, s)
		}
	}
	return leaders
}

func (m *machines) leader() virtualServer {
	m.t.Helper()
	leaders := m.leaders()
	require.Len(m.t, leaders, 1)
	return leaders[0]
}

func TestOtherFoundersServeNothingAndSpareTheData(t *testing.T) {
	for _, before := range []int{1, 2, 3, 5} {
		for _, after := range []int{1, 2, 3, 5} {
			if before == after {
				continue
			}
			t.Run(fmt.Sprint(before, " to ", after), func(t *testing.T) {
				runMachines(t, before, func(t *testing.T, m *machines) {
					m.boot(m.names...)
					require.Nil(t, m.leader().put("x"))
					m.halt(m.names...)

					// The new servers start first, so that nobody can tell them of the old cluster.
					m.names = firstNames(after)
					old, added := m.names[:min(before, after)], m.names[min(before, after):]
					m.boot(added...)
					require.Empty(t, m.leaders())

					m.boot(old...)
					advanceTime(catchUpWait)
					require.Empty(t, m.leaders())
					for _, id := range old {
						require.ErrorContains(t, m.servers[id].stop(), "--peers adds and removes no member")
					}
					m.halt(added...)

					m.names = firstNames(before)
					m.boot(m.names...)
					require.Nil(t, m.leader().put("y"))
					require.True(t, m.leader().holds(t, "x"))
				})
			})
		}
	}
}

func TestOnlyAServerWithDataNamesTheSizeToRestore(t *testing.T) {
	runMachines(t, 1, func(t *testing.T, m *machines) {
		for _, size := range []int{1, 3, 5} {
			m.names = firstNames(size)
			m.boot(m.names...)
			advanceTime(catchUpWait)
			m.halt(m.names...)
		}
		require.ErrorContains(t, m.servers["n1"].stop(), "senkei compose --nodes 1")
		require.ErrorContains(t, m.servers["n2"].stop(), "has stored no data")
	})
}

func TestNewServersFoundNoClusterBesideAnyRunningOne(t *testing.T) {
	for _, sole := range firstNames(3) {
		runMachines(t, 0, func(t *testing.T, m *machines) {
			m.names = []raft.ID{sole}
			m.boot(sole)

			m.names = firstNames(3)
			m.boot(slices.DeleteFunc(firstNames(3), func(id raft.ID) bool { return id == sole })...)
			require.Equal(t, sole, m.leader().is().ID)
			require.Contains(t, m.log.String(), "missing=["+string(sole)+"]")
		})
	}
}

func TestAWipedMajorityWaitsForTheIntactMember(t *testing.T) {
	runMachines(t, 3, func(t *testing.T, m *machines) {
		m.boot(m.names...)
		m.halt(m.names...)
		delete(m.servers, "n1")
		delete(m.servers, "n2")

		m.boot("n1", "n2")
		require.Empty(t, m.leaders())
	})
}

func TestFoundersStartInAnyOrderAndThenNeedOnlyAMajority(t *testing.T) {
	for _, order := range [][]raft.ID{{"n1", "n2", "n3"}, {"n3", "n2", "n1"}, {"n3", "n1", "n2"}} {
		runMachines(t, 3, func(t *testing.T, m *machines) {
			// The founders need not all run at once.
			m.boot(order[0])
			m.boot(order[1])
			m.halt(order[0])
			m.boot(order[2])
			require.Nil(t, m.leader().put("x"))

			m.halt(order[1:]...)
			m.boot(order[:2]...)
			require.Nil(t, m.leader().put("y"))
			require.True(t, m.leader().holds(t, "x"))
		})
	}
}

// Earlier releases founded a cluster with a majority, so a working cluster may never have met one of its founders.
func TestAClusterThatHasElectedWaitsForNoFounder(t *testing.T) {
	runMachines(t, 5, func(t *testing.T, m *machines) {
		withDisks := m.adjust
		m.adjust = nil
		m.boot("n1", "n2", "n3")
		require.Nil(t, m.leader().put("x"))
		m.halt("n1", "n2", "n3")

		m.adjust = withDisks
		m.boot("n1", "n2", "n4")
		require.Nil(t, m.leader().put("y"))
		require.True(t, m.leader().holds(t, "x"))
	})
}

func TestAnyPeersAreAcceptedOnceTheMembersHaveChanged(t *testing.T) {
	for name, peers := range map[string]int{"the founders": 3, "the members": 4} {
		t.Run(name, func(t *testing.T) {
			runMachines(t, 3, func(t *testing.T, m *machines) {
				m.boot(firstNames(4)...)
				m.halt("n3") // its log will still list the founders
				advanceTime(3 * time.Second)

				add := raft.Change{Kind: raft.AddServer, Server: raft.Server{ID: "n4", Addr: "n4"}}
				require.Nil(t, m.leader().Do(t.Context(), replica.Request{Change: &add}).Err)
				advanceTime(3 * time.Second)
				m.halt("n1", "n2", "n4")

				m.names = firstNames(peers)
				m.boot(firstNames(4)...)
				advanceTime(catchUpWait)
				for _, s := range m.servers {
					require.True(t, s.runs())
					require.Len(t, s.is().Configuration.Servers, 4)
				}
			})
		})
	}
}
