package simulation

import (
	"math/rand/v2"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

// Some bugs show only where two or three faults meet at the leader, or at it and one follower,
// within a part of an election timeout. Planned one after the other, faults never do.

// combination returns several faults that start at a given time. As with any schedule, the fault
// budget is enforced when they are bound to nodes.
type combination func(c *combiner, at time.Duration) []nemesis.Step

// combiner is what combinations draw from.
type combiner struct {
	rng     *rand.Rand
	timeout time.Duration // of elections
	nodes   []history.NodeID
}

var leader = nemesis.Targets{Spec: nemesis.Leader}

// between draws a time, in parts of a hundred of an election timeout.
func (c *combiner) between(low, high int) time.Duration {
	return (c.timeout * time.Duration(low+c.rng.IntN(high-low+1)) / 100).Truncate(time.Millisecond)
}

func (c *combiner) one() nemesis.Targets {
	return nemesis.Targets{Names: []history.NodeID{pick(c.rng, c.nodes...)}}
}

// cut is a partition that begins at a time and lasts for some election timeouts.
func (c *combiner) cut(at time.Duration, t nemesis.Targets) nemesis.Step {
	f := nemesis.Partition{Shape: nemesis.Isolate, Targets: t}
	if c.rng.IntN(3) == 0 {
		f.Shape, f.Direction = nemesis.OneWay, pick(c.rng, nemesis.In, nemesis.Out)
	}
	if c.rng.IntN(4) == 0 {
		f.Messages = pick(c.rng, [][]string{
			{"Append"}, {"AppendReply"}, {"Vote"}, {"VoteReply", "PreVoteReply"}, {"TimeoutNow"}, {"Snapshot"}, {"SnapshotReply"},
		}...)
	}
	return nemesis.Step{At: at, For: c.between(200, 600), Fault: f}
}

var allCombinations = []combination{
	// The leader is cut off and sleeps; what it was told before waits for it.
	func(c *combiner, at time.Duration) []nemesis.Step {
		return []nemesis.Step{
			c.cut(at, leader),
			{At: at + c.between(0, 20), For: c.between(100, 350), Fault: nemesis.Pause{Targets: leader}},
		}
	},
	// It is cut off while it hands over.
	func(c *combiner, at time.Duration) []nemesis.Step {
		return []nemesis.Step{{At: at, Fault: nemesis.Transfer{}}, c.cut(at+c.between(0, 30), leader)}
	},
	// Somebody restarts quickly while others do not hear each other.
	func(c *combiner, at time.Duration) []nemesis.Step {
		split := nemesis.Partition{Shape: nemesis.Halves}
		if len(c.nodes) > 2 {
			split.Shape = pick(c.rng, nemesis.Halves, nemesis.Ring, nemesis.Bridge, nemesis.Bridge)
		}
		return []nemesis.Step{
			{At: at, For: c.between(300, 600), Fault: split},
			{At: at + c.between(0, 120), For: c.between(5, 50), Fault: nemesis.Kill{Targets: c.one()}},
		}
	},
	// It is cut off, and the next one soon after it.
	func(c *combiner, at time.Duration) []nemesis.Step {
		return []nemesis.Step{
			c.cut(at, c.one()),
			{At: at + c.between(0, 250), For: c.between(50, 300), Fault: nemesis.Kill{Targets: leader}},
		}
	},
	// Its disk hangs.
	func(c *combiner, at time.Duration) []nemesis.Step {
		return []nemesis.Step{{At: at, For: c.between(500, 900), Fault: nemesis.Disk{Targets: leader, Trouble: cluster.DiskStalled}}}
	},
	// Its disk is slow while others take over, so that what it writes is replaced meanwhile.
	func(c *combiner, at time.Duration) []nemesis.Step {
		return []nemesis.Step{
			{At: at, For: c.between(300, 600), Fault: nemesis.Disk{Targets: leader, Trouble: cluster.DiskSlow}},
			c.cut(at+c.between(0, 50), leader),
		}
	},
	// Somebody is cut off and then the power of others fails, with what they had not synced.
	func(c *combiner, at time.Duration) []nemesis.Step {
		return []nemesis.Step{
			c.cut(at, c.one()),
			{At: at + c.between(0, 150), For: c.between(5, 100), Fault: nemesis.Power{Targets: pick(c.rng, leader, c.one())}},
		}
	},
	// All nodes lose power. Anything that a majority hasn't synced is lost, even if it was acknowledged.
	func(c *combiner, at time.Duration) []nemesis.Step {
		return []nemesis.Step{{At: at, For: c.between(5, 100), Fault: nemesis.Power{Targets: nemesis.Targets{Spec: nemesis.All}}}}
	},
	// It is cut off and comes back as soon as there is another one, and before the logs have grown all
	// restart.
	func(c *combiner, at time.Duration) []nemesis.Step {
		away := c.cut(at, leader)
		away.For = c.between(130, 300)
		return []nemesis.Step{away, {At: at + away.For + c.between(2, 60), For: c.between(5, 30), Fault: nemesis.Kill{Targets: nemesis.Targets{Spec: nemesis.All}}}}
	},
	// The members change while the leader is cut off.
	func(c *combiner, at time.Duration) []nemesis.Step {
		return []nemesis.Step{
			{At: at, For: c.between(100, 400), Fault: nemesis.Member{Targets: c.one()}},
			c.cut(at+c.between(0, 20), leader),
		}
	},
	// What it is told comes late, and then nobody hears it.
	func(c *combiner, at time.Duration) []nemesis.Step {
		hears := nemesis.Route{Targets: leader, Direction: nemesis.In}
		return []nemesis.Step{
			{At: at, For: c.between(400, 600), Fault: nemesis.Delay{Route: hears, Delay: nemesis.Duration(c.between(40, 95))}},
			{At: at + c.between(100, 250), For: c.between(200, 400), Fault: nemesis.Partition{Shape: nemesis.OneWay, Targets: leader, Direction: nemesis.Out}},
		}
	},
	// It sleeps a little while somebody restarts, whom a server asks for votes that has not heard it.
	func(c *combiner, at time.Duration) []nemesis.Step {
		split := nemesis.Partition{Shape: nemesis.Halves}
		if len(c.nodes) > 2 {
			split.Shape = nemesis.Bridge
		}
		asleep := at + c.between(120, 300)
		return []nemesis.Step{
			{At: at, For: c.between(400, 600), Fault: split},
			{At: asleep, For: c.between(30, 80), Fault: nemesis.Pause{Targets: leader}},
			{At: asleep + c.between(0, 10), For: c.between(2, 20), Fault: nemesis.Kill{Targets: nemesis.Targets{Spec: nemesis.Followers}}},
		}
	},
	// It goes on with one follower, without the others, and then one of all leads.
	func(c *combiner, at time.Duration) []nemesis.Step {
		pair := nemesis.Partition{Shape: nemesis.Isolate, Targets: nemesis.Targets{Spec: nemesis.LeaderAndFollower}}
		apart := c.between(130, 250)
		return []nemesis.Step{{At: at, For: apart, Fault: pair}, {At: at + apart + c.between(5, 50), Fault: nemesis.Transfer{}}}
	},
	// It sleeps, and goes on as if nothing had been.
	func(c *combiner, at time.Duration) []nemesis.Step {
		return []nemesis.Step{{At: at, For: c.between(100, 400), Fault: nemesis.Pause{Targets: leader}}}
	},
}

// combinations draws combinations one after the other, until the end of the plan's first phase, which
// may come in the middle of one.
func combinations(rng *rand.Rand, d *draft) Faults {
	c := &combiner{rng: rng, timeout: d.Settings.ElectionTimeout, nodes: d.Nodes}
	var all nemesis.Schedule
	for at := 3 * c.timeout; at < d.Safety; {
		steps := pick(rng, d.combined...)(c, at)
		for _, s := range steps {
			at = max(at, s.At+s.For)
		}
		all = append(all, steps...)
		at += c.between(50, 300) * max(1, d.rest)
	}
	return Faults(all.Sorted())
}
