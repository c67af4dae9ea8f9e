package hunt

import (
	"cmp"
	"context"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"senkei/harness"
	"senkei/history"
	"senkei/internal/run/experiment"
	"senkei/internal/run/runsetup"
	"senkei/nemesis/scenes"
)

// This file chooses the load and the settings of a run on real nodes.

const (
	// Some runs have clients that do not wait for answers, because such clients keep asking a node that hangs.
	// They get a share of the store's best throughput, within these bounds, so that a backlog can drain.
	pacedShare                 = 0.25
	pacedRateMin, pacedRateMax = 20, 400
	// firstRate is their rate before the store has been measured. More can swamp a slow store or a busy machine.
	firstRate = 30
	// Locks get a trickle of requests. A node then recovers from its own log, with entries that are older than a lease,
	// and not from the leader's snapshot.
	lockRate, lockKeys = 30, 5
	// ownFaultTime is the length of a run for each of the description's own kinds of fault.
	ownFaultTime = 15 * time.Second
	// registerOpsPerKey is the number of operations on a register. Only the loss of a key's last write is certain to
	// show, so there must be many keys.
	registerOpsPerKey = 30
	// With the defaults of etcd 3.6 and hashicorp/raft, a node needs a snapshot once it has missed 10,000 to 20,000
	// entries. So one absence lasts for snapshotOps operations, of which few are reads, but for at most snapshotTimeMax.
	snapshotOps, snapshotTimeMax = 25_000, 35 * time.Second
	absenceReads                 = 0.1
)

// planRun returns the input of the run that plays attacks. No scene begins after the time limit.
func (h *liveHunt) planRun(ctx context.Context, attacks []*Attack, limit time.Duration) (experiment.Spec, error) {
	first, setup := attacks[0], h.Setup
	setup.Workload, setup.NodeCount = first.Workload, first.Nodes
	setup.Seed += uint64(len(h.runs))
	setup.Disk = h.disk

	// A run that stops at one violation would hide the others.
	setup.FailFast = !h.KeepGoing && len(h.Known) == 0
	setup.Discard = setup.FailFast

	// A run of scenes ends with its last scene, but drawn faults fill the time that they get.
	setup.Time = harness.Duration(limit.Round(time.Second))
	if first.kind != "" {
		setup.Time = min(setup.Time, harness.Duration(time.Duration(len(attacks))*ownFaultTime))
	}
	if first.testsAvailability() { // an outage that is cut short would leave the run undecided
		setup.Time = harness.Duration(scenes.AvailabilityRunTime(setup.RecoveryTime()))
	}

	h.chooseLoad(&setup.Test, first)
	h.chooseSettings(&setup.Test, attacks)
	plan, err := setup.Plan(ctx, h.System)
	if err != nil {
		return experiment.Spec{}, err
	}
	setup.RecordInputs(&plan.Test, h.System)

	plan.Schedule, err = h.schedule(plan.Test, attacks, h.snapshotTime())
	plan.Test.Nemesis = plan.Schedule.Kinds()
	return plan.Spec(), err
}

// chooseLoad sets the keys, the reads and the rate of a run whose first attack is a.
func (h *liveHunt) chooseLoad(t *harness.Test, a *Attack) {
	t.OpsPerKey = runsetup.DecidableOpsPerKey(t.Workload, t.OpsPerKey)
	if a.object == history.OnRegister {
		t.OpsPerKey = registerOpsPerKey
	}
	if order[a.stage].forcesSnapshot {
		t.Reads = absenceReads
	}

	// A store that was running already may have other users, so it never gets clients at full speed.
	switch isPaced := a.isPaced() || h.System.IsRunning(); {
	case !isPaced:
	case a.takesLocks():
		t.Rate, t.Keys = lockRate, min(lockKeys, max(1, t.Clients/2)) // a lock needs two clients to be contested
	case !h.hasServed() && !h.System.IsRunning():
		t.Rate = firstRate
	default:
		t.Rate = min(max(math.Round(pacedShare*h.throughput()), pacedRateMin), pacedRateMax)
	}
	if most := order[a.stage].rateMax; most > 0 {
		t.Rate = min(t.Rate, most)
	}

	// The user's bound also takes the place of full speed, which is a rate of 0.
	if h.RateMax > 0 {
		t.Rate = min(cmp.Or(t.Rate, h.RateMax), h.RateMax)
	}
}

// chooseSettings draws the description's choices for a run that plays attacks.
func (h *liveHunt) chooseSettings(t *harness.Test, attacks []*Attack) {
	// A crash point gets the settings under which its call was seen.
	if i := slices.IndexFunc(attacks, func(a *Attack) bool { return a.call != nil }); i >= 0 {
		runsetup.RepeatSettings(t, attacks[i].call.chosen...)
		return
	}

	// The first stages keep the defaults. So does a cluster that may not start, because a choice would get the blame.
	first := attacks[0]
	isKnownToStart := h.hasServed() && first.Nodes == h.Setup.NodeCount
	isLaterStage := first.turn() > int(lockWorkload)
	startsProcesses := !h.System.IsRunning() && h.System.Layout == nil // other nodes do not get the description's settings
	if isKnownToStart && isLaterStage && startsProcesses {
		runsetup.DrawSettings(rand.New(rand.NewPCG(t.Seed, 4)), t, h.System)
	}
}

// snapshotTime returns how long an absence should last; see snapshotOps. It returns 0 if the store is too slow for
// that, even though a burst about doubles its throughput.
func (h *liveHunt) snapshotTime() time.Duration {
	seconds := snapshotOps / h.throughput()
	if seconds > 2*snapshotTimeMax.Seconds() {
		return 0
	}
	return min(time.Duration(seconds)*time.Second, snapshotTimeMax)
}
