package nemesis

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
)

// delayedLinks is a cluster whose links draw their delays as those of the runtimes do. No time passes between its
// tests, so a repeated test meets the same delays.
type delayedLinks struct {
	cluster.Cluster
	traffic cluster.Traffic
	latency time.Duration // of a healthy link
	seed    uint64
}

func (d delayedLinks) TestLinks(_ context.Context, links []cluster.Link, t cluster.LinkTest) (all []cluster.LinkResult, _ error) {
	for i, link := range links {
		rng := rand.New(rand.NewPCG(d.seed, uint64(i)))
		var lateness cluster.Lateness
		var delays []time.Duration
		for packet := range t.Packets {
			sent := time.Unix(0, int64(t.Over)*int64(packet)/int64(t.Packets))
			delays = append(delays, d.latency+lateness.At(sent, d.traffic, rng.Int64N))
		}

		slices.Sort(delays)
		all = append(all, cluster.LinkResult{Link: link, Sent: t.Packets, Received: t.Packets, Delay: delays[t.Packets/2]})
	}
	return all, nil
}

func delayOnFourLinks(delay, jitter time.Duration) Delay {
	return Delay{
		Route: Route{Targets: Targets{Spec: All}, boundLinks: make([]cluster.Link, 4)},
		Delay: Duration(delay), Jitter: Duration(jitter),
	}
}

func TestJitterAboveTheDelayStopsAtZero(t *testing.T) {
	f := delayOnFourLinks(75*time.Millisecond, 100*time.Millisecond)
	require.NoError(t, f.Check())
	require.Equal(t, cluster.Traffic{Jitter: 175 * time.Millisecond}, f.traffic())

	require.Error(t, delayOnFourLinks(time.Second, 2*time.Minute).Check())
}

func TestJitterAboveTheDelayIsConfirmed(t *testing.T) {
	f := delayOnFourLinks(75*time.Millisecond, 100*time.Millisecond)
	for _, f.Distribution = range cluster.Distributions {
		for seed := range uint64(100) {
			_, err := Confirm(t.Context(), delayedLinks{traffic: f.traffic(), seed: seed}, f, Active)
			require.NoError(t, err, "seed %d", seed)
		}

		_, err := Confirm(t.Context(), delayedLinks{latency: 100 * time.Microsecond}, f, Active)
		require.ErrorIs(t, err, ErrProbeMismatch)
	}
}

func TestAHealedLinkMayBeSlowerThanTheLeastDelay(t *testing.T) {
	for _, jitter := range []time.Duration{2 * time.Millisecond, 100 * time.Millisecond} {
		f := delayOnFourLinks(2*time.Millisecond, jitter)
		_, err := Confirm(t.Context(), delayedLinks{latency: 5 * time.Millisecond}, f, Healed)
		require.NoError(t, err)

		_, err = Confirm(t.Context(), delayedLinks{latency: latencyNoise}, f, Healed)
		require.ErrorIs(t, err, ErrProbeMismatch)
	}
}

func TestSilenceConfirmsOnlyALongDelay(t *testing.T) {
	silent := ShapedNetwork{Links: map[cluster.Link]cluster.Traffic{{}: {Delay: time.Hour}}}
	healthy := ShapedNetwork{}
	isSeen := func(c cluster.Cluster, f Fault, want FaultState) bool {
		_, err := Confirm(t.Context(), c, f, want)
		return err == nil
	}

	long := delayOnFourLinks(5*time.Second, 0)
	for _, f := range []Fault{
		long, delayOnFourLinks(delayMin, delayMax), Traffic{Route: long.Route, Delay: long.Delay, Duplicate: 10},
	} {
		require.True(t, isSeen(silent, f, Active), "%s", f)
		require.False(t, isSeen(silent, f, Healed), "%s", f)
		require.False(t, isSeen(healthy, f, Active), "%s", f)
		require.True(t, isSeen(healthy, f, Healed), "%s", f)
	}
	require.False(t, isSeen(silent, delayOnFourLinks(measurableDelayMax, 0), Active))
}

func TestJitterBelowTheDelayIsConfirmed(t *testing.T) {
	f := delayOnFourLinks(100*time.Millisecond, 50*time.Millisecond)
	for seed := range uint64(500) {
		_, err := Confirm(t.Context(), delayedLinks{traffic: f.traffic(), seed: seed}, f, Active)
		require.NoError(t, err, "seed %d", seed)
	}
}
