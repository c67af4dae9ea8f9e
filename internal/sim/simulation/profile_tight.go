package simulation

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/internal/sim"
	"senkei/nemesis"
	"senkei/workloads"
)

// This file holds the "tight" profile, which lowers the node's resource limits so that even a short run reaches
// them. The profile also adds visitors, which are extra clients that fuzz the node's API (see sim.Visitors).
// The "swarm" profile uses some of the helpers here for the same purposes.
//
// Take care when editing this file. If the order of the random draws changes, every seed generates a different
// plan than before.

// drawTightProfile sets up the "tight" profile. It sets the node's resource limits so low that a few log
// entries reach them. It also adds extra clients that fuzz the node's API (see sim.Visitors).
func drawTightProfile(rng *rand.Rand, d *draft) {
	s := &d.Settings
	d.setNodeCount(pick(rng, 3, 3, 4, 5))
	d.Clients = 6
	d.keys = 2
	d.perKey = 40
	d.operationCount = 150
	s.ElectionTimeout = pick[time.Duration](rng, 150, 300) * time.Millisecond
	s.HeartbeatInterval = s.ElectionTimeout / pick(rng, time.Duration(3), 5)
	s.Tick = s.HeartbeatInterval / 4
	s.RequestTimeout = s.ElectionTimeout * pick(rng, time.Duration(4), 12)
	s.SnapshotMargin = pick(rng, uint64(1), 3, 10)
	s.ChunkBytes = pick(rng, 50, 100, 300)
	d.Safety = 40 * s.ElectionTimeout
	if rng.IntN(3) == 0 {
		s.Lease, s.Client.LeaseReads = s.ElectionTimeout*leasePercent/100, true
	}
	// For some seeds, keep servers busy for a long time after each step. Messages then pile up, so that a
	// server processes old and new messages in the same batch.
	s.WorkMax = pick(rng, 0, time.Millisecond, 40*time.Millisecond)
	n := &s.Network
	n.DelayMax = pick(rng, n.DelayMax, s.ElectionTimeout/10)
	n.Loss = pick(rng, 0, 0, 200)
	n.Duplicate = pick(rng, 0, 1000, 5000)
	n.Reorder = pick(rng, 0, 100)
	s.Disk.Fatal = pick(rng, 0, 1000, 5000)
	n.CutsSpare = rng.IntN(2) == 0
	s.Visitors = sim.Visitors{Count: 1 + rng.IntN(4), Every: s.ElectionTimeout / pick(rng, time.Duration(4), 15)}
	b := &s.Bounds
	s.Client.Sessions = rng.IntN(2) == 0
	if s.Client.Sessions {
		s.Client.RetryAfter, s.Client.Loss = 2*s.ElectionTimeout, 200
	} else { // the clients use no sessions, so it is harmless if the node evicts some
		s.Visitors.Sessions = true
		b.Sessions = pick(rng, 0, 2, 5)
	}
	if rng.IntN(2) == 0 { // lower the limits in only half of the plans, as low limits hide some behaviour
		b.Events = pick(rng, 0, 5, 50)
		b.Open = pick(rng, 0, 0, 10)
		b.AppendBytes = pick(rng, 0, 1, 300)
		b.InflightEntries = pick(rng, 0, 2, 10)
		b.InflightBytes = pick(rng, 0, 0, 300)
		b.LogBytes = pick(rng, 0, 0, 3000)
		if b.LogBytes > 0 {
			s.SnapshotMargin = 50 // otherwise compaction keeps the log below the limit
		}
		b.UncommittedBytes = pick(rng, 0, 300, 1000)
	}
	if s.SnapshotMargin <= 3 {
		b.LogBytes = 300 // so that a slow receiver of a snapshot fills the leader's log, and needs another snapshot
	}
	d.combined = append(slices.Clip(faultGroupGenerators), leaderRemoved, receiverFallsSilent, slowDiskDuringSnapshot)
	d.pauseFactor = pick(rng, time.Duration(1), 8)
	addCoincidences(d)
}

// addVisitors adds visitors to a random half of the plans. Visitors are extra clients that fuzz the many API
// calls that no workload makes (see sim.Visitors). Those plans may also get lower resource limits.
func addVisitors(rng *rand.Rand, s *Settings) {
	if rng.IntN(2) == 0 {
		return
	}
	s.Visitors = sim.Visitors{
		Count: 1 + rng.IntN(2), Every: s.ElectionTimeout / pick(rng, time.Duration(1), 4),
		Sessions: !s.Client.Sessions,
	}
	b := &s.Bounds
	if s.Visitors.Sessions {
		b.SessionBytes = pick(rng, 0, 1000)
	}
	b.Events = pick(rng, 0, 5)
	b.Open = pick(rng, 0, 10)
	b.InflightEntries = pick(rng, 0, 3)
	b.LogBytes = pick(rng, 0, 3000)
}

// addCoincidences makes rare interleavings likelier, by randomly enabling some of the following:
//   - redelivery of old messages;
//   - an administrator who sends ill-timed and invalid requests (see sim.Visitors.Operator);
//   - busy servers and slow disks;
//   - lower resource limits.
//
// It uses its own random generator, so it does not affect the random choices for the rest of the plan.
func addCoincidences(d *draft) {
	if d.userNodes {
		return // a user's nodes choose their own timeouts and limits
	}
	rng, s := rand.New(rand.NewPCG(d.Seed, 6)), &d.Settings
	s.Network.Echo = pick(rng, 0, 2000, 7000)
	s.Visitors.Operator = s.ElectionTimeout * pick(rng, time.Duration(0), 2, 8)
	s.WorkMax = pick(rng, s.WorkMax, s.WorkMax, s.WorkMax, s.ElectionTimeout/8)
	s.Disk.SyncMax = max(s.Disk.SyncMax, pick(rng, 0, 0, 0, s.ElectionTimeout/4))
	if rng.IntN(2) == 0 {
		lowerOtherLimits(rng, d)
	}
	if s.WorkMax >= s.Tick && rng.IntN(2) == 0 { // a busy follower can time out and hear its leader in one step
		for at := s.ElectionTimeout; at < d.Safety; at += s.ElectionTimeout / 2 {
			d.Interventions = append(d.Interventions, Intervention{At: at, Do: TimeOut, Node: pick(rng, d.Nodes...)})
		}
	}
}

// lowerOtherLimits randomly lowers more of the node's resource limits, beyond those that the profile has
// already set.
func lowerOtherLimits(rng *rand.Rand, d *draft) {
	b := &d.Settings.Bounds
	b.EventBytes = pick(rng, 0, 400)
	b.Forwards = pick(rng, 0, 2, 8)
	b.GroupBytes = pick(rng, 0, 30)
	b.AppendBytes = cmp.Or(b.AppendBytes, pick(rng, 0, 120))
	b.InflightBytes = cmp.Or(b.InflightBytes, pick(rng, 0, 0, 400))
	b.UncommittedBytes = cmp.Or(b.UncommittedBytes, pick(rng, 0, 0, 300))
	if d.Workload == workloads.Register().Name { // other workloads need whole ranges and long values
		b.ValueBytes = pick(rng, 0, 2, 20)
		b.RangeItems = pick(rng, 0, 1, 3)
		b.RangeBytes = pick(rng, 0, 5, 24)
		b.ResultBytes = pick(rng, 0, 5, 24)
	}
}

// receiverFallsSilent makes a server stop responding while the leader is sending it a snapshot:
//  1. Kill the server, so that it falls behind.
//  2. Restart it. It now needs a snapshot, but the network drops all snapshot messages.
//  3. Pause it until the leader gives up and releases the snapshot.
func receiverFallsSilent(c *faultCombiner, at time.Duration) []nemesis.Step {
	one, away := c.randomNode(), c.between(200, 300)
	return []nemesis.Step{
		{At: at, For: away, Fault: nemesis.Kill{Targets: one}},
		{
			At: at, For: c.between(600, 700),
			Fault: nemesis.Partition{Shape: nemesis.Isolate, Targets: one, Messages: []string{"Snapshot"}},
		},
		{At: at + away + c.between(100, 200), For: c.between(1500, 2400), Fault: nemesis.Pause{Targets: one}},
	}
}

// slowDiskDuringSnapshot partitions a server, so that it falls behind and needs a snapshot. Just after the
// partition heals, it slows down that server's disk. A second snapshot can then arrive before the server has
// written the first.
func slowDiskDuringSnapshot(c *faultCombiner, at time.Duration) []nemesis.Step {
	one, away := c.randomNode(), c.between(200, 300)
	trouble := pick(c.rng, cluster.DiskSlow, cluster.DiskStalled)
	return []nemesis.Step{
		{At: at, For: away, Fault: nemesis.Partition{Shape: nemesis.Isolate, Targets: one}},
		{
			At: at + away + c.between(0, 40), For: c.between(300, 800),
			Fault: nemesis.Disk{Targets: one, Trouble: trouble},
		},
	}
}

// leaderRemoved requests the leader's removal from the cluster. At about the same time, it cuts off the
// leader and one follower from the other nodes.
func leaderRemoved(c *faultCombiner, at time.Duration) []nemesis.Step {
	pair := nemesis.Partition{Shape: nemesis.Isolate, Targets: nemesis.Targets{Spec: nemesis.LeaderAndFollower}}
	return []nemesis.Step{
		{At: at, For: c.between(100, 300), Fault: nemesis.Member{Targets: leader}},
		{At: at + c.between(0, 10), For: c.between(100, 300), Fault: pair},
	}
}
