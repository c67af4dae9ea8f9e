package simulation

import (
	"math/rand/v2"
	"time"

	"senkei/nemesis"
)

// Senkei comes with a course that guides a user through implementing Raft in stages. This file holds the
// scripted fault scenarios that test the user's node at each stage. To use a new scenario, pass it to
// applyScenario in one of the profiles that Stages returns.

// A scenario scripts a plan's faults to expose one typical mistake in Raft implementations, which random
// faults would seldom expose.
//
// Senkei does not know the election timeout of a user's nodes. Each phase of a scenario therefore lasts long
// enough for any usual timeout.
type scenario func(rng *rand.Rand, d *draft)

const ms = time.Millisecond

var (
	everyNode = nemesis.Targets{Spec: nemesis.All}
	followers = nemesis.Targets{Spec: nemesis.Followers}
)

// applyScenario applies at most one of the scenarios, chosen by the plan's seed. Consecutive seeds take the
// scenarios in turn, and then one seed gets no scenario. With two scenarios, for example, seed 1 gets the
// first, seed 2 gets the second, and seed 3 keeps its random faults. Seed 4 starts the cycle again.
func (d *draft) applyScenario(rng *rand.Rand, scenarios ...scenario) {
	if turn := (d.Seed - 1) % uint64(len(scenarios)+1); turn < uint64(len(scenarios)) {
		scenarios[turn](rng, d)
	}
}

// addFault adds a scripted fault to the plan. It also turns off the profile's random faults.
func (d *draft) addFault(at, lasts time.Duration, f nemesis.Fault) {
	d.kinds = nil
	d.Faults = append(d.Faults, nemesis.Step{At: at, For: lasts, Fault: f})
}

func isolate(t nemesis.Targets) nemesis.Fault {
	return nemesis.Partition{Shape: nemesis.Isolate, Targets: t}
}

func sameAs(step int) nemesis.Targets { return nemesis.Targets{Spec: nemesis.SameAs(step)} }

// lateVotes delays all messages by up to a few election timeouts, so that candidates compete and replies arrive
// in later terms.
func lateVotes(rng *rand.Rand, d *draft) {
	d.setNodeCount(pick(rng, 3, 5))
	d.kinds, d.Safety = nil, 20*time.Second
	n := &d.Settings.Network
	n.Loss = 1500
	n.Late = 10_000
	n.LateBy = pick(rng, 1500*ms, 2500*ms)
	n.Duplicate, n.ReorderBy = 3000, 300*ms
}

// deposedLeaders isolates one leader after another, while clients keep sending to all nodes.
func deposedLeaders(_ *rand.Rand, d *draft) {
	d.Safety, d.Clients = 13*time.Second, 2*len(d.Nodes)
	d.operationCount = min(d.operationCount*100, 250) // 250, but 0 stays 0 in a stage without clients
	d.Settings.Client.OpTimeout = 300 * ms
	for at := 2 * time.Second; at < 12*time.Second; at += 2500 * ms {
		d.addFault(at, 2498*ms, isolate(leader))
	}
}

// figure8 reproduces Figure 8 of the Raft paper:
//
//  1. Leader A is isolated, and appends entries that it cannot replicate.
//  2. The same happens to leader B in a later term.
//  3. A is elected again, and replicates its old entries. No client sends a new request.
//  4. B is elected again, and overwrites A's entries.
func figure8(_ *rand.Rand, d *draft) {
	d.setNodeCount(3)
	d.Safety = 11 * time.Second
	d.Clients = 6
	d.operationCount = 900
	d.Settings.Client.OpTimeout = 100 * ms
	d.burstTimes = []time.Duration{2010 * ms, 4510 * ms}
	d.addFault(2000*ms, 2499*ms, isolate(leader))
	d.addFault(4500*ms, 2999*ms, isolate(leader))
	d.addFault(4500*ms, 700*ms, nemesis.Pause{Targets: sameAs(1)})
	d.addFault(7500*ms, 3000*ms, isolate(sameAs(1)))
}

// oldAppends delivers duplicates of old messages after newer messages have arrived.
func oldAppends(_ *rand.Rand, d *draft) {
	n := &d.Settings.Network
	n.Duplicate = 4000
	n.Reorder = 2000
	n.ReorderBy = 400 * ms
}

// crashAll cuts the power of all nodes at once, 3 s and 6 s into the run. A node that acknowledges a client's
// write before saving it to disk will then lose that write.
func crashAll(_ *rand.Rand, d *draft) {
	d.addFault(3000*ms, 200*ms, nemesis.Power{Targets: everyNode})
	d.addFault(6000*ms, 200*ms, nemesis.Power{Targets: everyNode})
}

// cutPowerDuringSync is a fault scenario that catches followers that acknowledge log entries before syncing
// them. It cuts the followers' power while new entries are still on their way to disk. It also isolates the
// leader, so that the followers must continue without the leader's copy of those entries.
func cutPowerDuringSync(rng *rand.Rand, d *draft) {
	d.setNodeCount(3)
	d.Safety, d.operationCount = 18*time.Second, 300
	d.Settings.Disk.SyncMin, d.Settings.Disk.SyncMax = 40*ms, 40*ms
	d.Settings.Client.OpTimeout = 300 * ms
	for at := 3 * time.Second; at < 16*time.Second; at += 3 * time.Second {
		// Send a burst of requests just before the power cut, so that the followers lose power in the middle of
		// their 40 ms sync. The right timing depends on how the user's leader works:
		//
		//   - A leader that replicates at once: a burst 30 ms before the cut leaves the followers about 30 ms.
		//   - A leader that first spends 40 ms on its own sync: a burst 65 ms before the cut leaves them 25 ms.
		//
		// We don't know which kind of leader we have, so pick at random.
		d.burstTimes = append(d.burstTimes, at-pick(rng, 30*ms, 65*ms, 65*ms))
		d.addFault(at-300*ms, 400*ms, nemesis.Kill{Targets: nemesis.Targets{Spec: nemesis.Follower}})
		d.addFault(at, 2000*ms, isolate(leader))
		d.addFault(at, 100*ms, nemesis.Power{Targets: followers})
	}
}

// twoChanges requests two membership changes at once.
func twoChanges(_ *rand.Rand, d *draft) {
	d.setNodeCount(5)
	for _, at := range []time.Duration{3 * time.Second, 7 * time.Second} {
		for range 2 {
			d.addFault(at, 2*time.Second, nemesis.Member{Targets: nemesis.Targets{Spec: nemesis.Follower}})
		}
	}
}

// moveIntoBursts reschedules operations so that all clients send at the same moments. For each of the given
// times, it takes each client's first operation at or after that time, and moves the operation to exactly
// that time. All other operations are dropped.
func moveIntoBursts(ops []Operation, times []time.Duration) (kept []Operation) {
	for _, at := range times {
		seen := map[int]bool{}
		for _, op := range ops {
			if op.At >= at && !seen[op.Client] {
				seen[op.Client], op.At = true, at
				kept = append(kept, op)
			}
		}
	}
	return kept
}
