package server

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/node/limits"
	"senkei/node/raft"
	"senkei/node/replica"
	"senkei/node/storage/memory"
	"senkei/node/transport"
)

// identityOf builds an identity from disks such as "n1=A n2=B".
func identityOf(clusterID, disks string) identity {
	parsed := identity{clusterID: clusterID, disks: map[raft.ID]string{}}
	for _, pair := range strings.Fields(disks) {
		id, disk, _ := strings.Cut(pair, "=")
		parsed.disks[raft.ID(id)] = disk
	}
	return parsed
}

// The receiver is n1 of the cluster "ours", whose members are n1, n2 and n3. It knows the disks n1=A and n2=B.
func TestARefusedHandshakeLeavesNoTrace(t *testing.T) {
	runVirtual(t, 1, func(t *testing.T, v *virtualCluster) {
		s := withDisks(v)
		disks := s.cfg.Disks
		disks.ClusterID, disks.Own, disks.Others["n2"] = "ours", "A", "B"
		before := disks.identity("n1")

		// Nor may a stranger's claim of lost entries stop us.
		stranger := transport.Memory{ClusterID: "other", Own: "C", Disks: `{"n4":"D"}`, Term: 9, Acknowledged: 99}
		require.ErrorContains(t, s.checkHandshake("n3", stranger), "different clusters")
		require.Empty(t, s.dataLoss)
		require.Equal(t, before, disks.identity("n1"))
		require.Empty(t, s.generations, "a refused server has no say in the command format")
	})
}

// Whichever founders began under the wrong name, all three end in one cluster once it is corrected.
func TestFoundersMeetOnceTheClusterNameIsCorrected(t *testing.T) {
	for name, wrong := range map[string][]raft.ID{"one": {"n3"}, "a majority": {"n1", "n2"}} {
		t.Run(name, func(t *testing.T) {
			runVirtual(t, 3, func(t *testing.T, v *virtualCluster) {
				dirs := map[raft.ID]string{"n1": t.TempDir(), "n2": t.TempDir(), "n3": t.TempDir()}
				names := map[raft.ID]string{}
				for _, id := range wrong {
					names[id] = "typo"
				}
				v.adjust = func(cfg *Config) {
					cfg.Disks, cfg.Cluster = openDisks(t, dirs[cfg.Replica.ID]), cmp.Or(names[cfg.Replica.ID], "prod")
				}
				var servers []virtualServer
				for _, id := range v.names {
					servers = append(servers, v.start(id, newVirtualDisk()))
				}
				advanceTime(3 * time.Second)

				clear(names)
				for i, s := range servers {
					if slices.Contains(wrong, s.is().ID) {
						require.NoError(t, s.stop())
						servers[i] = v.start(s.is().ID, virtualDiskOf(s.store.Clone()))
					}
				}
				advanceTime(3 * time.Second)

				for _, s := range servers {
					require.NotEqual(t, raft.None, s.is().Leader)
					require.Equal(t, servers[0].is().Leader, s.is().Leader)
					require.Equal(t, servers[0].ClusterID(), s.ClusterID())
				}
			})
		})
	}
}

func TestAWipedSoleFounderStopsForGoodWhenAMemberReturns(t *testing.T) {
	runVirtual(t, 1, func(t *testing.T, v *virtualCluster) {
		dirs := map[raft.ID]string{"n1": t.TempDir(), "n2": t.TempDir()}
		v.adjust = func(cfg *Config) { cfg.Disks = openDisks(t, dirs[cfg.Replica.ID]) }
		founder, member := v.startAll()[0], v.start("n2", newVirtualDisk())
		add := raft.Change{Kind: raft.AddServer, Server: raft.Server{ID: "n2", Addr: "n2"}}
		require.Nil(t, founder.Do(t.Context(), replica.Request{Change: &add}).Err)
		advanceTime(3 * time.Second)
		require.NoError(t, member.stop())
		require.NoError(t, founder.stop())

		// Without a witness, the founder cannot know. But its cluster ID shows the split.
		dirs["n1"] = t.TempDir()
		wiped := v.startAll()[0]
		require.Nil(t, wiped.put("x"))
		require.NotEqual(t, member.ClusterID(), wiped.ClusterID())

		member = v.start("n2", virtualDiskOf(member.store.Clone()))
		advanceTime(3 * time.Second)
		require.ErrorContains(t, wiped.stop(), "it had another disk before")
		require.NoError(t, member.stop())

		_, err := New(v.config("n1", wiped.store.Clone()))
		require.ErrorContains(t, err, "it had another disk before")
	})
}

func TestABlankServerBelongsToTheFirstClusterThatAddsIt(t *testing.T) {
	runVirtual(t, 1, func(t *testing.T, v *virtualCluster) {
		v.adjust = func(cfg *Config) { cfg.Disks = openDisks(t, t.TempDir()) }
		s := v.idle("spare")

		former := transport.Memory{ClusterID: "a", Own: "S", Yours: "old", Unlisted: true}
		require.ErrorContains(t, s.checkHandshake("s1", former), "has not added it")
		former.Unlisted = false // as a leftover server without a leader would say
		require.ErrorContains(t, s.checkHandshake("s1", former), "different clusters")
		require.NoError(t, s.checkHandshake("p1", transport.Memory{ClusterID: "b", Own: "P", Disks: `{"p2":"Q"}`}))
		require.ErrorContains(t, s.checkHandshake("s1", former), "different clusters")
		require.ErrorContains(t, s.checkHandshake("p2", transport.Memory{ClusterID: "b", Own: "wiped"}), "another disk")
		require.Empty(t, s.dataLoss)
	})
}

func TestAServerRefusesTheDirectoryOfItsPeer(t *testing.T) {
	runVirtual(t, 2, func(t *testing.T, v *virtualCluster) {
		cfg := v.config("n2", memory.New())
		require.NoError(t, cfg.Storage.Bootstrap(replica.Founding(cfg.Bootstrap)))
		cfg.Disks = openDisks(t, t.TempDir())
		cfg.Disks.Others["n2"] = "B"
		_, err := New(cfg)
		require.ErrorContains(t, err, "belongs to another server")
	})
}

func TestAWipedMajorityStopsBeforeItElectsALeader(t *testing.T) {
	runVirtual(t, 3, func(t *testing.T, v *virtualCluster) {
		v.adjust = func(cfg *Config) { cfg.Disks = openDisks(t, t.TempDir()) }
		servers := v.startAll()
		wiped := servers[1:]
		for _, s := range wiped {
			require.NoError(t, s.stop())
		}
		advanceTime(5 * time.Second) // the survivor now redials at its slowest

		for i, s := range wiped {
			wiped[i] = v.start(s.is().ID, newVirtualDisk())
		}
		advanceTime(time.Millisecond)
		require.False(t, wiped[0].runs() || wiped[1].runs())
		require.True(t, servers[0].runs())
	})
}

func TestAWipedServerDoesNotFoundAClusterOfItsOwn(t *testing.T) {
	runVirtual(t, 3, func(t *testing.T, v *virtualCluster) {
		v.adjust = func(cfg *Config) { cfg.Disks = openDisks(t, t.TempDir()) }
		wiped := v.startAll()[0]
		require.NoError(t, wiped.stop())
		advanceTime(5 * time.Second)

		v.names = []raft.ID{wiped.is().ID}
		wiped = v.start(v.names[0], newVirtualDisk())
		require.NotNil(t, wiped.put("x"))
		require.ErrorContains(t, wiped.stop(), "it had another disk before")
	})
}

func TestAHandshakeHasRoomForTheMembersOfAnOldCluster(t *testing.T) {
	known := identityOf("ours", "z=Z")
	for i := range 1000 {
		known.disks[raft.ID(fmt.Sprintf("former%d", i))] = strings.Repeat("D", 26)
	}
	encoded := known.encodeDisks(voters("z"))
	require.LessOrEqual(t, len(encoded), limits.HelloBytesMax/2)
	require.Contains(t, encoded, `"z":"Z"`)
}

func TestACopyOfAMemberAtAnotherAddressGetsNoEntries(t *testing.T) {
	runVirtual(t, 3, func(t *testing.T, v *virtualCluster) {
		v.adjust = func(cfg *Config) { cfg.Disks = openDisks(t, t.TempDir()) }
		servers := v.startAll()
		leader, original := servers[0], servers[1]
		require.NoError(t, original.stop())

		v.adjust = func(cfg *Config) {
			require.NoError(t, cfg.Peers.Close())
			cfg.Disks, cfg.Peers, cfg.PeerAdvertise = original.cfg.Disks, v.network.Listen("elsewhere"), "elsewhere"
		}
		backup := v.start(original.is().ID, virtualDiskOf(original.store.Clone()))
		require.Nil(t, leader.put("x"))
		advanceTime(5 * time.Second)
		require.Equal(t, original.is().LastIndex, backup.is().LastIndex)
	})
}
