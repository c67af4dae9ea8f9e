package docker

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/cluster/clustertest"
	"senkei/harness/cluster/internal/vdso"
	"senkei/history"
	"senkei/internal/dev/testlevel"
)

// A busy machine can spoil a measurement, so each is repeated until it fits. That cannot pass a missing fault: chance
// moves the number of lost packets by about 20, and the bounds allow 250.
func TestFaultStrengthAndScopeSurviveRestart(t *testing.T) {
	testlevel.Slow(t, testlevel.Process)
	r := newRuns(t)
	started, err := New(r.options()).Start(t.Context(), clustertest.System(t), history.OnRegister,
		[]history.NodeID{"n1", "n2", "n3"})
	require.NoError(t, err)
	t.Cleanup(func() { _ = started.Close() })
	c := started.(*Cluster)
	hurt, whole := cluster.Link{From: "n1", To: "n2"}, cluster.Link{From: "n3", To: "n2"}
	ctx := t.Context()
	measure := func(t require.TestingT, packets, bytes int, over time.Duration) (of, beside cluster.LinkResult) {
		results, err := c.TestLinks(ctx, []cluster.Link{hurt, whole}, cluster.LinkTest{
			Packets: packets,
			Bytes:   bytes,
			Over:    over,
			Wait:    time.Second,
		})
		require.NoError(t, err)
		return results[0], results[1]
	}
	restart := func() {
		t.Helper()
		require.NoError(t, c.Kill(t.Context(), "n2"))
		require.NoError(t, c.Restart(t.Context(), "n2"))
	}
	for _, traffic := range []cluster.Traffic{
		{Delay: 40 * time.Millisecond, Jitter: 20 * time.Millisecond}, {Loss: 10}, {Bandwidth: 1000},
	} {
		require.NoError(t, c.Shape(t.Context(), []cluster.Link{hurt}, traffic))
		for range 2 {
			require.EventuallyWithT(t, func(t *assert.CollectT) {
				switch {
				case traffic.Loss > 0:
					of, beside := measure(t, 4000, 64, time.Second) // a burst could overflow the receiver's buffer
					require.InDelta(t, 3600, of.Received, 250)
					require.Greater(t, beside.Received, 3900)
				case traffic.Delay > 0:
					of, beside := measure(t, 51, 64, time.Second)
					require.Greater(t, of.Delay, traffic.Delay)
					require.Less(t, beside.Delay, traffic.Delay/2)
				default:
					of, beside := measure(t, 60, 1000, 0)
					require.InDelta(t, 1000, of.Rate, 300)
					require.Greater(t, beside.Rate, 5000)
				}
			}, 2*time.Minute, 100*time.Millisecond, "%+v", traffic)
			restart()
		}
		require.NoError(t, c.Unshape(t.Context(), []cluster.Link{hurt}))
	}
	if err := vdso.Available(); err != nil {
		t.Skipf("the clock: %v", err)
	}
	require.NoError(t, c.Jump(t.Context(), time.Hour, "n2"))
	for range 2 {
		wrong, right := c.reportedSkew(t, "n2"), c.reportedSkew(t, "n3")
		t.Logf("clock put ahead by 1 h: the node's own answers are ahead by %v; those of another by %v", wrong, right)
		require.InDelta(t, time.Hour, wrong, float64(time.Minute))
		require.InDelta(t, 0, right, float64(time.Minute))
		restart()
	}
}

// reportedSkew returns how far the date in the node's responses is ahead of the true time.
func (c *Cluster) reportedSkew(t *testing.T, n history.NodeID) time.Duration {
	answer, err := http.Get("http://" + c.ClientAddresses()[n] + "/register")
	require.NoError(t, err)
	require.NoError(t, answer.Body.Close())
	told, err := http.ParseTime(answer.Header.Get("Date"))
	require.NoError(t, err)
	return time.Until(told)
}
