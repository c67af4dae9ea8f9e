package docker

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/cluster/clustertest"
	"senkei/harness/cluster/live"
	"senkei/history"
)

// TestRelayReachesUnpublishedPorts repeats this test with clients that go through the relay.
func TestARequestFailsOnlyIfItNeverReachedTheNode(t *testing.T) {
	ctx := t.Context()
	started, err := New(newRuns(t).options()).Start(ctx, clustertest.System(t), history.OnRegister, two)
	require.NoError(t, err)
	t.Cleanup(func() { _ = started.Close() }) // it reports the crash
	c := started.(*Cluster)

	// Each operation has a new client, because the system's clients reuse connections without checking them.
	var process history.Process
	outcome := func(f history.Func) history.Outcome {
		process += 2 // odd processes give up on reads early
		c.Invoke(process, "n1", history.Input{F: f, Value: "1"})
		done, ok := c.Await(ctx, c.Now()+time.Minute)
		require.True(t, ok)
		return cluster.OutcomeOf(done.Err)
	}
	restart := func() {
		require.NoError(t, c.Restart(ctx, "n1"))
		require.Equal(t, history.OK, outcome(history.Write))
	}

	require.NoError(t, c.Pause(ctx, "n1"))
	require.Equal(t, history.Unknown, outcome(history.Write), "paused")
	require.NoError(t, c.Resume(ctx, "n1"))

	require.NoError(t, c.Kill(ctx, "n1"))
	require.Equal(t, history.Failed, outcome(history.Write), "killed")
	restart()

	require.NoError(t, c.KillSilently(ctx, func() error { return c.Stop(ctx, "n1") }, "n1"))
	require.Equal(t, history.Failed, outcome(history.Write), "without power")
	restart()

	require.Equal(t, history.Unknown, outcome(clustertest.Crash), "it died with the request")
	require.NoError(t, live.Poll(ctx, stateTimeout, statePollInterval, func(ctx context.Context) error {
		if c.Exited(ctx, "n1") == nil {
			return errors.New("it still runs")
		}
		return nil
	}))
	outcome(history.Write) // shows the gate that the node is gone
	require.Equal(t, history.Failed, outcome(history.Write), "crashed")
	restart()
}
