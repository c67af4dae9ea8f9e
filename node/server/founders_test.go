package server

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/node/kv"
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

// requireRefusal checks that a server refuses clients, stops it, and checks that it has given the advice.
func (m *machines) requireRefusal(id raft.ID, advice string) {
	m.t.Helper()
	s := m.servers[id]
	stale := replica.Request{Read: &replica.Read{Query: kv.Query{Key: "x"}, Consistency: replica.Stale}}
	require.NotNil(m.t, s.Do(m.t.Context(), stale).Err)
	require.True(m.t, s.put("refused").Definite)

	said := m.log.String()
	if err := s.stop(); err != nil {
		said = err.Error()
	}
	require.Contains(m.t, said, advice)
}

// change has the leader add or remove a server.
func (m *machines) change(kind raft.ChangeKind, id raft.ID) {
	m.t.Helper()
	change := raft.Change{Kind: kind, Server: raft.Server{ID: id, Addr: string(id)}}
	require.Nil(m.t, m.leader().Do(m.t.Context(), replica.Request{Change: &change}).Err)
	advanceTime(3 * time.Second)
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
					advanceTime(10 * time.Second)
					require.Empty(t, m.leaders())
					for _, id := range old {
						m.requireRefusal(id, fmt.Sprint("senkei compose --nodes ", before))
					}
					m.halt(m.names...)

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
			m.halt(m.names...)
		}
		m.requireRefusal("n1", "senkei compose --nodes 1")
		m.requireRefusal("n2", "n2 holds no data")
		require.NotContains(t, m.log.String(), "senkei compose --nodes 3")
	})
}

// foundAfresh checks that every server advises deleting all directories, and that the cluster then serves.
func (m *machines) foundAfresh() {
	m.t.Helper()
	require.Empty(m.t, m.leaders())
	said := m.log.String()
	for _, id := range m.names {
		if err := m.servers[id].stop(); err != nil {
			said += err.Error()
		}
	}
	for _, id := range m.names {
		require.Contains(m.t, said, "The directory of "+string(id)+" holds no data. If the cluster has never served")
	}
	require.NotContains(m.t, said, "which one has your data")

	clear(m.servers)
	m.boot(m.names...)
	require.Nil(m.t, m.leader().put("x"))
}

func TestAMistypedFounderGetsAdviceThatWorks(t *testing.T) {
	runMachines(t, 3, func(t *testing.T, m *machines) {
		m.boot("n1", "n2")
		m.names = firstNames(4)
		m.boot("n3")
		m.halt("n3")
		before := m.log.String()

		m.names = firstNames(3)
		m.boot("n3")
		require.NotRegexp(t, "missing=.*n4", strings.TrimPrefix(m.log.String(), before))
		m.foundAfresh()
	})
}

func TestAWipeDuringTheFoundingGetsAdviceThatWorks(t *testing.T) {
	runMachines(t, 3, func(t *testing.T, m *machines) {
		m.boot("n1", "n2")
		m.halt("n1", "n2")
		delete(m.servers, "n2")

		// n3 meets the new disk of n2, and n1 remembers the old one.
		m.boot("n2", "n3")
		m.boot("n1")
		m.foundAfresh()
	})
}

func TestAServerThatHasSeenAnElectionNeverClaimsToHoldNoData(t *testing.T) {
	runMachines(t, 3, func(t *testing.T, m *machines) {
		m.boot(m.names...)
		m.halt("n2")
		delete(m.servers, "n2")
		before := m.log.String()

		m.boot("n2")
		require.ErrorContains(t, m.servers["n2"].stop(), "remove the server from the cluster")
		require.NotRegexp(t, "n[13] holds no data", strings.TrimPrefix(m.log.String(), before))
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

				m.change(raft.AddServer, "n4")
				m.halt("n1", "n2", "n4")

				// No leader can tell n3 of the change for a long time, and then none is elected without n3.
				m.names = firstNames(peers)
				m.boot("n3")
				advanceTime(time.Minute)
				m.boot("n2", "n4")
				require.Nil(t, m.servers["n3"].put("x"))
				require.Len(t, m.servers["n3"].is().Configuration.Servers, 4)
			})
		})
	}
}

func TestAFollowerWithOtherFoundersExitsOnceItHasCaughtUp(t *testing.T) {
	runMachines(t, 3, func(t *testing.T, m *machines) {
		m.boot(m.names...)
		m.halt("n3")

		m.names = firstNames(4)
		m.boot("n3")
		require.ErrorContains(t, m.servers["n3"].stop(), "--peers adds and removes no member")
		require.Nil(t, m.leader().put("x"))
	})
}

// The follower applies many entries of the current term before it reaches the change.
func TestAFollowerFarBehindAChangeOfMembersServes(t *testing.T) {
	runMachines(t, 3, func(t *testing.T, m *machines) {
		m.boot(firstNames(4)...)
		m.halt("n3")
		advanceTime(3 * time.Second)
		large := kv.Command{Op: kv.Put, Key: "x", Value: strings.Repeat("v", 100_000)}
		for range 50 {
			require.Nil(t, m.leader().Do(t.Context(), replica.Request{Command: large}).Err)
		}
		m.change(raft.AddServer, "n4")

		m.names = firstNames(4)
		m.boot("n3")
		require.True(t, m.servers["n3"].holds(t, "x"))
	})
}

// compactEagerly makes the servers drop all but the last few entries of their logs.
func (m *machines) compactEagerly() {
	withDisks := m.adjust
	m.adjust = func(cfg *Config) {
		withDisks(cfg)
		cfg.Replica.SnapshotMargin = 4
	}
}

// compactMembers writes until the leader's log has lost all changes of members.
func (m *machines) compactMembers() {
	for range 30 {
		require.Nil(m.t, m.leader().put("x"))
	}
	advanceTime(3 * time.Second)
	status := m.leader().is()
	require.Greater(m.t, status.FirstIndex, status.ConfigurationIndex)
}

func TestASoleMemberAcceptsOnlyFormerMembersAsPeers(t *testing.T) {
	for name, c := range map[string]struct {
		founders, everMembers int
		leaveAlone            func(m *machines)
	}{
		"moved": {1, 1, func(m *machines) {
			m.halt("n1")
			adjust := m.adjust
			m.adjust = func(cfg *Config) {
				adjust(cfg)
				cfg.PeerAdvertise = "elsewhere"
			}
			m.boot("n1")
			m.adjust = adjust
		}},
		"grown and shrunk": {1, 2, func(m *machines) {
			m.boot("n2")
			m.change(raft.AddServer, "n2")
			m.change(raft.RemoveServer, "n2")
			m.halt("n2")
		}},
		"shrunk": {3, 3, func(m *machines) {
			m.change(raft.RemoveServer, "n2")
			m.change(raft.RemoveServer, "n3")
			m.halt("n2", "n3")
		}},
		"recovered": {3, 3, func(m *machines) {
			m.halt(m.names...)
			survivor := m.servers["n1"]
			survivor.store = virtualDiskOf(survivor.store.Clone())
			_, err := ForceNewCluster(raft.Server{ID: "n1"}, survivor.store, openDisks(m.t, m.dirs["n1"]))
			require.NoError(m.t, err)
			m.servers["n1"] = survivor
			m.boot("n1")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			runMachines(t, c.founders, func(t *testing.T, m *machines) {
				m.compactEagerly()
				m.boot(m.names...)
				c.leaveAlone(m)
				m.compactMembers()
				m.halt("n1")

				m.names = firstNames(c.everMembers + 1)
				m.boot("n1")
				require.ErrorContains(t, m.servers["n1"].stop(), "--peers adds and removes no member")

				for _, size := range []int{c.everMembers, 1} {
					m.names = firstNames(size)
					m.boot("n1")
					require.True(t, m.leader().holds(t, "x"))
					m.halt("n1")
				}
			})
		})
	}
}

// An earlier release recorded no members, and may have compacted them away.
func TestASoleMemberThatHasForgottenItsFoundersAcceptsThem(t *testing.T) {
	runMachines(t, 2, func(t *testing.T, m *machines) {
		m.compactEagerly()
		m.boot(m.names...)
		m.change(raft.RemoveServer, "n2")
		m.compactMembers()
		m.halt(m.names...)

		m.dirs["n1"] = t.TempDir()
		m.boot("n1")
		require.True(t, m.leader().holds(t, "x"))
	})
}
