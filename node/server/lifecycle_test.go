package server

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/node/raft"
	"senkei/node/replica"
	"senkei/node/storage"
	"senkei/node/storage/memory"
	"senkei/node/transport"
)

// noteCloses records when a server's listeners and storage are closed. The one named by fails returns an error.
func noteCloses(cfg *Config, closed *lines, fails string) {
	note := func(name string, err error) error {
		_, _ = io.WriteString(closed, name+" ")
		if name == fails {
			return errors.New("cannot close " + name)
		}
		return err
	}
	cfg.Clients, cfg.Peers = notedListener{cfg.Clients, "clients", note}, notedListener{cfg.Peers, "peers", note}
	cfg.Storage = notedStore{cfg.Storage, note}
}

type notedListener struct {
	net.Listener
	name string
	note func(name string, err error) error
}

func (l notedListener) Close() error { return l.note(l.name, l.Listener.Close()) }

type notedStore struct {
	storage.Store
	note func(name string, err error) error
}

func (s notedStore) Close() error { return s.note("storage", s.Store.Close()) }

type unfoundable struct{ storage.Store }

func (unfoundable) Bootstrap(replica.Disk) error { return errDisk }

func TestFailedStartClosesResources(t *testing.T) {
	for says, c := range map[string]struct {
		spoil func(*Config)
		want  string
	}{
		"no founder":    {func(c *Config) { c.Bootstrap = voters("n2") }, `server "n1" is not among those that the cluster begins with`},
		"a learner":     {func(c *Config) { c.Bootstrap.Servers[0].Learner = true }, `server "n1" is not among those`},
		"no founding":   {func(c *Config) { c.Storage = unfoundable{c.Storage} }, errDisk.Error()},
		"no reading":    {func(c *Config) { c.Storage = unreadable{memory.New()} }, errDisk.Error()},
		"no replica":    {func(c *Config) { c.Replica.RequestTimeout = 0 }, "the request timeout"},
		"no credential": {func(c *Config) { c.PeerSecurity = &transport.Security{} }, "TLS between servers needs a certificate"},
	} {
		t.Run(says, func(t *testing.T) {
			runVirtual(t, 2, func(t *testing.T, v *virtualCluster) {
				var closed lines
				cfg := v.config("n1", memory.New())
				c.spoil(&cfg)
				noteCloses(&cfg, &closed, "")
				_, err := New(cfg)
				require.ErrorContains(t, err, c.want)
				for _, name := range []string{"clients", "peers", "storage"} {
					require.Contains(t, closed.String(), name)
				}
			})
		})
	}
}

func TestBootstrapNeedsBlankDiskAndConfiguration(t *testing.T) {
	founded := func(s *memory.Store) { require.NoError(t, s.Bootstrap(replica.Founding(voters("n1", "n7")))) }
	voted := func(s *memory.Store) {
		require.NoError(t, s.Persist([]replica.Persist{{Hard: &raft.HardState{Term: 5, Vote: "n7"}}}))
	}
	for says, c := range map[string]struct {
		before    func(*memory.Store)
		bootstrap raft.Configuration
		want      raft.Configuration
		term      uint64
	}{
		"a founder":                    {func(*memory.Store) {}, voters("n1", "n2"), voters("n1", "n2"), 1},
		"one that waits to be added":   {func(*memory.Store) {}, raft.Configuration{}, raft.Configuration{}, 0},
		"a member with other founders": {founded, voters("n2", "n3"), voters("n1", "n7"), 1},
		"one that has only voted":      {voted, voters("n1", "n2"), raft.Configuration{}, 5},
	} {
		t.Run(says, func(t *testing.T) {
			runVirtual(t, 0, func(t *testing.T, v *virtualCluster) {
				disk := memory.New()
				c.before(disk)
				v.adjust = func(cfg *Config) { cfg.Storage, cfg.Bootstrap = disk, c.bootstrap }
				status, running := v.idle("n1").Status()
				require.True(t, running)
				require.Equal(t, c.term, status.Term)
				require.ElementsMatch(t, c.want.Servers, status.Configuration.Servers)
				disk.PowerLoss(0)
				found, err := disk.Load()
				require.NoError(t, err)
				require.ElementsMatch(t, c.want.Servers, found.Base.Configuration.Servers)
			})
		})
	}
}

// answer reads the status and body of an HTTP response.
func answer(t *testing.T, conn net.Conn) (int, string) {
	resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
	require.NoError(t, err)
	body, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	return resp.StatusCode, string(body)
}

func TestTokenAndClusterNameAreEnforced(t *testing.T) {
	runVirtual(t, 3, func(t *testing.T, v *virtualCluster) {
		v.adjust = func(cfg *Config) { cfg.Token, cfg.Cluster = "secret", "here" }
		s := v.start("n1", newVirtualDisk())
		for authorization, want := range map[string]int{"wrong": http.StatusUnauthorized, "secret": http.StatusOK} {
			status, _ := answer(t, v.ask("n1", "GET /metrics HTTP/1.1\r\nHost: n1\r\nAuthorization: Bearer "+authorization+"\r\n\r\n"))
			require.Equal(t, want, status)
		}
		v.startBareTransport(transport.Config{ID: "n2", Cluster: "here", ClientAddr: "of n2", Peers: map[raft.ID]string{"n1": "n1"}})
		v.startBareTransport(transport.Config{ID: "n3", ClientAddr: "of n3", Peers: map[raft.ID]string{"n1": "n1"}})
		advanceTime(0)
		require.Equal(t, "of n2", s.ClientAddr("n2"))
		require.Empty(t, s.ClientAddr("n3"))
	})
}

func TestShutdownOrder(t *testing.T) {
	for _, fails := range []string{"", "clients", "peers", "storage"} {
		runVirtual(t, 1, func(t *testing.T, v *virtualCluster) {
			var closed, log lines
			v.adjust = func(cfg *Config) { noteCloses(cfg, &closed, fails); cfg.Log = log.logger() }
			s := v.startAll()[0]
			began := time.Now()
			if err := s.stop(); fails == "" {
				require.NoError(t, err)
				require.Contains(t, log.String(), "msg=stopped")
			} else {
				require.ErrorContains(t, err, "cannot close "+fails)
				require.NotContains(t, log.String(), "msg=stopped")
			}
			require.Equal(t, "clients peers storage ", closed.String())
			require.Zero(t, time.Since(began))
			require.False(t, s.runs())
		})
	}
}

func TestRunReturnsFirstError(t *testing.T) {
	for want, fail := range map[string]func(virtualServer){
		"disk failed: " + errDisk.Error():         func(s virtualServer) { s.store.failed <- errDisk },
		"serve clients: " + net.ErrClosed.Error(): func(s virtualServer) { _ = s.cfg.Clients.Close() },
	} {
		runVirtual(t, 1, func(t *testing.T, v *virtualCluster) {
			var closed lines
			v.adjust = func(cfg *Config) { noteCloses(cfg, &closed, "storage") }
			s := v.startAll()[0]
			fail(s)
			advanceTime(0)
			require.False(t, s.runs())
			require.Contains(t, closed.String(), "peers storage")
			require.ErrorContains(t, s.stop(), want)
			require.NotContains(t, s.stop().Error(), "cannot close")
		})
	}
}

func TestShutdownAnswersRequestsAndDropsSlowClients(t *testing.T) {
	runVirtual(t, 3, func(t *testing.T, v *virtualCluster) {
		s := v.start("n1", newVirtualDisk())
		const put = "PUT /kv/k?forward=true HTTP/1.1\r\nHost: n1\r\nContent-Length: 1\r\n\r\nv"
		quick, slow := v.ask("n1", put), v.ask("n1", put)
		advanceTime(0)
		began := time.Now()
		go func() { _ = s.stop() }()
		time.Sleep(stopTimeout / 2)
		status, body := answer(t, quick)
		require.Equal(t, http.StatusGatewayTimeout, status)
		require.Contains(t, body, `"code":"stopping"`)
		<-s.disk.ended
		require.NoError(t, s.stop())
		require.Equal(t, stopTimeout, time.Since(began))
		_, err := slow.Read(make([]byte, 1))
		require.ErrorIs(t, err, io.EOF)
	})
}

func TestOnlyLeaderWaitsForTransferAtShutdown(t *testing.T) {
	runVirtual(t, 3, func(t *testing.T, v *virtualCluster) {
		var log lines
		v.adjust = func(cfg *Config) { cfg.Log = log.logger() }
		servers := v.startAll()
		began, term := time.Now(), servers[0].is().Term
		require.NoError(t, servers[0].stop())
		advanceTime(0)
		require.Less(t, time.Since(began), electionTimeout/4)
		follower := servers[1]
		if follower.is().Role == raft.Leader {
			follower = servers[2]
		}
		require.Equal(t, term+1, follower.is().Term)
		require.NotContains(t, []raft.ID{raft.None, servers[0].is().ID}, follower.is().Leader)

		advanceTime(time.Second)
		began = time.Now()
		require.NoError(t, follower.stop())
		require.Zero(t, time.Since(began))
		require.NotContains(t, log.String(), "stops as the leader")
	})
}

func TestALeaderGivesUpHandingOverAfterTwoElectionTimeouts(t *testing.T) {
	runVirtual(t, 1, func(t *testing.T, v *virtualCluster) {
		var log lines
		v.adjust = func(cfg *Config) { cfg.Log = log.logger() }
		s := v.idle("n1")
		s.status.Store(&replica.Status{Role: raft.Leader})
		began := time.Now()
		s.handOver()
		require.Equal(t, 2*electionTimeout, time.Since(began))
		require.Contains(t, log.String(), `msg="stops as the leader" because=timeout`)
	})
}

func TestAServerThatIsStoppedBeforeItRunsEndsCleanly(t *testing.T) {
	runVirtual(t, 1, func(t *testing.T, v *virtualCluster) {
		s, err := New(v.config("n1", memory.New()))
		require.NoError(t, err)
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		require.NoError(t, s.Run(ctx))
	})
}
