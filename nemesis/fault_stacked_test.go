package nemesis

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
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

func TestASmallShareIsNotRoundedAway(t *testing.T) {
	for a := range 101 {
		require.Equal(t, a, addPercent(a, 0))
		require.Equal(t, 100, addPercent(a, 100))
	}
	for a := 1; a < 99; a++ {
		for b := 1; b < 99; b++ {
			require.Greater(t, addPercent(a, b), max(a, b))
			require.Less(t, addPercent(a, b), 100)
		}
	}

	five := cluster.Traffic{Loss: 5, Duplicate: 5, Reorder: 5, Corrupt: 5}
	one := cluster.Traffic{Loss: 1, Duplicate: 1, Reorder: 1, Corrupt: 1}
	require.Equal(t, cluster.Traffic{Loss: 6, Duplicate: 6, Reorder: 6, Corrupt: 6}, addTraffic(five, one))
}

// bindOverlapping binds the steps of a schedule for five nodes, each while the earlier ones are in force.
func bindOverlapping(t *testing.T, steps string) (faults []Fault) {
	s, err := readSteps(minuteOnFiveNodes(), steps)
	require.NoError(t, err, steps)

	v := view(5, 1)
	for _, step := range s {
		f, err := step.Fault.Bind(v)
		require.NoError(t, err, steps)
		v.Held = append(v.Held, f.Damage())
		faults = append(faults, f)
	}
	return faults
}

func TestASlowLinkIsProbedIfTheFastOnesAreHidden(t *testing.T) {
	faults := bindOverlapping(t, "at: 1s, fault: delay, delay: 2s, links: [n1>n4]; at: 2s, fault: partition, targets: n5; "+
		"at: 3s, for: 1s, fault: delay, delay: 300ms, links: [n1>n4, n1>n5]")
	ctx, c := t.Context(), shapedNetwork{links: map[cluster.Link]cluster.Traffic{}}
	require.NoError(t, faults[0].Inject(ctx, c))
	spike := Stacked(faults[2], faults[:2])

	_, err := Confirm(ctx, c, spike, InForce)
	require.ErrorIs(t, err, ErrProbeMismatch)
	require.NoError(t, spike.Inject(ctx, c))
	_, err = Confirm(ctx, c, spike, InForce)
	require.NoError(t, err)
}

func TestAFaultIsHiddenOnlyIfNoLinkShowsIt(t *testing.T) {
	for _, c := range []struct {
		below, above string
		isHidden     bool
	}{
		{"partition, targets: n1", "delay, delay: 100ms, targets: n1", true},
		{"partition, targets: n1", "delay, delay: 100ms, targets: n2", false},
		{"partition, links: [n2>n1]", "reset, links: [n1>n2]", true},
		{"reset, links: [n2>n1]", "reset, links: [n1>n2]", false},
		{"reset", "loss, percent: 10", true},
		{"delay, delay: 1m", "partition", true},
		{"delay, delay: 3s", "partition", false},
		{"loss, percent: 99", "loss, percent: 1", true},
		{"loss, percent: 5", "loss, percent: 1", false},
		{"bandwidth, kbps: 500", "bandwidth, kbps: 1000", true},
		{"bandwidth, kbps: 1000", "bandwidth, kbps: 500", false},
		{"delay, delay: 50ms, jitter: 30ms", "bandwidth, kbps: 1000", false},
		{"delay, delay: 50ms, jitter: 30ms", "bandwidth, kbps: 100000", true},
		{"traffic, delay: 20ms, jitter: 60ms, kbps: 1000", "bandwidth, kbps: 700", true},
		{"delay, delay: 500ms, jitter: 300ms", "bandwidth, kbps: 1000", true},
	} {
		faults := bindOverlapping(t, "at: 1s, fault: "+c.below+"; at: 2s, for: 1s, fault: "+c.above)
		require.Equal(t, c.isHidden, IsHidden(Stacked(faults[1], faults[:1])), "%s above %s", c.above, c.below)
	}
}

// jitteryNetwork is a shapedNetwork whose jitter is as misleading as it can be. It shortens each burst on a limited link,
// and prolongs it on any other.
type jitteryNetwork struct{ shapedNetwork }

func (n jitteryNetwork) TestLinks(_ context.Context, links []cluster.Link, t cluster.LinkTest) ([]cluster.LinkResult, error) {
	var results []cluster.LinkResult
	for _, l := range links {
		traffic := n.links[l]
		atOneKbps := time.Duration(8*t.Bytes*(t.Packets-1)) * time.Millisecond
		span := traffic.Jitter
		if traffic.Bandwidth > 0 {
			span = atOneKbps/time.Duration(traffic.Bandwidth) - traffic.Jitter
		}
		results = append(results, cluster.LinkResult{Link: l, Sent: t.Packets, Heard: t.Packets, Rate: int(atOneKbps / span)})
	}
	return results, nil
}

func TestJitterNeitherHidesNorFeignsABandwidthLimit(t *testing.T) {
	for _, jitter := range []string{"6ms", "30ms", "50ms"} {
		for _, kbps := range []string{"64", "100", "1000", "10000"} {
			steps := "at: 1s, fault: delay, delay: 100ms, jitter: " + jitter + "; at: 2s, for: 1s, fault: bandwidth, kbps: " + kbps
			faults := bindOverlapping(t, steps)
			ctx, c := t.Context(), jitteryNetwork{shapedNetwork{links: map[cluster.Link]cluster.Traffic{}}}
			require.NoError(t, faults[0].Inject(ctx, c))
			limit := Stacked(faults[1], faults[:1])

			_, err := Confirm(ctx, c, limit, InForce)
			require.ErrorIs(t, err, ErrProbeMismatch, steps)
			require.NoError(t, limit.Inject(ctx, c))
			_, err = Confirm(ctx, c, limit, InForce)
			require.NoError(t, err, steps)
		}
	}
}

func TestACrashOfAWrittenScheduleDoesNotWaitForAStalledDisk(t *testing.T) {
	const stall = "at: 1s, for: 9s, fault: disk, trouble: stalled, targets: n1; at: 3s, for: 1s, fault: "
	for _, kind := range []string{"kill", "terminate", "power"} {
		require.Equal(t, []history.NodeID{"n1"}, HitBy(bindOverlapping(t, stall+kind+", targets: n1")[1]))
		require.Len(t, HitBy(bindOverlapping(t, stall+kind+", targets: all")[1]), 5)
	}
}

func TestACrashNeverDrawsAStalledNode(t *testing.T) {
	hitsStalled := func(stalled history.NodeID, spec Spec, seed uint64) bool {
		v := view(5, seed)
		v.Leader = "n1"
		v.Hit = func(step int) []history.NodeID { return [][]history.NodeID{{stalled}, {"n5"}}[step-1] }
		stall := Disk{Targets: Targets{Names: v.Hit(1)}, Trouble: cluster.DiskStalled, Crashable: true}
		v.Held = []Damage{stall.Damage()}

		kill, err := Kill{Targets: Targets{Spec: spec}}.Bind(v)
		require.NoError(t, err, spec)
		return slices.Contains(HitBy(kill), stalled)
	}

	for seed := range uint64(20) {
		for _, spec := range []Spec{
			One, Some, MinorityThird, Minority, Majority, MajorityOrMore, Follower, FollowersButOne, LeaderAndFollower,
			LeaderInMinority, "2-nodes", "2-followers", "follower-but-step-2", "half-but-step-2", "all-but-step-1",
		} {
			require.False(t, hitsStalled("n2", spec, seed), spec)
		}
		for _, spec := range []Spec{All, Followers, "step-1", "all-but-step-2"} {
			require.True(t, hitsStalled("n2", spec, seed), spec)
		}
		for _, spec := range []Spec{Leader, LeaderAndFollower, LeaderInMinority} {
			require.True(t, hitsStalled("n1", spec, seed), spec)
		}
	}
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
