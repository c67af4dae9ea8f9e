package server

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/testlevel"
	"senkei/node/api"
	"senkei/node/kv"
	"senkei/node/raft"
	"senkei/node/replica"
	"senkei/node/storage"
	"senkei/node/storage/memory"
	"senkei/node/transport"
)

func openDisks(t *testing.T, dir string) *Disks {
	disks, err := OpenDisks(dir)
	require.NoError(t, err)
	return disks
}

// clusterWithDiskNames starts three servers with named disks, writes a value, and stops one follower.
func clusterWithDiskNames(t *testing.T) (c *cluster, follower *node, before storage.Store) {
	c = &cluster{t: t, founders: 3}
	c.open = func() *Disks { return openDisks(t, t.TempDir()) }
	c.start(memories(3)...)
	follower = c.follower()
	client := c.leader().client(t, api.Options{})
	put := func(value string) {
		_, err := client.Put(t.Context(), "x", value)
		require.NoError(t, err)
		require.Eventually(t, func() bool {
			leader, _ := c.leader().server.Status()
			follows, _ := follower.server.Status()

			// The follower can apply an entry before the leader has seen its acknowledgement.
			hasAcknowledged := false
			for _, p := range leader.Peers {
				hasAcknowledged = hasAcknowledged || p.ID == follower.id && p.Match == leader.LastIndex
			}
			return hasAcknowledged && follows.Applied == leader.LastIndex
		}, waitMax, time.Millisecond)
	}
	put("1")
	require.NoError(t, follower.stop())
	before = follower.storage.(*memory.Store).Clone()
	c.restart(follower)
	put("2")
	require.NoError(t, follower.stop())
	return c, follower, before
}

func (c *cluster) refuses(n *node, why string) {
	select {
	case err := <-n.ended:
		n.ended <- err
		require.ErrorContains(c.t, err, why)
		require.ErrorContains(c.t, err, "bring the disk back, or remove the server from the cluster and add a new one")
	case <-time.After(waitMax):
		require.Fail(c.t, "it goes on")
	}
	n.stop = nil
	require.Eventually(c.t, func() bool {
		return strings.Contains(c.leader().server.Refusal(n.id), why)
	}, waitMax, time.Millisecond, "the leader shows it")
}

func TestAServerWithAnEmptyDiskNeitherServesNorVotes(t *testing.T) {
	testlevel.Slow(t, testlevel.Cluster)
	c, n, _ := clusterWithDiskNames(t)
	n.storage, n.disks = memory.New(), c.open()
	c.restart(n)
	c.refuses(n, "it had another disk before")
}

func TestServerWithLostEntriesNeitherServesNorVotes(t *testing.T) {
	testlevel.Slow(t, testlevel.Cluster)
	c, n, before := clusterWithDiskNames(t)
	n.storage = before
	c.restart(n)
	c.refuses(n, "it had acknowledged entry")

	restarted := &Server{cfg: Config{Disks: openDisks(t, filepath.Dir(n.disks.path))}}
	require.ErrorContains(t, restarted.loadIdentity(replica.Disk{}), "it had acknowledged entry")
}

func TestAServerThatKeepsItsDiskGoesOn(t *testing.T) {
	c, n, _ := clusterWithDiskNames(t)
	c.restart(n)
	require.Eventually(t, func() bool {
		s, running := n.server.Status()
		leader, _ := c.leader().server.Status()
		return running && s.Applied == leader.Applied
	}, waitMax, time.Millisecond)
}

func TestTheNamesOfDisksOutliveTheProcess(t *testing.T) {
	dir := t.TempDir()
	first := openDisks(t, dir)
	require.NotEqual(t, first.Own, openDisks(t, t.TempDir()).Own)
	require.Equal(t, first.Own, openDisks(t, dir).Own)
	require.NoError(t, first.adopt("n1", identityOf("b", "n2=two")))
	require.NoError(t, first.adopt("n1", identityOf("a", "n1=other n2=new n3=three")))
	require.NoError(t, first.adopt("n1", identityOf("c", "n3=three")))
	for _, d := range []*Disks{first, openDisks(t, dir)} {
		require.Equal(t, "a", d.ClusterID)
		require.Equal(t, first.Own, d.Own)
		require.Equal(t, map[raft.ID]string{"n2": "two", "n3": "three"}, d.Others)
	}
}

func TestNamesThatCannotBeReadOrWrittenStopTheStart(t *testing.T) {
	damaged, unreadable := t.TempDir(), t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(damaged, disksFile), []byte(`{"own":"o`), 0o600))
	require.NoError(t, os.Mkdir(filepath.Join(unreadable, disksFile), 0o700))
	for _, dir := range []string{damaged, unreadable, filepath.Join(damaged, "missing")} {
		_, err := OpenDisks(dir)
		require.ErrorContains(t, err, "read the names of disks: ")
	}
}

func TestFailedDiskNameWriteIsRetried(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the test needs a file that cannot be synced, as the null device of Linux")
	}
	dir := t.TempDir()
	d, next := openDisks(t, dir), filepath.Join(dir, disksFile+".next")
	require.NoError(t, os.Symlink(os.DevNull, next))
	require.Error(t, d.adopt("n1", identityOf("", "n2=two")))
	require.Equal(t, d.Own, openDisks(t, dir).Own)
	require.NoError(t, os.Remove(next))
	require.NoError(t, d.adopt("n1", identityOf("", "n2=two")))
	require.Equal(t, "two", openDisks(t, dir).Others["n2"])
}

// withDisks returns an idle n1 with the disk "mine", whose log ends with entry 10 in term 5.
func withDisks(v *virtualCluster) *Server {
	disks := openDisks(v.t, v.t.TempDir())
	disks.Own = "mine"
	v.adjust = func(cfg *Config) { cfg.Disks = disks }
	s := v.idle("n1")
	s.status.Store(&replica.Status{Term: 5, LastIndex: 10, Configuration: voters("n1", "n2", "n3")})
	return s
}

func TestHandshakeDetectsDataLoss(t *testing.T) {
	const lacks = "its log ends with 10 in term 5"
	for says, c := range map[string]struct {
		told      transport.Memory
		meanwhile func(*Server) // runs while the server waits for its status
		waits     time.Duration
		forgot    string
	}{
		"by a stranger":                     {told: transport.Memory{}},
		"its own disk":                      {told: transport.Memory{Yours: "mine"}},
		"its last entry":                    {told: transport.Memory{Term: 5, Acknowledged: 10}},
		"more by an earlier leader":         {told: transport.Memory{Term: 4, Acknowledged: 11}},
		"nothing by a later leader":         {told: transport.Memory{Term: 6}},
		"an entry that it lacks":            {told: transport.Memory{Term: 5, Acknowledged: 11}, waits: statusLagMax, forgot: lacks},
		"an entry in a term that it missed": {told: transport.Memory{Term: 6, Acknowledged: 1}, waits: statusLagMax, forgot: lacks},
		"what it has just acknowledged": {
			told: transport.Memory{Term: 6, Acknowledged: 11}, waits: statusLagMax,
			meanwhile: func(s *Server) { s.status.Store(&replica.Status{Term: 6, LastIndex: 11}) },
		},
	} {
		t.Run(says, func(t *testing.T) {
			runVirtual(t, 1, func(t *testing.T, v *virtualCluster) {
				s, began := withDisks(v), time.Now()
				if c.meanwhile != nil {
					time.AfterFunc(statusLagMax-1, func() { c.meanwhile(s) })
				}
				c.told.Own = "two"
				err := s.checkHandshake("n2", c.told)
				require.Equal(t, c.waits, time.Since(began))
				if c.forgot == "" {
					require.NoError(t, err)
					require.Empty(t, s.dataLoss)
					require.Equal(t, "two", s.handshakeFor("n2").Yours)
					require.ErrorContains(t, s.checkHandshake("n2", transport.Memory{Own: "new"}), "comes back with another disk")
					require.Empty(t, s.dataLoss, "that is the other's trouble")
					return
				}
				require.ErrorContains(t, err, c.forgot)
				require.Equal(t, err, s.checkHandshake("n3", transport.Memory{Own: "three"}), "it speaks with nobody any more")
				require.Len(t, s.dataLoss, 1)
				require.Equal(t, err, <-s.dataLoss)
			})
		})
	}
}

func TestConcurrentDataLossReportsStopServerOnce(t *testing.T) {
	runVirtual(t, 1, func(t *testing.T, v *virtualCluster) {
		s, refused := withDisks(v), make(chan error, 2)
		for _, from := range []raft.ID{"n2", "n3"} {
			go func() { refused <- s.checkHandshake(from, transport.Memory{Own: "theirs", Term: 6, Acknowledged: 1}) }()
		}
		require.Error(t, <-refused)
		require.Error(t, <-refused)
		require.Len(t, s.dataLoss, 1)
	})
}

func TestShutdownUnblocksHandshakes(t *testing.T) {
	for _, lost := range []*error{nil, &errDisk} {
		runVirtual(t, 1, func(t *testing.T, v *virtualCluster) {
			s := &Server{cfg: Config{Disks: openDisks(t, t.TempDir())}, generations: make(chan replica.Knows, 1), ended: make(chan struct{})}
			s.status.Store(&replica.Status{})
			time.AfterFunc(time.Millisecond, func() { s.dataLossErr.Store(lost); close(s.ended) })
			began := time.Now()
			for range 2 { // the second call finds the generations channel full
				err := s.checkHandshake("n2", transport.Memory{Own: "two", Term: 6, Acknowledged: 1})
				require.Equal(t, lost != nil, err != nil)
			}
			require.Equal(t, time.Millisecond, time.Since(began))
		})
	}
}

func TestHandshakeCarriesPerPeerMemory(t *testing.T) {
	runVirtual(t, 1, func(t *testing.T, v *virtualCluster) {
		const commands = uint64(kv.Newest)
		require.Equal(t, transport.Memory{Commands: commands}, v.idle("n1").handshakeFor("n2"))
		s := withDisks(v)
		require.NoError(t, s.checkHandshake("n2", transport.Memory{Own: "two"}))
		require.NoError(t, s.checkHandshake("n2", transport.Memory{}), "an older version does not name its disk")
		s.status.Store(&replica.Status{
			Term: 5, Commit: 9, Configuration: voters("n1", "n2", "n3"),
			Peers: []raft.PeerStatus{{ID: "n2", Match: 7, Next: 9}, {ID: "n3", Match: 8, Next: 10}},
		})

		want := transport.Memory{
			Own: "mine", Commands: commands, ClusterID: s.cfg.Disks.ClusterID, Disks: `{"n1":"mine","n2":"two"}`, Unlisted: true,
			AtListedAddr: true,
		}
		require.Equal(t, want, s.handshakeFor("n4"))
		want.Yours, want.Term, want.Acknowledged, want.Unlisted = "two", 5, 7, false
		require.Equal(t, want, s.handshakeFor("n2"))
	})
}

func TestServerLingersToReportDataLoss(t *testing.T) {
	runVirtual(t, 1, func(t *testing.T, v *virtualCluster) {
		v.adjust = func(cfg *Config) { cfg.Disks = openDisks(t, t.TempDir()) }
		v.names = append(v.names, "n2", "n3")
		s := v.start("n1", newVirtualDisk())
		dial := func(id raft.ID, yours string) *transport.Transport {
			peer, _ := v.startBareTransport(transport.Config{ID: id, Peers: map[raft.ID]string{"n1": "n1"}, Remember: func(raft.ID) transport.Memory {
				return transport.Memory{Own: "theirs", Yours: yours}
			}})
			advanceTime(0)
			return peer
		}
		began := time.Now()
		dial("n2", "old")
		require.False(t, s.runs())
		time.Sleep(600 * time.Millisecond) // longer than a server waits before it dials again
		require.Contains(t, dial("n3", "").Refusal("n1"), `"n2" reports that this server has lost Raft state: it had another disk before`)
		require.ErrorContains(t, s.stop(), "it had another disk before")
		require.Equal(t, redialWait, time.Since(began))
	})
}

func TestLeaderRefusesCommandsUnknownToPeer(t *testing.T) {
	for says, c := range map[string]struct {
		told    transport.Memory
		refused bool
	}{
		"it says nothing":        {transport.Memory{}, true},
		"it names its disk":      {transport.Memory{Own: "two"}, false},
		"it names the newest":    {transport.Memory{Commands: uint64(kv.Newest)}, false},
		"it names an older kind": {transport.Memory{Own: "two", Commands: uint64(kv.BeforeLeases)}, true},
	} {
		t.Run(says, func(t *testing.T) {
			runVirtual(t, 1, func(t *testing.T, v *virtualCluster) {
				s := v.startAll()[0]
				add := raft.Change{Kind: raft.AddServer, Server: raft.Server{ID: "n2", Addr: "n2"}}
				require.Nil(t, s.Do(t.Context(), replica.Request{Change: &add}).Err)
				v.startBareTransport(transport.Config{ID: "n2", Peers: map[raft.ID]string{"n1": "n1"}, Remember: func(raft.ID) transport.Memory { return c.told }})
				advanceTime(0)
				err := s.Do(t.Context(), replica.Request{Command: kv.Command{Op: kv.Put, Key: "k", Lease: 1000}}).Err
				require.Equal(t, c.refused, err != nil && err.Code == replica.UpgradePending, "%+v", err)
			})
		})
	}
}
