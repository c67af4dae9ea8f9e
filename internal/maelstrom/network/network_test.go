package network

import (
	"bytes"
	"context"
	"io"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/redact"
	"senkei/internal/maelstrom/protocol"
)

// sink collects the lines that a node would read.
type sink struct {
	mu   sync.Mutex
	text []byte
}

func (s *sink) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.text = append(s.text, p...)
	return len(p), nil
}

// take returns the lines that have arrived since the last call.
func (s *sink) take() []string {
	synctest.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	lines := strings.Fields(string(s.text))
	s.text = nil
	return lines
}

// fixture is a network of n0 and n1 on virtual time. The client c0 exists.
type fixture struct {
	*Network
	t      *testing.T
	n0, n1 sink
	client *Client
}

func withNetwork(t *testing.T, o Options, test func(*testing.T, *fixture)) {
	synctest.Test(t, func(t *testing.T) {
		o.Nodes = []history.NodeID{"n0", "n1"}
		f := &fixture{Network: New(o), t: t}
		defer func() { require.NoError(t, f.Close()) }()
		f.client = f.OpenClient()
		for id, w := range map[history.NodeID]*sink{"n0": &f.n0, "n1": &f.n1} {
			f.Attach(id, w, f.client)
			f.Admit(id)
		}
		test(t, f)
	})
}

// say has n0 send a message.
func (f *fixture) say(src, dest string, body protocol.Fields) {
	require.NoError(f.t, f.Send("n0", protocol.NewMessage(src, dest, body)))
}

var (
	gossip  = protocol.Fields{"type": "gossip"}
	forward = []cluster.Link{{From: "n0", To: "n1"}}
)

func TestOnlyMessagesBetweenServersAreDelayed(t *testing.T) {
	withNetwork(t, Options{Latency: Latency{Mean: 100 * time.Millisecond}}, func(t *testing.T, f *fixture) {
		f.say("n0", "n1", gossip)
		f.say("c0", "n1", gossip)
		f.say("n0", "lin-tso", protocol.Fields{"type": "ts", "msg_id": 0})
		time.Sleep(100*time.Millisecond - 1)
		require.Equal(t, []string{`{"id":1,"src":"c0","dest":"n1","body":{"type":"gossip"}}`}, f.n1.take())
		time.Sleep(time.Nanosecond)
		require.Len(t, f.n1.take(), 1)
		require.Empty(t, f.n0.take())
		time.Sleep(100 * time.Millisecond)
		require.Equal(t,
			[]string{`{"id":3,"src":"lin-tso","dest":"n0","body":{"in_reply_to":0,"ts":0,"type":"ts_ok"}}`},
			f.n0.take())
		require.Equal(t, Stats{Clients: Counts{1, 1}, Servers: Counts{3, 3}}, f.Stats())
	})
}

func TestRandomLatenciesHaveTheirMean(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	for d, shareBelowMean := range map[Distribution]float64{Uniform: 0.5, Exponential: 0.632} {
		var sum time.Duration
		below := 0
		for range 10_000 {
			latency := Latency{Mean: time.Second, Distribution: d}.draw(rng)
			sum += latency
			if latency < time.Second {
				below++
			}
		}
		require.InDelta(t, 10_000, sum.Seconds(), 300, d)
		require.InDelta(t, shareBelowMean, float64(below)/10_000, 0.02, d)
	}
}

func TestACutGoesByTheRealSender(t *testing.T) {
	var journal bytes.Buffer
	withNetwork(t, Options{Latency: Latency{Mean: time.Second}, Journal: &journal}, func(t *testing.T, f *fixture) {
		f.say("n0", "n1", gossip) // in flight when the link is cut
		require.NoError(t, f.Cut(t.Context(), forward))
		f.say("c0", "n1", gossip)
		require.NoError(t, f.Send("n1", protocol.NewMessage("n1", "n0", gossip)))
		time.Sleep(time.Second)
		require.Empty(t, f.n1.take())
		require.Len(t, f.n0.take(), 1)
		require.Equal(t, Counts{Sent: 3, Received: 1}, f.Stats().All())

		require.NoError(t, f.Mend(t.Context(), forward))
		f.say("c0", "n1", gossip)
		require.Len(t, f.n1.take(), 1)
	})
	var fates []string
	require.NoError(t, ReadJournal(&journal, func(time.Duration, []byte) bool { return true }, func(e Entry) {
		fates = append(fates, e.From+">"+e.To+" "+e.Lost)
	}))
	require.Equal(t, []string{"n0>n1 the link was cut", "n0>n1 the link was cut", "n1>n0 ", "n0>n1 "}, fates)
}

func TestACutMayDropOneTypeOnly(t *testing.T) {
	withNetwork(t, Options{}, func(t *testing.T, f *fixture) {
		require.NoError(t, f.CutKinds(t.Context(), forward, []string{"gossip"}))
		f.say("n0", "n1", gossip)
		f.say("n0", "n1", protocol.Fields{"type": "vote"})
		require.Equal(t, []string{`{"id":1,"src":"n0","dest":"n1","body":{"type":"vote"}}`}, f.n1.take())
	})
}

func TestShapingAffectsMessagesAndProbesAlike(t *testing.T) {
	withNetwork(t, Options{}, func(t *testing.T, f *fixture) {
		arriveAtOnce := map[cluster.Traffic]int{{}: 1000, {Loss: 30}: 700, {Duplicate: 30}: 1300, {Reorder: 30}: 700}
		for traffic, want := range arriveAtOnce {
			require.NoError(t, f.Shape(t.Context(), forward, traffic))
			for range 1000 {
				f.say("n0", "n1", gossip)
			}
			require.InDelta(t, want, len(f.n1.take()), 70, "%+v", traffic)
			time.Sleep(holdBackMax)
			require.Equal(t, traffic.Reorder > 0, len(f.n1.take()) > 0, "%+v", traffic)

			results, err := f.TestLinks(t.Context(), forward, cluster.LinkTest{Packets: 1000})
			require.NoError(t, err)
			require.InDelta(t, want, results[0].Received+results[0].Duplicates-results[0].Overtaken, 70, "%+v", traffic)
		}
	})
}

func TestANodeGetsNothingButInitBeforeItSpeaks(t *testing.T) {
	withNetwork(t, Options{}, func(t *testing.T, f *fixture) {
		f.Detach("n1")
		f.say("n0", "n1", protocol.Fields{"type": "while_down"})
		f.Attach("n1", &f.n1, f.client)
		f.say("n0", "n1", gossip)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err := f.client.Call(ctx, "n1", protocol.Fields{"type": "init"})
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.Equal(t, []string{`{"id":2,"src":"c0","dest":"n1","body":{"msg_id":1,"type":"init"}}`}, f.n1.take())
		require.NoError(t, f.Send("n1", protocol.NewMessage("n1", "lin-tso", protocol.Fields{"type": "ts"})))
		require.Equal(t, []string{
			`{"id":1,"src":"n0","dest":"n1","body":{"type":"gossip"}}`,
			`{"id":4,"src":"lin-tso","dest":"n1","body":{"ts":0,"type":"ts_ok"}}`,
		}, f.n1.take(), "a node may use a service before it answers init")
	})
}

func TestAClientTakesTheFirstReplyToItsOpenRequest(t *testing.T) {
	withNetwork(t, Options{}, func(t *testing.T, f *fixture) {
		go func() {
			time.Sleep(time.Second)
			f.say("n0", "c0", protocol.Fields{"type": "older", "in_reply_to": 0})
			f.say("n0", "c0", protocol.Fields{"type": "first", "in_reply_to": 1})
			f.say("n0", "c0", protocol.Fields{"type": "second", "in_reply_to": 1})
		}()
		reply, err := f.client.Call(t.Context(), "n1", gossip)
		require.NoError(t, err)
		require.Equal(t, "first", reply.Type)
		synctest.Wait()
	})
}

func TestUnknownNamesAreRefused(t *testing.T) {
	withNetwork(t, Options{}, func(t *testing.T, f *fixture) {
		for _, name := range []string{"n2", "c1", "c", "0", `c0"`} {
			require.ErrorContains(t, f.Send("n0", protocol.NewMessage("n0", name, gossip)), "its dest")
			require.ErrorContains(t, f.Send("n0", protocol.NewMessage(name, "n1", gossip)), "its src")
		}
		f.client.Close()
		f.say("n0", "c0", gossip) // a late reply is not an error
	})
}

func TestAFloodEndsTheRun(t *testing.T) {
	text := strings.Repeat("x", 1000)
	for name, flood := range map[string]func(f *fixture, i int){
		"under way": func(f *fixture, _ int) {
			require.NoError(t, f.Shape(t.Context(), forward, cluster.Traffic{Delay: time.Hour}))
			f.say("n0", "n1", protocol.Fields{"text": text})
		},
		"unread": func(f *fixture, i int) {
			if i == 0 {
				f.Detach("n1")
				f.Attach("n1", io.Discard, f.client)
			}
			f.say("n0", "n1", protocol.Fields{"text": text})
		},
		"stored": func(f *fixture, i int) {
			f.say("n0", "lin-kv", protocol.Fields{"type": "write", "key": i, "value": text})
		},
	} {
		var failure error
		o := Options{MemoryBytes: 1 << 20, Fail: func(err error) { failure = err }}
		withNetwork(t, o, func(t *testing.T, f *fixture) {
			for i := range 2000 {
				flood(f, i)
				if i == 100 {
					require.NoError(t, failure, name)
				}
			}
			require.ErrorIs(t, failure, ErrFlood, name)
			f.mu.Lock()
			defer f.mu.Unlock()
			require.LessOrEqual(t, f.bytesHeld, 1<<20, name)
		})
	}
}

func TestAMessageWithASecretNumberCanBeReadFromTheJournal(t *testing.T) {
	var journal bytes.Buffer
	withNetwork(t, Options{Journal: &journal, Secrets: redact.New(redact.Set{"TOKEN": "3"})}, func(t *testing.T, f *fixture) {
		f.say("n0", "n1", protocol.Fields{"type": "gossip", "token": 3})
	})

	var bodies []string
	all := func(time.Duration, []byte) bool { return true }
	require.NoError(t, ReadJournal(&journal, all, func(e Entry) { bodies = append(bodies, string(e.Body)) }))
	require.Len(t, bodies, 1)
	require.JSONEq(t, `{"type":"gossip","token":"$TOKEN"}`, bodies[0])
}

func TestTheJournalIsBounded(t *testing.T) {
	var journal bytes.Buffer
	withNetwork(t, Options{Journal: &journal}, func(t *testing.T, f *fixture) {
		f.journal.bytesLeft = 1000
		f.say("n0", "n1", gossip)
		require.True(t, f.JournalIsComplete())
		for range 100 {
			f.say("n0", "n1", gossip)
		}
		require.False(t, f.JournalIsComplete())
	})
	require.InDelta(t, 950, journal.Len(), 50)
}
