package nemesis

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
)

// shapedNetwork is a cluster that remembers the shaping of each link. Its link tests show only delays.
type shapedNetwork struct {
	cluster.Cluster
	links map[cluster.Link]cluster.Traffic
}

func (n shapedNetwork) Shape(_ context.Context, links []cluster.Link, t cluster.Traffic) error {
	for _, l := range links {
		n.links[l] = t
	}
	return nil
}

func (n shapedNetwork) Unshape(ctx context.Context, links []cluster.Link) error {
	return n.Shape(ctx, links, cluster.Traffic{})
}

func (n shapedNetwork) TestLinks(_ context.Context, links []cluster.Link, t cluster.LinkTest) ([]cluster.LinkResult, error) {
	var results []cluster.LinkResult
	for _, l := range links {
		r := cluster.LinkResult{Link: l, Sent: t.Packets, Delay: n.links[l].Delay}
		if r.Delay <= t.Wait {
			r.Heard = t.Packets
		}
		results = append(results, r)
	}
	return results, nil
}

func TestASpikeAddsToAStandingDelayAndLeavesIt(t *testing.T) {
	s, err := readSteps(minuteOnFiveNodes(), "at: 1s, fault: delay, delay: 900ms, from: n1, to: [n2, n3]; "+
		"at: 3s, for: 1s, fault: delay, delay: 400ms, targets: n2")
	require.NoError(t, err)
	v := view(5, 1)
	standing, err := s[0].Fault.Bind(v)
	require.NoError(t, err)
	v.Held = []Damage{standing.Damage()}
	spike, err := s[1].Fault.Bind(v)
	require.NoError(t, err)
	spike = Stacked(spike, []Fault{standing})

	ctx, c := t.Context(), shapedNetwork{links: map[cluster.Link]cluster.Traffic{}}
	requireDelays := func(shared, onlyStanding, onlySpike time.Duration) {
		t.Helper()
		require.Equal(t, shared*time.Millisecond, c.links[cluster.Link{From: "n1", To: "n2"}].Delay)
		require.Equal(t, onlyStanding*time.Millisecond, c.links[cluster.Link{From: "n1", To: "n3"}].Delay)
		require.Equal(t, onlySpike*time.Millisecond, c.links[cluster.Link{From: "n2", To: "n1"}].Delay)
	}
	isSeen := func(want Wanted) bool {
		_, err := Confirm(ctx, c, spike, want)
		return err == nil
	}

	require.NoError(t, standing.Inject(ctx, c))
	require.NoError(t, spike.Inject(ctx, c))
	requireDelays(1300, 900, 400)
	require.True(t, isSeen(InForce))
	require.False(t, isSeen(Healed))

	require.NoError(t, spike.Heal(ctx, c))
	requireDelays(900, 900, 0)
	require.True(t, isSeen(Healed))
	require.False(t, isSeen(InForce))

	require.NoError(t, standing.Heal(ctx, c))
	require.False(t, isSeen(Healed), "the standing delay is gone")
}

func TestEffectsOnOneLinkAddUp(t *testing.T) {
	a := cluster.Traffic{Delay: time.Second, Loss: 50, Corrupt: 99, Bandwidth: 800}
	b := cluster.Traffic{Delay: time.Second, Jitter: time.Second, Distribution: cluster.Pareto, Loss: 50, Corrupt: 99, Bandwidth: 900}
	want := cluster.Traffic{Delay: 2 * time.Second, Jitter: time.Second, Distribution: cluster.Pareto, Loss: 75, Corrupt: 99, Bandwidth: 800}
	require.Equal(t, want, addTraffic(a, b))
	require.Equal(t, want, addTraffic(b, a))
	require.Equal(t, a, addTraffic(a, cluster.Traffic{}))
	require.Equal(t, cluster.Traffic{Reset: true}, addTraffic(a, cluster.Traffic{Reset: true}))
}

func TestOnlyFaultsThatCanMeetAreStacked(t *testing.T) {
	for steps, want := range map[string]int{
		"at: 1s, for: 2s, fault: delay; at: 3s, for: 2s, fault: loss":                                  0,
		"at: 1s, for: 3s, fault: delay; at: 3s, for: 2s, fault: loss":                                  2,
		"at: 1s, for: 1s, every: 4s, fault: delay; at: 3s, for: 1s, every: 8s, fault: loss":            0,
		"at: 1s, for: 1s, every: 4s, fault: delay; at: 3s, for: 1s, every: 7s, fault: loss":            2,
		"at: 1s, fault: delay, from: n1, to: n2; at: 1s, fault: loss, from: n2, to: n1":                0,
		"at: 1s, fault: delay; after: write, for: 1s, fault: reset":                                    2,
		"at: 1s, for: 1s, fault: delay; after: step 1 is over, for: 1s, fault: reset":                  0,
		"at: 1s, fault: delay, targets: n1, part: half; at: 2s, fault: delay, targets: n1, part: rest": 0,
	} {
		s, err := readSteps(minuteOnFiveNodes(), steps)
		require.NoError(t, err, steps)
		require.Equal(t, want, strings.Count(formatSchedule(t, s), "on-top"), steps)
	}
}

// cutNetwork adds partitions to a shapedNetwork.
type cutNetwork struct {
	shapedNetwork
	cut map[cluster.Link]bool
}

func (n cutNetwork) TestLinks(ctx context.Context, links []cluster.Link, t cluster.LinkTest) ([]cluster.LinkResult, error) {
	results, err := n.shapedNetwork.TestLinks(ctx, links, t)
	for i, r := range results {
		if n.cut[r.Link] {
			results[i].Heard = 0
		}
	}
	return results, err
}

func TestAPartitionIsToldFromADelay(t *testing.T) {
	near, far := cluster.Link{From: "n1", To: "n2"}, cluster.Link{From: "n1", To: "n3"}
	c := cutNetwork{shapedNetwork{links: map[cluster.Link]cluster.Traffic{}}, map[cluster.Link]bool{}}
	delay, err := Delay{Route: Route{Links: []Link{Link(far)}}, Delay: Duration(3 * time.Second)}.Bind(view(3, 1))
	require.NoError(t, err)
	require.NoError(t, delay.Inject(t.Context(), c))

	partition := func(links ...cluster.Link) Probed {
		return Stacked(Partition{}.onLinks(links), []Fault{delay}).(Probed)
	}
	isSeen := func(f Fault, want Wanted) bool {
		_, err := Confirm(t.Context(), c, f, want)
		return err == nil
	}
	for _, c.cut[far] = range []bool{true, false} {
		require.Equal(t, c.cut[far], isSeen(partition(far), InForce))
		require.Equal(t, !c.cut[far], isSeen(partition(far), Healed))
	}

	// If there is a faster link, only the periodic probes wait for the slow one.
	c.cut[near] = true
	require.True(t, isSeen(partition(near, far), InForce))
	_, err = partition(near, far).Probe(t.Context(), c, InForce)
	require.ErrorIs(t, err, ErrProbeMismatch)
}
