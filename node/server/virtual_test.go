package server

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"senkei/node/kv"
	"senkei/node/raft"
	"senkei/node/replica"
	"senkei/node/storage"
	"senkei/node/storage/memory"
	"senkei/node/transport/transporttest"
)

// virtualDisk delays each write, and tracks the state that would survive a power cut.
type virtualDisk struct {
	*memory.Store
	left   atomic.Pointer[memory.Store]
	slower atomic.Int64 // extra nanoseconds for each write
	failed chan error
	rounds atomic.Int64 // rounds of the server's loop
	stall  atomic.Int64 // nanoseconds for which the loop stops before its next round
}

func newVirtualDisk() *virtualDisk { return virtualDiskOf(memory.New()) }

func virtualDiskOf(s *memory.Store) *virtualDisk {
	return &virtualDisk{Store: s, failed: make(chan error, 1)}
}

func (d *virtualDisk) Persist(batch []replica.Persist) error {
	time.Sleep(5*time.Millisecond + time.Duration(d.slower.Load()))
	err := d.Store.Persist(batch)
	left := d.Clone()
	left.PowerLoss(0)
	d.left.Store(left)
	return err
}

// Failed is called by the loop before each round, so tests use it to count and delay rounds.
func (d *virtualDisk) Failed() <-chan error {
	d.rounds.Add(1)
	time.Sleep(time.Duration(d.stall.Swap(0)))
	return d.failed
}

// advanceTime advances virtual time, and waits until all goroutines are blocked.
func advanceTime(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// The settings of servers on virtual time.
const (
	electionTimeout = 200 * time.Millisecond
	requestTimeout  = 2 * time.Second
)

// virtualCluster runs servers, with all their goroutines, on virtual time. Clients call them directly.
type virtualCluster struct {
	t       *testing.T
	network transporttest.Network
	names   []raft.ID     // the initial members
	lives   uint64        // incarnations of all servers so far
	adjust  func(*Config) // may be nil
}

// runVirtual runs a test on virtual time. It fails if a goroutine leaks.
func runVirtual(t *testing.T, founders int, test func(t *testing.T, v *virtualCluster)) {
	synctest.Test(t, func(t *testing.T) {
		test(t, &virtualCluster{t: t, names: []raft.ID{"n1", "n2", "n3", "n4", "n5"}[:founders]})
	})
}

type virtualServer struct {
	*Server
	store *virtualDisk
	stop  func() error // returns the result of Run, even if Run has already returned
}

func (v *virtualCluster) config(name raft.ID, disk storage.Store) Config {
	v.lives++
	cfg := Config{
		Replica: replica.Config{
			ID: name, Seed: v.lives, ElectionTimeout: electionTimeout, HeartbeatInterval: 20 * time.Millisecond, RequestTimeout: requestTimeout,
		},
		Storage: disk, Dial: v.network.Dial, PeerAdvertise: string(name), Advertise: string(name) + " for clients",
		Peers: v.network.Listen(string(name)), Clients: v.network.Listen(string(name) + " for clients"),
	}
	if slices.Contains(v.names, name) {
		cfg.Bootstrap = voters(v.names...)
	}
	if v.adjust != nil {
		v.adjust(&cfg)
	}
	return cfg
}

// voters returns a configuration in which each server's address is its name.
func voters(names ...raft.ID) raft.Configuration {
	var servers []raft.Server
	for _, name := range names {
		servers = append(servers, raft.Server{ID: name, Addr: string(name)})
	}
	return raft.NewConfiguration(servers...)
}

// start runs a server until it is stopped, or until the end of the test.
func (v *virtualCluster) start(name raft.ID, disk *virtualDisk) virtualServer {
	s, err := New(v.config(name, disk))
	require.NoError(v.t, err)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- s.Run(ctx) }()
	stop := sync.OnceValue(func() error { cancel(); return <-ended })
	v.t.Cleanup(func() { _ = stop() })
	return virtualServer{s, disk, stop}
}

// startAll starts the initial members and waits for an election. It returns the leader first.
func (v *virtualCluster) startAll() []virtualServer {
	var all []virtualServer
	for _, name := range v.names {
		all = append(all, v.start(name, newVirtualDisk()))
	}
	advanceTime(3 * time.Second)
	i := slices.IndexFunc(all, func(s virtualServer) bool { return s.is().Role == raft.Leader })
	require.NotEqual(v.t, -1, i, "nobody leads")
	all[0], all[i] = all[i], all[0]
	return all
}

// idle returns a server whose loop and disk do not run, so that the test can take their place.
func (v *virtualCluster) idle(name raft.ID) *Server {
	s, err := New(v.config(name, memory.New()))
	require.NoError(v.t, err)
	v.t.Cleanup(func() {
		close(s.ended)
		require.NoError(v.t, s.peers.Close())
	})
	return s
}

// ask sends a request over HTTP and returns the connection, from which the answer can be read.
func (v *virtualCluster) ask(name raft.ID, request string) net.Conn {
	conn, err := v.network.Dial(v.t.Context(), string(name)+" for clients")
	require.NoError(v.t, err)
	v.t.Cleanup(func() { _ = conn.Close() })
	_, err = io.WriteString(conn, request)
	require.NoError(v.t, err)
	return conn
}

// lines is a log that is safe for concurrent use.
type lines struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *lines) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *lines) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

func (l *lines) logger() *slog.Logger { return slog.New(slog.NewTextHandler(l, nil)) }

func (s virtualServer) is() replica.Status {
	status, _ := s.Status()
	return status
}

func (s virtualServer) runs() bool {
	_, running := s.Status()
	return running
}

func (s virtualServer) put(key string) *replica.Error {
	return s.Do(context.Background(), replica.Request{Forward: true, Command: kv.Command{Op: kv.Put, Key: key, Value: "v"}}).Err
}

func (s virtualServer) holds(t *testing.T, key string) bool {
	reply := s.Do(context.Background(), replica.Request{Forward: true, Read: &replica.Read{Query: kv.Query{Key: key}}})
	require.Nil(t, reply.Err, key)
	return reply.Result.Found
}

// Clients keep writing until each restart. The acknowledged writes must also survive a power cut in
// place of the restart.
func TestAcknowledgedWritesSurviveRestarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v, disk := &virtualCluster{t: t, names: []raft.ID{"n1"}}, newVirtualDisk()
		told := map[string]*replica.Error{}
		for life := range 4 {
			s := v.start("n1", disk)
			time.Sleep(time.Second)
			for key, err := range told {
				switch found := s.holds(t, key); {
				case err == nil:
					require.True(t, found, "%s was acknowledged", key)
				case err.Definite:
					require.False(t, found, "%s was refused for good: %s", key, err.Code)
				}
			}
			var mu sync.Mutex
			var clients sync.WaitGroup
			for i := range 30 {
				clients.Go(func() {
					time.Sleep(time.Duration(i) * time.Millisecond)
					key := fmt.Sprintf("%d.%d", life, i)
					err := s.put(key)
					mu.Lock()
					defer mu.Unlock()
					told[key] = err
				})
			}
			time.Sleep(20*time.Millisecond + 500*time.Microsecond)
			require.NoError(t, s.stop())
			clients.Wait()
			require.Nil(t, told[fmt.Sprintf("%d.0", life)])
			require.NotNil(t, told[fmt.Sprintf("%d.29", life)])
			disk = virtualDiskOf(disk.left.Load().Clone())
		}
	})
}

func TestAServerGoesOnWhenClientsLeaveBeforeTheyAreAnswered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := &virtualCluster{t: t, names: []raft.ID{"n1"}}
		s := v.start("n1", newVirtualDisk())
		time.Sleep(time.Second)
		ctx, leave := context.WithTimeout(t.Context(), time.Millisecond)
		defer leave()
		left := s.Do(ctx, replica.Request{Command: kv.Command{Op: kv.Put, Key: "k", Value: "v"}})
		require.Equal(t, &replica.Error{Code: replica.Timeout}, left.Err)
		time.Sleep(time.Second)
		require.True(t, s.holds(t, "k"))
		require.NoError(t, s.stop())
	})
}

// Links break and servers restart, one at a time.
func TestServersAnswerEveryRequestInTimeAndForgetNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := &virtualCluster{t: t, names: []raft.ID{"n1", "n2", "n3"}}
		servers, disks := make([]virtualServer, 3), make([]*virtualDisk, 3)
		for i, name := range v.names {
			disks[i] = newVirtualDisk()
			servers[i] = v.start(name, disks[i])
		}
		time.Sleep(time.Second)
		var acknowledged []string
		for round := range 6 {
			hit := round % 3
			var mu sync.Mutex
			var clients sync.WaitGroup
			for i := range 30 {
				clients.Go(func() {
					time.Sleep(time.Duration(i) * 20 * time.Millisecond)
					key, began := fmt.Sprintf("%d.%d", round, i), time.Now()
					err := servers[(hit+1+i%2)%3].put(key)
					assert.LessOrEqual(t, time.Since(began), 2200*time.Millisecond, key)
					mu.Lock()
					defer mu.Unlock()
					if err == nil {
						acknowledged = append(acknowledged, key)
					}
				})
			}
			time.Sleep(100 * time.Millisecond)
			if round < 3 {
				v.network.Cut(string(v.names[hit]))
				time.Sleep(time.Second)
				v.network.Mend(string(v.names[hit]))
			} else {
				require.NoError(t, servers[hit].stop())
				servers[hit] = v.start(v.names[hit], disks[hit])
			}
			clients.Wait()
			time.Sleep(2 * time.Second)
			require.Nil(t, servers[0].put("after"), "round %d: all is well again", round)
		}
		require.Greater(t, len(acknowledged), 100)
		for _, s := range servers {
			for _, key := range acknowledged {
				require.True(t, s.holds(t, key), key)
			}
		}
		for _, s := range servers {
			require.NoError(t, s.stop())
		}
	})
}

// Links break, disks are slow, loops stall, and servers stop or lose power, singly or all at once. The log
// is short, so returning servers need snapshots. Disks have names, and no server may be wrongly accused of
// losing data.
func TestServersAgreeAfterSeededFaults(t *testing.T) {
	for seed := range uint64(4) {
		runVirtual(t, 3, func(t *testing.T, v *virtualCluster) {
			draw, dirs := rand.New(rand.NewPCG(seed, 0)), map[raft.ID]string{"n1": t.TempDir(), "n2": t.TempDir(), "n3": t.TempDir()}
			v.adjust = func(cfg *Config) {
				cfg.Replica.SnapshotMargin, cfg.Replica.ChunkBytes = 4, 512
				cfg.Disks = openDisks(t, dirs[cfg.Replica.ID])
			}
			servers := v.startAll()
			powerCut := func(hit []virtualServer) {
				for _, s := range hit {
					s.store.failed <- errDisk
				}
				for _, s := range hit {
					require.ErrorIs(t, s.stop(), errDisk)
					s.store.PowerLoss(draw.IntN(s.store.Unsynced() + 1))
				}
			}
			var mu sync.Mutex
			told := map[string]*replica.Error{}
			for round, fault := range draw.Perm(6) {
				var clients sync.WaitGroup
				for i := range 20 {
					s := servers[draw.IntN(3)]
					clients.Go(func() {
						time.Sleep(time.Duration(i) * 20 * time.Millisecond)
						key := fmt.Sprintf("%d.%d", round, i)
						err := s.put(key)
						mu.Lock()
						defer mu.Unlock()
						told[key] = err
					})
				}
				time.Sleep(time.Duration(draw.IntN(100)) * time.Millisecond)
				hit := draw.IntN(3)
				s := servers[hit]
				switch fault {
				case 0:
					v.network.Cut(string(s.is().ID))
				case 1:
					s.store.slower.Store(int64(time.Second))
				case 2:
					s.store.stall.Store(int64(time.Second))
				case 3:
					require.NoError(t, s.stop())
				case 4:
					powerCut(servers[hit : hit+1])
				case 5:
					powerCut(servers)
				}
				clients.Wait()
				v.network.Mend(string(s.is().ID))
				s.store.slower.Store(0)
				for i, s := range servers {
					if fault == 5 || fault >= 3 && i == hit {
						servers[i] = v.start(s.is().ID, s.store)
					}
				}
				advanceTime(2 * time.Second)
			}
			advanceTime(2 * time.Second)
			all := servers[0].Do(t.Context(), replica.Request{Forward: true, Read: &replica.Read{Query: kv.Prefix("")}})
			require.Nil(t, all.Err, "seed %d", seed)
			require.Greater(t, len(all.Result.Items), 20, "seed %d", seed)
			for key, err := range told {
				found := slices.ContainsFunc(all.Result.Items, func(r kv.ItemRecord) bool { return r.Key == key })
				require.True(t, err == nil && found || err != nil && !(err.Definite && found), "seed %d: %s was told %+v", seed, key, err)
			}
			advanceTime(time.Second)
			for _, s := range servers {
				require.Equal(t, servers[0].is().StateHash, s.is().StateHash, "seed %d", seed)
				require.Zero(t, s.inbox.raft.bytes.Load())
				require.Zero(t, s.inbox.clients.bytes.Load())
			}
			for _, s := range servers {
				applied := s.is().Applied
				require.NoError(t, s.stop())
				require.LessOrEqual(t, len(s.waiting), 1, "only the hand-over may be open")
				require.GreaterOrEqual(t, s.store.Extent().Applied, applied, "the state is on the disk")
				require.Greater(t, s.store.Extent().Base, uint64(1), "the log on the disk is compacted")
			}
		})
	}
}
