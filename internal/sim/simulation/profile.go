package simulation

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/sim"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
	"senkei/node/limits"
	"senkei/node/replica"
	"senkei/workloads"
)

// This file turns a seed into a plan. A new profile is added to Profiles.
//
// Adding, removing or reordering a random draw changes the plan of every seed, and so invalidates every run
// hash that has been recorded for a seed. A new feature should therefore use its own random generator, as
// addCoincidences does.

// Profile is a recipe for generating random plans. Each profile starts from the same defaults, and adjusts
// the cluster size, the settings and the kinds of fault.
type Profile struct {
	Name      string
	Summary   string // one line for "senkei sim --help"
	Judged    string // for a stage of the Raft course, a sentence that says which properties are checked
	userNodes *int   // cluster size that was passed to ForOwn; nil for the reference node
	kinds     []string
	draw      func(rng *rand.Rand, p *draft)
}

// draft is a plan under construction, with the parameters that generate the rest of it.
type draft struct {
	Plan
	userNodes      bool     // the plan is for a user's nodes
	kinds          []string // fault kinds
	operationCount int      // approximate number of operations
	keys           int
	perKey         int
	interval       time.Duration // mean time between faults; 0 selects the default of package nemesis
	hold           time.Duration
	// The combined field lists functions that each generate a group of overlapping faults. If it is set,
	// the plan's faults come from these functions, and the kinds field is ignored.
	combined []faultGroupGenerator
	// pauseFactor scales the pause between one group of overlapping faults and the next (see
	// drawOverlappingFaults). A value of 0 is treated as 1.
	pauseFactor time.Duration
	// If burstTimes is set, all clients send their requests at these times, and at no others. If it is nil, the
	// requests are spread over the whole time during which faults are injected.
	burstTimes []time.Duration
}

// Profiles returns the general profiles. The first is the default. The profiles for the Raft course are in
// [Stages].
func Profiles() []Profile {
	return []Profile{
		{
			Name:    "swarm",
			Summary: "everything is random for each seed: sizes, times, the network, the disks, the faults",
			draw:    drawSwarmProfile,
		},
		{
			Name: "standard", Summary: "five nodes, eight clients, thirty seconds, about 500 operations and 10 faults",
			kinds: []string{"kill", "power", "pause", "partition"},
		},
		{
			Name: "kill", Summary: "the standard with kills and partitions: what was written survives",
			kinds: []string{"kill", "partition"},
		},
		{
			Name: "power", Summary: "the standard with power cuts and partitions: what was not synced may be lost",
			kinds: []string{"power", "partition"},
		},
		{Name: "partition", Summary: "the standard with partitions alone", kinds: []string{"partition"}},
		{
			Name: "member", Summary: "nodes leave, return and are replaced, the leadership is handed over",
			kinds: []string{"member", "transfer", "replace", "kill", "partition"}, draw: drawShortLogs,
		},
		{
			Name: "disk", Summary: "disks are slow, stall, fail, fill up and rot",
			kinds: []string{"disk", "power", "replace", "partition"}, draw: drawShortLogs,
		},
		{
			Name: "clock", Summary: "clocks jump and run at wrong speeds, links are slow",
			kinds: []string{"clock", "traffic", "pause", "partition"},
		},
		{
			Name: "lease", Summary: "dense reads, also by lease, while several faults at once meet the leader",
			kinds: []string{"pause", "partition", "kill", "transfer", "disk"}, draw: drawLeaseProfile,
		},
		{
			Name: "election", Summary: "one election after the other, on links and disks so slow that votes split",
			kinds: []string{"pause", "partition", "kill", "power", "transfer", "disk"}, draw: drawElectionProfile,
		},
		{
			Name: "tight", Summary: "low limits, busy servers, and clients that send every kind of request",
			kinds: []string{"pause", "partition", "kill", "power", "transfer", "disk", "member"},
			draw:  drawTightProfile,
		},
		{
			Name:    "storm",
			Summary: "every kind of fault that simulated nodes can have, one after the other and several at once",
			draw:    drawStormProfile,
		},
		{Name: "calm", Summary: "no faults", draw: func(*rand.Rand, *draft) {}},
	}
}

// FindProfile returns the profile with this name. It searches both the general profiles ([Profiles]) and those
// of the Raft course ([Stages]). The error lists the valid names.
func FindProfile(name string) (Profile, error) {
	var names []string
	for _, p := range slices.Concat(Profiles(), Stages()) {
		if scenes.IsSameProfile(p.Name, name) {
			return p, nil
		}
		names = append(names, p.Name)
	}
	return Profile{}, fmt.Errorf("unknown profile %q; choose one of %s", name, strings.Join(names, ", "))
}

// MakePlan generates a random plan. The same seed, profile and workload always give the same plan.
//
// A change to the random draws behind MakePlan changes the plans of existing seeds. Saved failures are not
// affected, because they store the whole plan.
func MakePlan(seed uint64, profile Profile, w workloads.Workload) (Plan, error) {
	rng := rand.New(rand.NewPCG(seed, 4))
	d := standardDraft(seed, profile, w)
	if profile.draw != nil {
		profile.draw(rng, &d)
	}
	if profile.userNodes != nil {
		d.adaptToUserNodes(*profile.userNodes)
	}
	d.Order = slices.Clone(d.Nodes)
	rng.Shuffle(len(d.Order), func(i, j int) { d.Order[i], d.Order[j] = d.Order[j], d.Order[i] })
	options := workloads.Options{Clients: d.Clients, Nodes: len(d.Nodes), Keys: d.keys, OpsPerKey: d.perKey}
	if err := options.Validate(); err != nil {
		return Plan{}, fmt.Errorf("plan of seed %d: %w", seed, err)
	}
	if d.operationCount > 0 {
		d.Operations, d.Final = drawOperations(rng, w, options, d.Nodes, d.Safety, d.operationCount)
	}
	if d.burstTimes != nil {
		d.Operations = moveIntoBursts(d.Operations, d.burstTimes)
	}
	if d.combined != nil {
		d.Faults = drawOverlappingFaults(rng, &d)
	} else if len(d.kinds) > 0 {
		kinds, err := nemesis.Kinds().Choose(d.kinds...)
		if err != nil {
			return Plan{}, fmt.Errorf("plan of seed %d: %w", seed, err)
		}
		faults, err := nemesis.Plan(rng, nemesis.Profile{
			Nodes: d.Nodes, Kinds: kinds, Duration: d.Safety, Interval: d.interval, Hold: d.hold,
		})
		if err != nil {
			return Plan{}, fmt.Errorf("plan of seed %d: %w", seed, err)
		}
		d.Faults = Faults(faults)
	}
	if profile.userNodes != nil {
		d.Faults = faultsForUserNodes(d.Faults, d.Changes)
	}
	return d.Plan, nil
}

// recoveryTimeLimit is how long a majority of the nodes may take to recover after their faults have ended. A
// fault may have set a node's clock back, so the limit includes time for that clock to catch up.
const recoveryTimeLimit = time.Minute

// standardDraft returns the draft from which every profile starts.
func standardDraft(seed uint64, profile Profile, w workloads.Workload) draft {
	d := draft{
		Plan: Plan{
			Version: planVersion, Seed: seed, Profile: profile.Name, Workload: w.Name,
			Clients: 8, Safety: 30 * time.Second, Liveness: recoveryTimeLimit,
			Settings: defaultSettings(),
		},
		userNodes: profile.userNodes != nil, kinds: profile.kinds, operationCount: 500, keys: 3, perKey: 100,
		interval: 1200 * time.Millisecond, hold: 1500 * time.Millisecond,
	}
	d.setNodeCount(5)
	return d
}

// defaultSettings returns the default settings: a small cluster on a slightly unreliable network.
func defaultSettings() Settings {
	return Settings{
		ElectionTimeout: 500 * time.Millisecond, HeartbeatInterval: 100 * time.Millisecond,
		SnapshotMargin: 50, RequestTimeout: time.Second, Tick: 50 * time.Millisecond, WorkMax: time.Millisecond,
		Network: sim.Network{
			DelayMin: time.Millisecond, DelayMax: 5 * time.Millisecond, Jitter: 2 * time.Millisecond,
			Loss: 50, Duplicate: 50, Reorder: 100, ReorderBy: 50 * time.Millisecond,
		},
		Disk: sim.Disk{SyncMin: time.Millisecond, SyncMax: 5 * time.Millisecond},
		Client: sim.Clients{
			OpTimeout: 2 * time.Second, DelayMin: 100 * time.Microsecond, DelayMax: 2 * time.Millisecond,
		},
	}
}

// setNodeCount sets the plan's nodes to n1, n2 and so on.
func (d *draft) setNodeCount(nodes int) {
	d.Nodes = nil
	for i := range nodes {
		d.Nodes = append(d.Nodes, history.NodeID(fmt.Sprintf("n%d", i+1)))
	}
}

// drawShortLogs makes the nodes compact their logs after only a few entries, so that lagging followers often
// need a snapshot.
func drawShortLogs(rng *rand.Rand, d *draft) {
	s := &d.Settings
	s.SnapshotMargin = pick(rng, uint64(1), 5, 20)
	s.ChunkBytes = 100
	s.Client.Sessions, s.Client.RetryAfter = true, 300*time.Millisecond
	s.Client.Loss = 100
}

// drawLeaseProfile sets up the "lease" profile. Its operations are frequent, so that some reads reach deposed
// leaders. Its election timeout is short, so that many faults fit into a run.
func drawLeaseProfile(rng *rand.Rand, d *draft) {
	s := &d.Settings
	d.setNodeCount(pick(rng, 3, 3, 5))
	d.Clients = 10
	d.keys = 2
	d.perKey = 60
	d.operationCount = 600
	s.ElectionTimeout = 300 * time.Millisecond
	s.HeartbeatInterval = s.ElectionTimeout / pick(rng, time.Duration(3), 6)
	s.Tick = s.HeartbeatInterval / 4
	d.Safety = 30 * s.ElectionTimeout
	if rng.IntN(2) == 0 {
		s.Lease, s.Client.LeaseReads = s.ElectionTimeout*leasePercent/100, true
	}
	s.Network.DelayMax = pick(rng, s.Network.DelayMax, s.ElectionTimeout/10, s.ElectionTimeout/4)
	s.Network.CutsSpare = rng.IntN(2) == 0
	if n := &s.Network; rng.IntN(2) == 0 {
		n.Late, n.LateBy = pick(rng, 300, 1000, 3000), s.ElectionTimeout*time.Duration(1+rng.IntN(5))
		n.LateKind = pick(rng, "", "Append", "AppendReply", "AppendReply", "AppendReply", "TimeoutNow")
	}
	s.SnapshotMargin = pick(rng, 50, 50, uint64(1), 5)
	d.combined = faultGroupGenerators
}

// drawElectionProfile makes messages and writes slow relative to the election timeout, so that servers
// campaign concurrently and replies arrive during later elections.
func drawElectionProfile(rng *rand.Rand, d *draft) {
	s := &d.Settings
	d.setNodeCount(pick(rng, 3, 3, 4, 5, 5))
	d.Clients = 8
	d.keys = 2
	d.perKey = 40
	d.operationCount = 250
	s.ElectionTimeout = 150 * time.Millisecond
	s.HeartbeatInterval = s.ElectionTimeout / 3
	s.Tick = s.HeartbeatInterval / 4
	s.SnapshotMargin = pick(rng, uint64(1), 3, 50)
	d.Safety = 40 * s.ElectionTimeout
	n := &s.Network
	n.DelayMin = pick(rng, time.Millisecond, s.ElectionTimeout/10)
	n.DelayMax = n.DelayMin * pick(rng, time.Duration(1), 2)
	n.Jitter = pick(rng, 0, n.DelayMin)
	n.Loss = pick(rng, 0, 500)
	n.Duplicate = pick(rng, 0, 1000, 5000)
	n.Reorder = pick(rng, 0, 500)
	n.ReorderBy = s.ElectionTimeout
	n.CutsSpare = rng.IntN(2) == 0
	if rng.IntN(2) == 0 {
		n.Late, n.LateBy = pick(rng, 1000, 5000), s.ElectionTimeout*time.Duration(1+rng.IntN(4))
		n.LateKind = pick(rng, "Vote", "VoteReply", "VoteReply", "Append", "AppendReply", "Snapshot")
	}
	s.Disk.SyncMax = pick(rng, s.Disk.SyncMax, s.ElectionTimeout/5)
	// Fire election timers at random. A candidate may then start a new election while votes from its previous
	// term are still in flight.
	for at := s.ElectionTimeout; at < d.Safety; at += s.ElectionTimeout * time.Duration(1+rng.IntN(30)) / 10 {
		d.Interventions = append(d.Interventions, Intervention{At: at, Do: TimeOut, Node: pick(rng, d.Nodes...)})
	}
	d.combined = faultGroupGenerators
}

// drawSwarmProfile randomizes every setting and the set of fault kinds (Groce et al., "Swarm testing", 2012). Turning
// features off at random matters, because some bugs appear only while a certain feature is off.
func drawSwarmProfile(rng *rand.Rand, d *draft) {
	s := &d.Settings
	d.setNodeCount(pick(rng, 3, 3, 3, 5, 5, 5, 4, 7, 2, 1))
	d.Clients = 1 + rng.IntN(10)
	d.keys = 1 + rng.IntN(min(3, d.Clients))
	d.perKey = pick(rng, 20, 60, 150)
	d.operationCount = pick(rng, 100, 250, 500)
	d.Safety = time.Duration(3+rng.IntN(20)) * time.Second
	drawTimes(rng, s)
	isShipped := d.Seed%shippedSeedInterval == 0 && !d.userNodes
	if isShipped {
		s.ElectionTimeout = replica.DefaultElectionTimeout // the draws below scale with it
	}
	s.SnapshotMargin = pick(rng, uint64(1), 3, 10, 50, 10_000)
	s.ChunkBytes = pick(rng, 0, 50, 300)
	for range d.Nodes {
		s.Rates = append(s.Rates, 1_000_000+rng.IntN(2*clockDriftMax)-clockDriftMax)
	}
	if rng.IntN(3) == 0 {
		s.Lease, s.Client.LeaseReads = s.ElectionTimeout*leasePercent/100, true
	}
	drawNetwork(rng, s)
	if rng.IntN(2) == 0 {
		s.Client.Sessions, s.Client.RetryAfter = true, pick[time.Duration](rng, 0, 200, 500, 900)*time.Millisecond
		s.Client.SkipNumbers = rng.IntN(4) == 0
	}
	d.kinds = drawKinds(rng, len(d.Nodes), s.Lease > 0)
	d.interval = min(d.Safety, pick[time.Duration](rng, 300, 1000, 2500)*time.Millisecond)
	d.hold = min(d.Safety, pick[time.Duration](rng, 200, 700, 2000)*time.Millisecond)
	addVisitors(rand.New(rand.NewPCG(d.Seed, 5)), s) // a separate generator leaves the rest of the plan unchanged
	addCoincidences(d)
	if isShipped {
		useShippedSettings(s)
	}
}

// shippedSeedInterval selects the seeds of the "swarm" profile that run the node as it ships: its multiples.
const shippedSeedInterval = 10

// useShippedSettings gives the nodes the defaults of senkei-node, with --lease-reads if s has leases.
func useShippedSettings(s *Settings) {
	s.ElectionTimeout, s.HeartbeatInterval = replica.DefaultElectionTimeout, replica.DefaultHeartbeatInterval
	s.Tick = replica.TickInterval(s.HeartbeatInterval)
	s.RequestTimeout = replica.DefaultRequestTimeout
	s.SnapshotMargin, s.ChunkBytes, s.Bounds = replica.DefaultSnapshotMargin, 0, limits.Bounds{}
	if s.Lease == 0 {
		return
	}

	// This lease is safe only on clocks that keep the promise of --clock-drift.
	s.Lease = replica.SafeLease(s.ElectionTimeout, replica.DefaultClockDrift)
	fastest := int(float64(slices.Min(s.Rates)) * (1 + replica.DefaultClockDrift))
	for i := range s.Rates {
		s.Rates[i] = min(s.Rates[i], fastest)
	}
}

// drawStormProfile enables every fault kind that the simulator supports.
func drawStormProfile(_ *rand.Rand, d *draft) {
	for _, kind := range nemesis.Kinds() {
		if isSimulated(kind) {
			d.kinds = append(d.kinds, kind.Name())
		}
	}
	d.interval, d.hold = 500*time.Millisecond, 700*time.Millisecond
}

var simulatorOffers = sim.Offers()

// isSimulated reports whether the simulator supports the fault kind.
func isSimulated(k nemesis.Kind) bool { return simulatorOffers.Lacks(k.Needs()...) == nil }

const (
	// clockDriftMax is the largest error in a clock's rate, in parts per million.
	clockDriftMax = 50_000
	// leasePercent is the length of the leader's lease, as a percentage of the election timeout.
	//
	// The lease must run out before any follower's election timeout does, even if the leader has the slowest
	// clock and the follower has the fastest. With clockDriftMax at 5%, those clocks run at 95% and 105% of
	// real time. So the lease must be shorter than 95/105 of the timeout.
	leasePercent = 85
)

func drawTimes(rng *rand.Rand, s *Settings) {
	s.ElectionTimeout = pick[time.Duration](rng, 150, 300, 600, 1000) * time.Millisecond
	s.HeartbeatInterval = s.ElectionTimeout / pick(rng, time.Duration(3), 5, 8)
	s.Tick = s.HeartbeatInterval / pick(rng, time.Duration(2), 4)
	s.RequestTimeout = pick[time.Duration](rng, 500, 1000, 3000) * time.Millisecond
	s.Client.OpTimeout = pick[time.Duration](rng, 800, 2000, 4000) * time.Millisecond
	s.WorkMax = pick[time.Duration](rng, 0, 1, 10) * time.Millisecond
}

func drawNetwork(rng *rand.Rand, s *Settings) {
	n := &s.Network
	n.DelayMin = pick(rng, 100*time.Microsecond, time.Millisecond, 10*time.Millisecond)
	n.DelayMax = n.DelayMin * pick(rng, time.Duration(1), 2, 5)
	n.Jitter = pick(rng, 0, n.DelayMin, 3*n.DelayMin)
	n.Loss = pick(rng, 0, 0, 100, 1000)
	n.Duplicate = pick(rng, 0, 0, 100, 1000)
	n.Reorder = pick(rng, 0, 0, 300, 2000)
	n.ReorderBy = s.ElectionTimeout * pick(rng, time.Duration(1), 4, 12) / 4
	s.Disk.SyncMin = pick(rng, 100*time.Microsecond, time.Millisecond)
	s.Disk.SyncMax = s.Disk.SyncMin * pick(rng, time.Duration(1), 5, 50)
	s.Client.Loss = pick(rng, 0, 0, 200, 1000)
}

// swarmKinds limits the "swarm" profile to the first 16 kinds of fault in nemesis.Kinds, so that old seeds stay
// reproducible. The profile flips a coin for each kind. Without the limit, adding a kind would add a coin flip,
// and a given seed would then generate a different run. The "storm" profile tests the newer kinds.
const swarmKinds = 16

// drawKinds returns a random subset of the supported fault kinds. It omits clock faults if leases
// are on, because leases assume well-behaved clocks.
func drawKinds(rng *rand.Rand, nodes int, leases bool) []string {
	var chosen []string
	for _, kind := range nemesis.Kinds()[:swarmKinds] {
		losesMajority := kind.LosesDisks && nodes < 3
		tooFewNodes := kind.CheckNodeCount(nodes) != nil || losesMajority
		breaksLeases := leases && slices.Contains(kind.Needs(), cluster.CanSetClocks)
		if !isSimulated(kind) || tooFewNodes || breaksLeases {
			continue
		}
		if rng.IntN(2) != 0 {
			chosen = append(chosen, kind.Name())
		}
	}
	return chosen
}

func pick[T any](rng *rand.Rand, from ...T) T { return from[rng.IntN(len(from))] }

// Sandbox returns a plan for interactive use: five nodes run for an hour with no requests and no faults. The
// cluster is slower than a real one, so that a person can follow its messages.
//
// The "own" flag adapts the plan to a user's own node implementation. Without it, the plan is for Senkei's
// reference node.
func Sandbox(seed uint64, own bool) Plan {
	d := draft{Plan: Plan{
		Version: planVersion, Seed: seed, Profile: "sandbox", Workload: workloads.Register().Name,
		Settings: defaultSettings(), Safety: timeMax, Liveness: recoveryTimeLimit,
	}}
	d.setNodeCount(5)
	s := &d.Settings
	s.Tick = 10 * time.Millisecond
	if own {
		d.adaptToUserNodes(0)
	}
	s.WorkMax = 0
	s.Network = sim.Network{
		DelayMin: 20 * time.Millisecond, DelayMax: 35 * time.Millisecond, Jitter: 5 * time.Millisecond,
	}
	s.Client.DelayMin = 10 * time.Millisecond
	s.Client.DelayMax = 20 * time.Millisecond
	s.Client.OpTimeout = 5 * time.Second
	s.RequestTimeout = 2 * time.Second
	d.Clients, d.Order = len(d.Nodes), slices.Clone(d.Nodes)
	return d.Plan
}
