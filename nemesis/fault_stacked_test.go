package nemesis_test

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
	"senkei/nemesis/schedulefile"
)

func TestASpikeAddsToAStandingDelayAndLeavesIt(t *testing.T) {
	s, err := readSteps(minuteOnFiveNodes(), "at: 1s, fault: delay, delay: 900ms, from: n1, to: [n2, n3]; "+
		"at: 3s, for: 1s, fault: delay, delay: 400ms, targets: n2")
	require.NoError(t, err)
	v := view(5, 1)
	standing, err := s[0].Fault.Bind(v)
	require.NoError(t, err)
	v.Held = []nemesis.Damage{standing.Damage()}
	spike, err := s[1].Fault.Bind(v)
	require.NoError(t, err)
	spike = nemesis.Stacked(spike, []nemesis.Fault{standing})

	ctx, c := t.Context(), nemesis.ShapedNetwork{Links: map[cluster.Link]cluster.Traffic{}}
	requireDelays := func(shared, onlyStanding, onlySpike time.Duration) {
		t.Helper()
		require.Equal(t, shared*time.Millisecond, c.Links[cluster.Link{From: "n1", To: "n2"}].Delay)
		require.Equal(t, onlyStanding*time.Millisecond, c.Links[cluster.Link{From: "n1", To: "n3"}].Delay)
		require.Equal(t, onlySpike*time.Millisecond, c.Links[cluster.Link{From: "n2", To: "n1"}].Delay)
	}
	isSeen := func(want nemesis.FaultState) bool {
		_, err := nemesis.Confirm(ctx, c, spike, want)
		return err == nil
	}

	require.NoError(t, standing.Inject(ctx, c))
	require.NoError(t, spike.Inject(ctx, c))
	requireDelays(1300, 900, 400)
	require.True(t, isSeen(nemesis.Active))
	require.False(t, isSeen(nemesis.Healed))

	require.NoError(t, spike.Heal(ctx, c))
	requireDelays(900, 900, 0)
	require.True(t, isSeen(nemesis.Healed))
	require.False(t, isSeen(nemesis.Active))

	require.NoError(t, standing.Heal(ctx, c))
	require.False(t, isSeen(nemesis.Healed), "the standing delay is gone")
}

// bindOverlapping binds the steps of a schedule for five nodes, each while the earlier ones are in force.
func bindOverlapping(t *testing.T, steps string) (faults []nemesis.Fault) {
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
	ctx, c := t.Context(), nemesis.ShapedNetwork{Links: map[cluster.Link]cluster.Traffic{}}
	require.NoError(t, faults[0].Inject(ctx, c))
	spike := nemesis.Stacked(faults[2], faults[:2])

	_, err := nemesis.Confirm(ctx, c, spike, nemesis.Active)
	require.ErrorIs(t, err, nemesis.ErrProbeMismatch)
	require.NoError(t, spike.Inject(ctx, c))
	_, err = nemesis.Confirm(ctx, c, spike, nemesis.Active)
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
		require.Equal(t, c.isHidden, nemesis.IsHidden(nemesis.Stacked(faults[1], faults[:1])), "%s above %s", c.above, c.below)
	}
}

// jitteryNetwork is a nemesis.ShapedNetwork whose jitter is as misleading as it can be. It shortens each burst on a
// limited link, and prolongs it on any other.
type jitteryNetwork struct{ nemesis.ShapedNetwork }

func (n jitteryNetwork) TestLinks(_ context.Context, links []cluster.Link, t cluster.LinkTest) ([]cluster.LinkResult, error) {
	var results []cluster.LinkResult
	for _, l := range links {
		traffic := n.Links[l]
		atOneKbps := time.Duration(8*t.Bytes*(t.Packets-1)) * time.Millisecond
		span := traffic.Jitter
		if traffic.Bandwidth > 0 {
			span = atOneKbps/time.Duration(traffic.Bandwidth) - traffic.Jitter
		}
		results = append(results, cluster.LinkResult{Link: l, Sent: t.Packets, Received: t.Packets, Rate: int(atOneKbps / span)})
	}
	return results, nil
}

func TestJitterNeitherHidesNorFeignsABandwidthLimit(t *testing.T) {
	for _, jitter := range []string{"6ms", "30ms", "50ms"} {
		for _, kbps := range []string{"64", "100", "1000", "10000"} {
			steps := "at: 1s, fault: delay, delay: 100ms, jitter: " + jitter + "; at: 2s, for: 1s, fault: bandwidth, kbps: " + kbps
			faults := bindOverlapping(t, steps)
			ctx, c := t.Context(), jitteryNetwork{nemesis.ShapedNetwork{Links: map[cluster.Link]cluster.Traffic{}}}
			require.NoError(t, faults[0].Inject(ctx, c))
			limit := nemesis.Stacked(faults[1], faults[:1])

			_, err := nemesis.Confirm(ctx, c, limit, nemesis.Active)
			require.ErrorIs(t, err, nemesis.ErrProbeMismatch, steps)
			require.NoError(t, limit.Inject(ctx, c))
			_, err = nemesis.Confirm(ctx, c, limit, nemesis.Active)
			require.NoError(t, err, steps)
		}
	}
}

func TestACrashOfAWrittenScheduleDoesNotWaitForAStalledDisk(t *testing.T) {
	const stall = "at: 1s, for: 9s, fault: disk, trouble: stalled, targets: n1; at: 3s, for: 1s, fault: "
	for _, kind := range []string{"kill", "terminate", "power"} {
		require.Equal(t, []history.NodeID{"n1"}, nemesis.HitBy(bindOverlapping(t, stall+kind+", targets: n1")[1]))
		require.Len(t, nemesis.HitBy(bindOverlapping(t, stall+kind+", targets: all")[1]), 5)
	}
}

func TestACrashNeverDrawsAStalledNode(t *testing.T) {
	hitsStalled := func(stalled history.NodeID, spec nemesis.Spec, seed uint64) bool {
		v := view(5, seed)
		v.Leader = "n1"
		v.Hit = func(step int) []history.NodeID { return [][]history.NodeID{{stalled}, {"n5"}}[step-1] }
		stall := nemesis.Disk{Targets: nemesis.Targets{Names: v.Hit(1)}, Trouble: cluster.DiskStalled, Crashable: true}
		v.Held = []nemesis.Damage{stall.Damage()}

		kill, err := nemesis.Kill{Targets: nemesis.Targets{Spec: spec}}.Bind(v)
		require.NoError(t, err, spec)
		return slices.Contains(nemesis.HitBy(kill), stalled)
	}

	for seed := range uint64(20) {
		for _, spec := range []nemesis.Spec{
			nemesis.One, nemesis.Some, nemesis.MinorityThird, nemesis.Minority, nemesis.Majority, nemesis.MajorityOrMore, nemesis.Follower, nemesis.FollowersButOne, nemesis.LeaderAndFollower,
			nemesis.LeaderInMinority, "2-nodes", "2-followers", "follower-but-step-2", "half-but-step-2", "all-but-step-1",
		} {
			require.False(t, hitsStalled("n2", spec, seed), spec)
		}
		for _, spec := range []nemesis.Spec{nemesis.All, nemesis.Followers, "step-1", "all-but-step-2"} {
			require.True(t, hitsStalled("n2", spec, seed), spec)
		}
		for _, spec := range []nemesis.Spec{nemesis.Leader, nemesis.LeaderAndFollower, nemesis.LeaderInMinority} {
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

// cutNetwork adds partitions to a nemesis.ShapedNetwork.
type cutNetwork struct {
	nemesis.ShapedNetwork
	cut map[cluster.Link]bool
}

func (n cutNetwork) TestLinks(ctx context.Context, links []cluster.Link, t cluster.LinkTest) ([]cluster.LinkResult, error) {
	results, err := n.ShapedNetwork.TestLinks(ctx, links, t)
	for i, r := range results {
		if n.cut[r.Link] {
			results[i].Received = 0
		}
	}
	return results, err
}

func TestAPartitionIsToldFromADelay(t *testing.T) {
	near, far := cluster.Link{From: "n1", To: "n2"}, cluster.Link{From: "n1", To: "n3"}
	c := cutNetwork{nemesis.ShapedNetwork{Links: map[cluster.Link]cluster.Traffic{}}, map[cluster.Link]bool{}}
	delay, err := nemesis.Delay{Route: nemesis.Route{Links: []nemesis.Link{nemesis.Link(far)}}, Delay: nemesis.Duration(3 * time.Second)}.Bind(view(3, 1))
	require.NoError(t, err)
	require.NoError(t, delay.Inject(t.Context(), c))

	partition := func(links ...cluster.Link) nemesis.Probed {
		f := nemesis.Partition{Shape: nemesis.Listed}
		for _, l := range links {
			f.Links = append(f.Links, nemesis.Link(l))
		}
		return nemesis.Stacked(f, []nemesis.Fault{delay}).(nemesis.Probed)
	}
	isSeen := func(f nemesis.Fault, want nemesis.FaultState) bool {
		_, err := nemesis.Confirm(t.Context(), c, f, want)
		return err == nil
	}
	for _, c.cut[far] = range []bool{true, false} {
		require.Equal(t, c.cut[far], isSeen(partition(far), nemesis.Active))
		require.Equal(t, !c.cut[far], isSeen(partition(far), nemesis.Healed))
	}

	// If there is a faster link, only the periodic probes wait for the slow one.
	c.cut[near] = true
	require.True(t, isSeen(partition(near, far), nemesis.Active))
	_, err = partition(near, far).Probe(t.Context(), c, nemesis.Active)
	require.ErrorIs(t, err, nemesis.ErrProbeMismatch)
}

func nodes(n int) []history.NodeID {
	var all []history.NodeID
	for i := range n {
		all = append(all, history.NodeID(fmt.Sprintf("n%d", i+1)))
	}
	return all
}

func view(n int, seed uint64) nemesis.View {
	return nemesis.View{Nodes: nodes(n), Leader: "n2", Rand: rand.New(rand.NewPCG(seed, 0))}
}

func minuteOnFiveNodes() nemesis.Profile {
	return nemesis.Profile{Kinds: nemesis.Kinds(), Nodes: []history.NodeID{"n1", "n2", "n3", "n4", "n5"}, Duration: time.Minute}
}

// readSteps reads steps that are written without braces, and separated by semicolons.
func readSteps(p nemesis.Profile, steps string) (nemesis.Schedule, error) {
	return schedulefile.Read(p, strings.NewReader("- {"+strings.ReplaceAll(steps, "; ", "}\n- {")+"}\n"), nil)
}

func formatSchedule(t require.TestingT, s nemesis.Schedule) string {
	var text bytes.Buffer
	require.NoError(t, nemesis.WriteSchedule(&text, s))
	return text.String()
}
