package server

import (
	"context"
	"maps"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/node/codec"
	"senkei/node/kv"
	"senkei/node/limits"
	"senkei/node/raft"
	"senkei/node/replica"
	"senkei/node/transport"
)

// However much clients send, heartbeats must not be delayed.
func TestRoundPrefersRaftMessages(t *testing.T) {
	s := &Server{
		inbox: newInbox(10), requests: make(chan request, 10), disk: &diskWriter{durable: make(chan uint64)},
		waiting: map[uint64]chan<- replica.Reply{},
	}
	s.cfg.Replica.RequestTimeout = time.Minute
	large := strings.Repeat("x", limits.RoundBytesMax/2)
	for range 5 {
		s.requests <- request{Request: replica.Request{Command: kv.Command{Op: kv.Put, Key: "k", Value: large}}}
		s.inbox.deliver("n2", []byte(large))
	}
	heartbeat := []byte{1, 0}
	require.True(t, replica.OfRaft(heartbeat))
	s.inbox.deliver("n2", heartbeat)
	s.inbox.deliver("n3", heartbeat)

	var r round
	s.drain(&r, nil)
	require.Len(t, r.inputs, 4, "the heartbeats, and two of the others")
	require.Equal(t, replica.Received{From: "n2", Data: heartbeat}, r.inputs[0])
	require.Equal(t, replica.Received{From: "n3", Data: heartbeat}, r.inputs[1])
	require.Zero(t, s.inbox.raft.bytes.Load(), "there is room for others again")
	for range 2 {
		r.reset(false)
		s.drain(&r, nil)
		require.Len(t, r.inputs, 2)
	}
	r.reset(true)
	s.drain(&r, nil)
	require.Len(t, r.inputs, 4, "what is refused anyway need not wait")
}

// ofRaft returns a frame that the inbox classifies as a Raft message.
func ofRaft(bytes int) []byte { return append([]byte{1}, make([]byte, bytes-1)...) }

func TestRoundBoundsRaftAndClientsSeparately(t *testing.T) {
	for says, c := range map[string]struct {
		bytes, sent   int // for frames of either kind
		full          bool
		raft, clients int // taken
	}{
		"by number":                {2, inputsMax + 1, false, inputsMax, inputsMax},
		"by size":                  {limits.RoundBytesMax / 4, 5, false, 4, 4},
		"with one that is longer":  {limits.RoundBytesMax + 1, 2, false, 1, 1},
		"while writes are refused": {limits.RoundBytesMax / 4, 5, true, 4, 5},
	} {
		t.Run(says, func(t *testing.T) {
			runVirtual(t, 1, func(t *testing.T, v *virtualCluster) {
				s := v.idle("n1")
				for range c.sent {
					s.inbox.deliver("n2", ofRaft(c.bytes))
					s.inbox.deliver("n2", make([]byte, c.bytes))
				}
				r := round{isOverloaded: c.full}
				s.drain(&r, nil)
				require.Len(t, r.inputs, c.raft+c.clients)
				require.Len(t, s.inbox.raft.queue, c.sent-c.raft)
				require.Equal(t, int64((c.sent-c.raft)*c.bytes), s.inbox.raft.bytes.Load())
				require.Equal(t, int64((c.sent-c.clients)*c.bytes), s.inbox.clients.bytes.Load())
			})
		})
	}
}

func TestRoundPrefersDiskTokenAndTick(t *testing.T) {
	runVirtual(t, 1, func(t *testing.T, v *virtualCluster) {
		s, ticks := v.idle("n1"), make(chan time.Time, 1)
		ticks <- time.Now()
		s.disk.announce(7)
		s.requests <- request{Request: replica.Request{ID: 9, Forward: true}}
		s.requests <- request{Request: replica.Request{ID: 9}}
		var r round
		s.drain(&r, ticks)
		require.Len(t, r.inputs, 4)
		require.ElementsMatch(t, []replica.Input{replica.Persisted{Token: 7}, replica.Tick{}}, r.inputs[:2])
		require.Equal(t, []replica.Input{replica.Request{ID: 1, Forward: true}, replica.Request{ID: 2}}, r.inputs[2:], "the server numbers them")
		held := r.inputs
		r.reset(false)
		require.Equal(t, make([]replica.Input, 4), held, "the next round keeps nothing of this one in memory")
	})
}

// stall blocks the loop for d. It returns once the loop is blocked.
func (s virtualServer) stall(d time.Duration) {
	s.store.stall.Store(int64(d))
	for s.store.stall.Load() != 0 {
		advanceTime(time.Millisecond)
	}
}

func TestRoundLimitsLargeWritesUnlessOverloaded(t *testing.T) {
	runVirtual(t, 1, func(t *testing.T, v *virtualCluster) {
		v.adjust = func(cfg *Config) { cfg.Replica.Bounds.UncommittedBytes = 19 * limits.RoundBytesMax }
		s := v.startAll()[0]
		s.store.slower.Store(int64(100 * time.Millisecond))
		large := replica.Request{Command: kv.Command{Op: kv.Put, Key: "k", Value: strings.Repeat("v", limits.RoundBytesMax)}}
		rounds := func() int64 {
			s.stall(2 * time.Millisecond)
			before := s.store.rounds.Load()
			for range 20 {
				go s.Do(t.Context(), large)
			}
			advanceTime(2 * time.Millisecond)
			require.Empty(t, s.requests)
			return s.store.rounds.Load() - before
		}
		require.GreaterOrEqual(t, rounds(), int64(10))
		require.LessOrEqual(t, rounds(), int64(2))
	})
}

func TestStalledLoopDropsOnlyExpiredRequests(t *testing.T) {
	for behind, dropped := range map[time.Duration]int64{requestTimeout - 10*time.Millisecond: 0, requestTimeout + 10*time.Millisecond: 3} {
		// The loop handles a round's first input differently from the others, and select picks it at random.
		for range 8 {
			runVirtual(t, 1, func(t *testing.T, v *virtualCluster) {
				var log lines
				v.adjust = func(cfg *Config) { cfg.Log, cfg.Replica.HeartbeatInterval = log.logger(), electionTimeout/2 }
				s := v.start("n1", newVirtualDisk())
				s.stall(behind)
				for range 3 {
					s.inbox.deliver("n2", []byte("of a client"))
				}
				s.inbox.deliver("n2", ofRaft(2))
				advanceTime(behind)
				require.Equal(t, dropped, s.inbox.dropped.Load())
				require.Equal(t, 4-int(dropped), strings.Count(log.String(), `msg="ignored a message" from=n2`), "the replica got the others")
				require.Zero(t, s.inbox.clients.bytes.Load()+s.inbox.raft.bytes.Load())
			})
		}
	}
}

func TestAnIdleLoopTicksInAFractionOfAHeartbeat(t *testing.T) {
	for heartbeat, tick := range map[time.Duration]time.Duration{
		time.Millisecond: time.Millisecond, 40 * time.Millisecond: 10 * time.Millisecond, time.Second: 50 * time.Millisecond,
	} {
		runVirtual(t, 0, func(t *testing.T, v *virtualCluster) {
			v.adjust = func(cfg *Config) {
				cfg.Replica.HeartbeatInterval, cfg.Replica.ElectionTimeout = heartbeat, 10*heartbeat
			}
			s := v.start("n1", newVirtualDisk())
			advanceTime(20 * tick)
			require.Equal(t, int64(21), s.store.rounds.Load(), "with a heartbeat of %v", heartbeat)
		})
	}
}

// Requests, frames and the disk's token each start a round, without a tick.
func TestAWriteWaitsForNothingButTheDisks(t *testing.T) {
	runVirtual(t, 3, func(t *testing.T, v *virtualCluster) {
		for _, s := range v.startAll() {
			advanceTime(21 * time.Millisecond)
			began := time.Now()
			require.Nil(t, s.put("k"))
			require.Equal(t, 5*time.Millisecond, time.Since(began))
		}
	})
}

func TestExecuteOrdersWritesAndRepliesOnce(t *testing.T) {
	runVirtual(t, 1, func(t *testing.T, v *virtualCluster) {
		s, answer := v.idle("n1"), make(chan replica.Reply, 2)
		s.takeRequest(&round{}, request{answer: answer})
		writes := []replica.Effect{replica.Apply{}, replica.Compact{}, persist(1), replica.Stage{Number: 1}, persist(2), replica.Apply{}}
		s.execute(slices.Insert(slices.Clone(writes[:4]), 2, replica.Effect(replica.Reply{ID: 1, Leader: "n2"})))
		s.execute(nil)
		s.execute(writes[4:])
		require.Equal(t, writes, s.disk.take(true))
		require.Len(t, answer, 1)
		require.Equal(t, replica.Reply{ID: 1, Leader: "n2"}, <-answer)
		require.PanicsWithValue(t, "server: a second reply to request 1", func() { s.execute([]replica.Effect{replica.Reply{ID: 1}}) })
	})
}

// startBareTransport starts a transport in the place of a server, and returns it with the frames that it gets.
func (v *virtualCluster) startBareTransport(cfg transport.Config) (*transport.Transport, <-chan string) {
	frames := make(chan string, 1000)
	cfg.Dial, cfg.Deliver = v.network.Dial, func(_ raft.ID, frame []byte) { frames <- string(frame) }
	peer, err := transport.New(v.network.Listen(string(cfg.ID)), cfg)
	require.NoError(v.t, err)
	v.t.Cleanup(func() { require.NoError(v.t, peer.Close()) })
	return peer, frames
}

func TestRaftMessagesOvertakeClientTraffic(t *testing.T) {
	runVirtual(t, 2, func(t *testing.T, v *virtualCluster) {
		_, frames := v.startBareTransport(transport.Config{ID: "n2"})
		v.adjust = func(cfg *Config) {
			cfg.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
				time.Sleep(time.Millisecond) // so that both wait
				return v.network.Dial(ctx, addr)
			}
		}
		v.idle("n1").execute([]replica.Effect{
			replica.Send{To: "n2", Data: []byte("forward")}, replica.Send{To: "n2", Data: []byte("heartbeat"), Message: &raft.Message{}},
		})
		advanceTime(time.Second)
		require.Len(t, frames, 2)
		require.Equal(t, "heartbeat", <-frames)
	})
}

// knownPeers returns the peers of a server's transport.
func knownPeers(s *Server) []raft.ID { return slices.Sorted(maps.Keys(s.peers.Stats())) }

func TestMemberIsDialledUntilCompactedAway(t *testing.T) {
	runVirtual(t, 2, func(t *testing.T, v *virtualCluster) {
		v.adjust = func(cfg *Config) { cfg.Replica.SnapshotMargin = 5 }
		servers := v.startAll()
		leader, follower := servers[0], servers[1]
		change := func(kind raft.ChangeKind, server raft.Server) {
			require.Nil(t, leader.Do(t.Context(), replica.Request{Change: &raft.Change{Kind: kind, Server: server}}).Err)
			advanceTime(time.Second)
		}
		change(raft.AddServer, raft.Server{ID: "n3", Addr: "n3"}) // n3 is not running, so it never connects as a guest
		require.NoError(t, follower.stop())
		follower = v.start(follower.is().ID, follower.store)
		require.Contains(t, knownPeers(follower.Server), raft.ID("n3"), "it finds the member in its log")
		require.Contains(t, knownPeers(leader.Server), raft.ID("n3"))
		advanceTime(100 * time.Millisecond)
		change(raft.RemoveServer, raft.Server{ID: "n3"})
		require.Contains(t, knownPeers(leader.Server), raft.ID("n3"), "it may have to be told that it is removed")
		for range 20 {
			require.Nil(t, leader.put("k"))
		}
		advanceTime(time.Second)
		require.Equal(t, []raft.ID{follower.is().ID}, knownPeers(leader.Server))
		require.Equal(t, []raft.ID{leader.is().ID}, knownPeers(follower.Server))
	})
}

// receive delivers a message as if it came from a peer, and waits for the server to persist it.
func (s virtualServer) receive(m raft.Message) {
	m.To = s.is().ID
	s.inbox.deliver(m.From, codec.Marshal(map[int]raft.Message{1: m}))
	advanceTime(10 * time.Millisecond)
}

// One message of a new leader overwrites the log's tail, with a configuration at the same index as the old leader's.
func TestOverwrittenConfigurationUpdatesPeers(t *testing.T) {
	runVirtual(t, 3, func(t *testing.T, v *virtualCluster) {
		var trace lines
		v.adjust = func(cfg *Config) { cfg.Trace = &trace }
		s := v.start("n1", newVirtualDisk())
		for i, c := range []struct{ leader, added raft.ID }{{"n2", "n4"}, {"n3", "n5"}} {
			term, members := uint64(2+i), voters("n1", "n2", "n3", c.added)
			members.Servers[3].Learner = true
			s.receive(raft.Message{
				Type: raft.Append, From: c.leader, Term: term, Index: 1, LogTerm: 1, Entries: []raft.Entry{
					{Index: 2, Term: term, Kind: raft.NoOp}, {Index: 3, Term: term, Kind: raft.Reconfigure, Configuration: &members},
				},
			})
			require.Equal(t, members, s.is().Configuration)
			require.Equal(t, []raft.ID{"n2", "n3", c.added}, knownPeers(s.Server))
			require.Contains(t, trace.String(), `{"id":"`+string(c.added)+`","voter":false}`)
		}
	})
}

func TestPeerAddrsOverrideConfiguration(t *testing.T) {
	runVirtual(t, 3, func(t *testing.T, v *virtualCluster) {
		var dialled lines
		v.adjust = func(cfg *Config) {
			cfg.PeerAddrs = map[raft.ID]string{"n2": "proxy", "n9": "no-member"}
			cfg.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
				_, _ = dialled.Write([]byte(addr + " "))
				return v.network.Dial(ctx, addr)
			}
		}
		v.idle("n1")
		advanceTime(0)
		require.ElementsMatch(t, []string{"proxy", "n3"}, strings.Fields(dialled.String()))
	})
}

func TestBlankServerGetsSnapshotFromUnknownLeader(t *testing.T) {
	runVirtual(t, 1, func(t *testing.T, v *virtualCluster) {
		leader, blank := v.startAll()[0], v.start("n2", newVirtualDisk())
		require.Nil(t, leader.put("k"))
		add := raft.Change{Kind: raft.AddServer, Server: raft.Server{ID: "n2", Addr: "n2"}}
		require.Nil(t, leader.Do(t.Context(), replica.Request{Change: &add}).Err)
		advanceTime(time.Second)
		require.True(t, blank.is().Configuration.Voter("n2"))
		require.True(t, blank.holds(t, "k"))
		require.Equal(t, "n1 for clients", blank.ClientAddr("n1"))
	})
}
