package simulation

import (
	"math/rand/v2"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

// This file defines combinations: groups of faults that overlap in time. Some bugs show only when two or three faults
// hit the leader, or the leader and one follower, within a fraction of an election timeout. Faults that are planned one
// after another never coincide like that.

// A faultGroupGenerator is a function that generates one group of overlapping faults. The first fault starts at
// the given time.
//
// A generator need not respect the limit on how many nodes may be disabled at once. As with any schedule, the
// fault injector enforces that limit when it chooses each fault's target nodes.
type faultGroupGenerator func(c *faultCombiner, at time.Duration) []nemesis.Step

// faultCombiner holds the inputs for generating a group of overlapping faults: the source of randomness, the
// election timeout that scales the faults' timing, and the nodes that the faults may hit.
type faultCombiner struct {
	rng     *rand.Rand
	timeout time.Duration // election timeout
	nodes   []history.NodeID
}

var leader = nemesis.Targets{Spec: nemesis.Leader}

// between returns a random duration from low to high percent of an election timeout, inclusive.
func (c *faultCombiner) between(low, high int) time.Duration {
	return (c.timeout * time.Duration(low+c.rng.IntN(high-low+1)) / 100).Truncate(time.Millisecond)
}

func (c *faultCombiner) randomNode() nemesis.Targets {
	return nemesis.Targets{Names: []history.NodeID{pick(c.rng, c.nodes...)}}
}

// partition returns a step that cuts off the target nodes at the given time, for two to six election
// timeouts. Some cuts, chosen at random, block only one direction or only some kinds of message.
func (c *faultCombiner) partition(at time.Duration, t nemesis.Targets) nemesis.Step {
	f := nemesis.Partition{Shape: nemesis.Isolate, Targets: t}
	if c.rng.IntN(3) == 0 {
		f.Shape, f.Direction = nemesis.OneWay, pick(c.rng, nemesis.In, nemesis.Out)
	}
	if c.rng.IntN(4) == 0 {
		f.Messages = pick(c.rng, [][]string{
			{"Append"}, {"AppendReply"}, {"Vote"}, {"VoteReply", "PreVoteReply"},
			{"TimeoutNow"}, {"Snapshot"}, {"SnapshotReply"},
		}...)
	}
	return nemesis.Step{At: at, For: c.between(200, 600), Fault: f}
}

// faultGroupGenerators lists the groups of overlapping faults that profiles and Mutate choose from. They choose
// by index, so adding or reordering entries changes the plans of existing seeds.
var faultGroupGenerators = []faultGroupGenerator{
	// The leader is cut off and then paused. When it resumes, its inbox may still hold messages from before
	// it was cut off.
	func(c *faultCombiner, at time.Duration) []nemesis.Step {
		return []nemesis.Step{
			c.partition(at, leader),
			{At: at + c.between(0, 20), For: c.between(100, 350), Fault: nemesis.Pause{Targets: leader}},
		}
	},
	// The leader is cut off during a leadership transfer.
	func(c *faultCombiner, at time.Duration) []nemesis.Step {
		return []nemesis.Step{{At: at, Fault: nemesis.Transfer{}}, c.partition(at+c.between(0, 30), leader)}
	},
	// A node restarts quickly during a partition.
	func(c *faultCombiner, at time.Duration) []nemesis.Step {
		split := nemesis.Partition{Shape: nemesis.Halves}
		if len(c.nodes) > 2 {
			split.Shape = pick(c.rng, nemesis.Halves, nemesis.Ring, nemesis.Bridge, nemesis.Bridge)
		}
		return []nemesis.Step{
			{At: at, For: c.between(300, 600), Fault: split},
			{At: at + c.between(0, 120), For: c.between(5, 50), Fault: nemesis.Kill{Targets: c.randomNode()}},
		}
	},
	// A node is cut off, and the leader is killed soon afterwards.
	func(c *faultCombiner, at time.Duration) []nemesis.Step {
		return []nemesis.Step{
			c.partition(at, c.randomNode()),
			{At: at + c.between(0, 250), For: c.between(50, 300), Fault: nemesis.Kill{Targets: leader}},
		}
	},
	// The leader's disk stalls.
	func(c *faultCombiner, at time.Duration) []nemesis.Step {
		return []nemesis.Step{
			{At: at, For: c.between(500, 900), Fault: nemesis.Disk{Targets: leader, Trouble: cluster.DiskStalled}},
		}
	},
	// The leader's disk is slow, and the leader is cut off. Another node can then take over while the old
	// leader's disk writes are still pending.
	func(c *faultCombiner, at time.Duration) []nemesis.Step {
		return []nemesis.Step{
			{At: at, For: c.between(300, 600), Fault: nemesis.Disk{Targets: leader, Trouble: cluster.DiskSlow}},
			c.partition(at+c.between(0, 50), leader),
		}
	},
	// A node is cut off. Then the leader or a random node loses power, which discards its unsynced writes.
	func(c *faultCombiner, at time.Duration) []nemesis.Step {
		return []nemesis.Step{
			c.partition(at, c.randomNode()),
			{
				At: at + c.between(0, 150), For: c.between(5, 100),
				Fault: nemesis.Power{Targets: pick(c.rng, leader, c.randomNode())},
			},
		}
	},
	// All nodes lose power. Anything that a majority hasn't synced is lost, even if it was acknowledged.
	func(c *faultCombiner, at time.Duration) []nemesis.Step {
		return []nemesis.Step{
			{At: at, For: c.between(5, 100), Fault: nemesis.Power{Targets: nemesis.Targets{Spec: nemesis.All}}},
		}
	},
	// The leader is cut off, and is reconnected just as its successor is being elected. All nodes restart
	// moments later, before the new leader has had time to replicate more entries.
	func(c *faultCombiner, at time.Duration) []nemesis.Step {
		away := c.partition(at, leader)
		away.For = c.between(130, 300)
		return []nemesis.Step{
			away,
			{
				At: at + away.For + c.between(2, 60), For: c.between(5, 30),
				Fault: nemesis.Kill{Targets: nemesis.Targets{Spec: nemesis.All}},
			},
		}
	},
	// A node is removed from the cluster's membership, and the leader is cut off moments later. The partition
	// may then interrupt the membership change before the change has been committed.
	func(c *faultCombiner, at time.Duration) []nemesis.Step {
		return []nemesis.Step{
			{At: at, For: c.between(100, 400), Fault: nemesis.Member{Targets: c.randomNode()}},
			c.partition(at+c.between(0, 20), leader),
		}
	},
	// Messages to the leader are delayed, and then messages from the leader are dropped.
	func(c *faultCombiner, at time.Duration) []nemesis.Step {
		hears := nemesis.Route{Targets: leader, Direction: nemesis.In}
		return []nemesis.Step{
			{
				At: at, For: c.between(400, 600),
				Fault: nemesis.Delay{Route: hears, Delay: nemesis.Duration(c.between(40, 95))},
			},
			{
				At: at + c.between(100, 250), For: c.between(200, 400),
				Fault: nemesis.Partition{Shape: nemesis.OneWay, Targets: leader, Direction: nemesis.Out},
			},
		}
	},
	// This combination tries to get a new leader elected while the old leader still believes that it leads.
	//
	// First a partition cuts some node C off from the leader, so C starts to campaign. The other followers
	// refuse to vote for C, because they have heard from the leader recently. Restarting them makes them forget
	// that. The leader is paused during the restart, so that no new heartbeat reminds them before C asks again.
	func(c *faultCombiner, at time.Duration) []nemesis.Step {
		split := nemesis.Partition{Shape: nemesis.Halves}
		if len(c.nodes) > 2 {
			split.Shape = nemesis.Bridge
		}
		asleep := at + c.between(120, 300)
		return []nemesis.Step{
			{At: at, For: c.between(400, 600), Fault: split},
			{At: asleep, For: c.between(30, 80), Fault: nemesis.Pause{Targets: leader}},
			{
				At: asleep + c.between(0, 10), For: c.between(2, 20),
				Fault: nemesis.Kill{Targets: nemesis.Targets{Spec: nemesis.Followers}},
			},
		}
	},
	// The leader is isolated with one follower. After the partition heals, leadership is transferred.
	func(c *faultCombiner, at time.Duration) []nemesis.Step {
		pair := nemesis.Partition{Shape: nemesis.Isolate, Targets: nemesis.Targets{Spec: nemesis.LeaderAndFollower}}
		apart := c.between(130, 250)
		return []nemesis.Step{
			{At: at, For: apart, Fault: pair}, {At: at + apart + c.between(5, 50), Fault: nemesis.Transfer{}},
		}
	},
	// The leader is paused, and resumes unaware that time has passed.
	func(c *faultCombiner, at time.Duration) []nemesis.Step {
		return []nemesis.Step{{At: at, For: c.between(100, 400), Fault: nemesis.Pause{Targets: leader}}}
	},
}

// drawOverlappingFaults generates all the faults of a plan, as a series of groups. The faults within a group
// overlap in time, and each group is followed by a pause. Groups are added until the time for injecting faults
// is used up, so the last group may run past that time.
func drawOverlappingFaults(rng *rand.Rand, d *draft) Faults {
	c := &faultCombiner{rng: rng, timeout: d.Settings.ElectionTimeout, nodes: d.Nodes}
	var all nemesis.Schedule
	for at := 3 * c.timeout; at < d.Safety; {
		steps := pick(rng, d.combined...)(c, at)
		for _, s := range steps {
			at = max(at, s.At+s.For)
		}
		all = append(all, steps...)
		at += c.between(50, 300) * max(1, d.pauseFactor)
	}
	return Faults(all.Sorted())
}
