package replica

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/node/raft"
)

func TestAStallBeforeAHeartbeatDoesNotShortenTheLeaseBound(t *testing.T) {
	servers := raft.NewConfiguration(raft.Server{ID: "n1"}, raft.Server{ID: "n2"})
	heartbeat := encode(envelope{Raft: &raft.Message{Type: raft.Append, From: "n1", To: "n2", Term: 2}})
	for seed := range uint64(50) {
		r, err := New(Config{
			ID: "n2", Seed: seed, ElectionTimeout: DefaultElectionTimeout, HeartbeatInterval: DefaultHeartbeatInterval,
			RequestTimeout: DefaultRequestTimeout, Lease: SafeLease(DefaultElectionTimeout, DefaultClockDrift),
		}, Founding(servers), 0)
		require.NoError(t, err)

		const heardAt = time.Second
		now := heardAt
		r.Step(now, Received{From: "n1", Data: heartbeat}, Tick{})
		for r.Status().Role == raft.Follower && now < heardAt+2*DefaultElectionTimeout {
			now += time.Millisecond
			r.Step(now, Tick{})
		}

		require.Equal(t, raft.PreCandidate, r.Status().Role)
		require.GreaterOrEqual(t, now-heardAt, DefaultElectionTimeout, "seed %d", seed)
	}
}
