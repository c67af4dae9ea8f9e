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
}

func (c *ratedCluster) TestLinks(_ context.Context, links []cluster.Link, t cluster.LinkTest) ([]cluster.LinkResult, error) {
	var results []cluster.LinkResult
	for _, l := range links {
		results = append(results, cluster.LinkResult{Link: l, Sent: t.Packets, Received: t.Packets, Rate: c.kbps})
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
