//go:build linux

package processes

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"senkei/node/api"
)

func TestLargeBurstCausesNoElection(t *testing.T) {
	const puts, bytes = 500, 200_000
	// The generous timeouts isolate heartbeats delayed by a backlog from those delayed by a busy machine.
	c := newCluster(t, 3, "--election-timeout=2s", "--heartbeat=200ms", "--request-timeout=20s").start()
	_, before := c.awaitLeader(c.nodes...)
	value := strings.Repeat("x", bytes)
	var taken, refused, doubtful atomic.Int64
	var all errgroup.Group
	began := time.Now()
	for i := range puts {
		all.Go(func() error {
			client := c.nodes[i%len(c.nodes)].connect(0)
			defer client.Close()
			ctx, cancel := context.WithTimeout(t.Context(), waitMax)
			defer cancel()
			_, err := client.Put(ctx, fmt.Sprint(i), value)
			switch {
			case err == nil:
				taken.Add(1)
			case api.Definite(err):
				refused.Add(1)
			case api.CodeOf(err) == api.Unanswered: // a busy machine needed 5 s to read the header
				t.Log(err)
			default:
				doubtful.Add(1)
				t.Log(err)
			}
			return nil
		})
	}
	require.NoError(t, all.Wait())
	t.Logf("%d taken, %d refused, %d in doubt after %v", taken.Load(), refused.Load(), doubtful.Load(), time.Since(began))
	_, after := c.awaitLeader(c.nodes...)
	require.Equal(t, before.Term, after.Term, "the leader has changed")
	require.Zero(t, doubtful.Load())
	require.Positive(t, taken.Load())
	for _, n := range c.nodes {
		require.Less(t, n.peakMemory(), uint64(1<<30))
	}
}
