package server

import (
	"cmp"
	"fmt"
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
func TestHandshakeAdmitsOnlyServersOfOurCluster(t *testing.T) {
	for name, c := range map[string]struct {
		from             raft.ID
		clusterID, disks string
		term             uint64 // the receiver's; 5 by default
		refusal          string
		stops            bool
	}{
		"a late founder":                       {from: "n3", clusterID: "ours", disks: "n3=C"},
		"a server that joined meanwhile":       {from: "n4", clusterID: "ours", disks: "n1=A n4=D"},
		"a member that derived another ID":     {from: "n2", clusterID: "theirs", disks: "n1=A n2=B"},
		"an upgraded member that we never met": {from: "n4", clusterID: "upgraded-x", disks: "n2=B n4=D"},
		"a member of an earlier release":       {from: "n2", disks: "n2=B"},
		"a founder of an earlier release":      {from: "n3", disks: "n3=C", term: 1},

		"a stranger of an earlier release":   {from: "n4", disks: "n4=D", refusal: "sends no cluster ID"},
		"an earlier release that comes late": {from: "n3", disks: "n1=A n3=C", refusal: "sends no cluster ID"},
		"a stranger that has seen our disk":  {from: "n3", clusterID: "theirs", disks: "n1=A n3=C", refusal: "different clusters"},
		"a copy of a member's directory":     {from: "n4", clusterID: "ours", disks: "n1=A n4=B", refusal: "belongs to another server"},
		"an upgraded stranger":               {from: "n4", clusterID: "upgraded-x", disks: "n4=D", refusal: "different clusters"},
		"other founders":                     {from: "n3", clusterID: "theirs", disks: "n3=C", refusal: "different clusters"},
		"the same founders on other disks":   {from: "n3", clusterID: "ours", disks: "n2=Y n3=Z", refusal: "different clusters"},
		"a wiped member":                     {from: "n2", clusterID: "ours", disks: "n2=Y", refusal: "another disk"},

		"an accuser with a wrong disk":     {from: "n2", clusterID: "ours", disks: "n1=X n2=Y", term: 1, refusal: "another disk"},
		"an accuser that we never met":     {from: "n3", clusterID: "ours", disks: "n1=X n3=Z", refusal: "different clusters"},
		"an accuser of an earlier release": {from: "n3", disks: "n1=X n3=Z", refusal: "different clusters"},
		"an accuser with other founders":   {from: "n3", clusterID: "theirs", disks: "n1=X n3=Z", term: 1, refusal: "different clusters"},
		"an accuser that is no member":     {from: "n4", clusterID: "ours", disks: "n1=X n2=B n4=D", refusal: "different clusters"},

		"a member that knew our old disk": {from: "n2", clusterID: "ours", disks: "n1=X n2=B", refusal: "has lost Raft state", stops: true},
		"an accuser before any election":  {from: "n3", clusterID: "ours", disks: "n1=X n3=C", term: 1, refusal: "has lost Raft state", stops: true},
	} {
		t.Run(name, func(t *testing.T) {
			runVirtual(t, 1, func(t *testing.T, v *virtualCluster) {
				s := withDisks(v)
				disks := s.cfg.Disks
				disks.ClusterID, disks.Own, disks.Others["n2"] = "ours", "A", "B"
				s.status.Store(&replica.Status{Term: cmp.Or(c.term, 5), ConfigurationIndex: 1, Configuration: voters("n1", "n2", "n3")})
				before := disks.identity("n1")

				theirs := identityOf(c.clusterID, c.disks)
				m := transport.Memory{Own: theirs.disks[c.from], Yours: theirs.disks["n1"], ClusterID: c.clusterID}
				if c.clusterID != "" {
					m.Disks = theirs.encodeDisks(raft.Configuration{})
				}
				if c.refusal == "" {
					require.NoError(t, s.checkHandshake(c.from, m))
					require.Equal(t, m.Own, disks.Others[c.from])
					return
				}

				if c.term == 0 {
					m.Term, m.Acknowledged = 9, 99 // nor may a stranger's claim of lost entries stop us
				}
				require.ErrorContains(t, s.checkHandshake(c.from, m), c.refusal)
				require.Equal(t, c.stops, len(s.dataLoss) > 0)
				require.Equal(t, before, disks.identity("n1"))
				require.Empty(t, s.generations, "a refused server has no say in the command format")
			})
		})
	}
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
