package nemesis

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
)

// ratedCluster has links that carry a test's packets at one rate.
type ratedCluster struct {
	recordingCluster
	kbps int
	// firstKbps are the rates of the first tests, which kbps follows.
	firstKbps []int
	lost      int // packets of each test
}

func (c *ratedCluster) TestLinks(_ context.Context, links []cluster.Link, t cluster.LinkTest) ([]cluster.LinkResult, error) {
	kbps := c.kbps
	if len(c.firstKbps) > 0 {
		kbps, c.firstKbps = c.firstKbps[0], c.firstKbps[1:]
	}

	var results []cluster.LinkResult
	for _, l := range links {
		results = append(results, cluster.LinkResult{Link: l, Sent: t.Packets, Received: t.Packets - c.lost, Rate: kbps})
	}
	return results, nil
}

func TestAHealedLinkIsComparedWithTheHealthyOne(t *testing.T) {
	const limit = 100_000
	all := Route{Targets: Targets{Spec: All}}
	for _, f := range []Fault{Bandwidth{Route: all, Kbps: limit}, Traffic{Route: all, Kbps: limit}} {
		for _, c := range []struct {
			before, after int
			healed        bool
		}{
			{before: limit / 3, after: limit / 4, healed: true},
			{before: limit, after: limit, healed: true},
			{before: 10 * limit, after: 2 * limit, healed: true},
			{before: 10 * limit, after: limit, healed: false},
		} {
			bound, err := f.Bind(view(3, 1))
			require.NoError(t, err)
			links := &ratedCluster{kbps: c.before}
			require.NoError(t, bound.Inject(t.Context(), links))

			links.kbps = c.after
			_, err = Confirm(t.Context(), links, bound, Healed)
			require.Equal(t, c.healed, err == nil, "%s, %+v: %v", f, c, err)
		}
	}
}

// A receiver that was not scheduled finds a whole burst waiting, and measures far more than the link carries, or no rate.
func TestABurstThatWasReadLateIsNotTakenForTheHealthyRate(t *testing.T) {
	const healthy = 300_000
	for _, first := range [][]int{{20 * healthy}, {0}, {healthy, 0, 20 * healthy}} {
		bound, err := Bandwidth{Route: Route{Targets: Targets{Spec: All}}, Kbps: kbpsMax}.Bind(view(3, 1))
		require.NoError(t, err)
		links := &ratedCluster{kbps: healthy, firstKbps: first}
		require.NoError(t, bound.Inject(t.Context(), links))

		_, err = Confirm(t.Context(), links, bound, Healed)
		require.NoError(t, err, first)
	}
}

func TestABurstThatLosesPacketsIsNotRepeated(t *testing.T) {
	bound, err := Bandwidth{Route: Route{Targets: Targets{Spec: All}}, Kbps: kbpsMax}.Bind(view(3, 1))
	require.NoError(t, err)
	links := &ratedCluster{firstKbps: []int{1, 2, 3}, lost: 1}
	require.NoError(t, bound.Inject(t.Context(), links))
	require.Equal(t, []int{2, 3}, links.firstKbps)
}
