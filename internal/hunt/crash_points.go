package hunt

import (
	"cmp"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/internal/run/runsetup"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
)

// This file derives crash points from the disk calls of all runs so far.

const (
	// likelyCrashPointsMax is how many crash points are played before the other scenes get their turn. Later runs may
	// bring as many again.
	likelyCrashPointsMax = 8
	// singleNodeCrashPointsMax is how many are played on a single node, if the description has several.
	singleNodeCrashPointsMax = 3
	// diskCallsMax bounds the kinds of call that a hunt remembers, in case the store gives its files random names.
	diskCallsMax = 256
	// recurringCalls is the diskCall.surplus from which a call is taken to be part of ordinary work.
	recurringCalls = 30
)

// diskCall describes one kind of call on clusters of one size. Its Count is the highest of any run.
type diskCall struct {
	cluster.DiskCallCount
	seenIn *Attack // gives the workload and the size
	// surplus is the most by which the calls of a run outnumbered its restarts. Those were probably made by running nodes.
	surplus int
	// The store may make the call only with the settings that its run chose, or only for that run's maintenance.
	chosen   []runsetup.Choice
	requests []nemesis.Fault
}

func (c *diskCall) recurs() bool { return c.surplus >= recurringCalls }

// isOrdinary reports whether a running node can be expected to make the call soon.
func (c *diskCall) isOrdinary() bool { return c.recurs() || len(c.requests) > 0 }

// rank orders the calls by how surely running nodes make them; the lowest comes first.
func (c *diskCall) rank() int {
	if c.isOrdinary() {
		return 0
	}
	return recurringCalls - c.surplus
}

// learnCrashPoints takes in the disk calls of a recorded run, which played the attack "first" and applied the given
// faults. It then replaces the crash points that have not been tried.
func (h *liveHunt) learnCrashPoints(first *Attack, recorded record.Record, applied nemesis.Schedule) {
	known := h.diskCalls[first.Nodes]
	restarts := countRestarts(applied)
	for _, c := range recorded.DiskCalls {
		surplus := c.Count - restarts
		i := slices.IndexFunc(known, func(k *diskCall) bool { return k.Call == c.Call && k.Files == c.Files })
		switch {
		case i >= 0:
			// The call may recur only with this run's settings.
			if !known[i].recurs() && surplus >= recurringCalls {
				known[i].chosen = runsetup.ChoicesOf(recorded.Test)
			}
			known[i].Count = max(known[i].Count, c.Count)
			known[i].surplus = max(known[i].surplus, surplus)
		case len(known) < diskCallsMax && !truncatesLeftovers(c, recorded.DiskCalls):
			known = append(known, &diskCall{
				DiskCallCount: c, seenIn: first, surplus: surplus, chosen: runsetup.ChoicesOf(recorded.Test), requests: requestsOf(applied),
			})
		}
	}
	slices.SortStableFunc(known, func(a, b *diskCall) int { return a.Count - b.Count })
	h.diskCalls[first.Nodes] = known

	if first.Nodes == h.Setup.NodeCount {
		h.replaceCrashPoints(first.Nodes, crashAttacks(known))
	} else {
		h.replaceCrashPoints(first.Nodes, singleNodeCrashAttacks(known))
	}
}

// requestsOf returns each kind of maintenance without an undo among the faults, aimed at as many nodes as it allows.
func requestsOf(applied nemesis.Schedule) (requests []nemesis.Fault) {
	for _, d := range applied.Definitions() {
		i := slices.IndexFunc(applied, func(s nemesis.Step) bool { return s.Fault.Kind() == d.Name })
		if request, ok := applied[i].Fault.(nemesis.Maintenance); ok && d.Momentary {
			request.Targets = nemesis.Targets{Spec: cmp.Or(d.Targets, nemesis.All)}
			requests = append(requests, request)
		}
	}
	return requests
}

// countRestarts returns how often the faults restarted a node.
func countRestarts(applied nemesis.Schedule) (restarts int) {
	for _, step := range applied {
		switch step.Fault.(type) {
		case nemesis.Kill, nemesis.Power, nemesis.Crash:
			restarts += len(step.Fault.Damage().Nodes)
		}
		if crash, ok := step.Fault.(nemesis.Crash); ok && crash.Down > 0 {
			restarts += len(crash.Damage().Nodes)
		}
	}
	return restarts
}

// replaceCrashPoints puts points in the place of the untried crash points for clusters of the given size.
func (h *liveHunt) replaceCrashPoints(nodes int, points []*Attack) {
	isPoint := func(a *Attack) bool { return a.crash != nil && a.Nodes == nodes }
	h.attacks = slices.DeleteFunc(h.attacks, func(a *Attack) bool {
		return isPoint(a) && a.isUntried() && a.Status == NotReached
	})

	listed := map[string]bool{}
	inStage := map[stage]int{}
	for _, a := range h.attacks {
		if isPoint(a) {
			listed[a.Name] = true
			inStage[a.stage]++
		}
	}

	for _, a := range points {
		if listed[a.Name] {
			continue
		}

		// A store that gives its files random names must not hold up the later stages for ever.
		if a.stage == likelyCrashPoints && inStage[a.stage] >= 2*likelyCrashPointsMax {
			a.stage = otherCrashPoints
		}
		inStage[a.stage]++

		if h.skips(a) {
			a.becomeSkipped()
		}
		h.attacks = append(h.attacks, a)
	}
}

// crashAttacks returns the crash points for calls, which has the rarest first.
//
// Each side of a call is tried both at start-up and in the running store. A store may trim its log harmlessly at each
// start, and truncate it again later to compact it. A restart would always meet the first call. The counts only decide
// which of the two comes early, because the other may wait in vain.
func crashAttacks(calls []*diskCall) []*Attack {
	var first, second, unlikely []*Attack
	for _, c := range calls {
		harmful, other := c.sides()
		a, twin := c.attacks(harmful)
		b, otherTwin := c.attacks(other)
		first = append(first, a)
		second = append(second, b)
		// A change of names that the starts do not account for may be a compaction that is seldom due.
		if crashRank(a) == 0 && c.surplus != 0 && twin.crash.Down == 0 {
			first = append(first, twin)
		} else {
			unlikely = append(unlikely, twin)
		}
		unlikely = append(unlikely, otherTwin)
	}
	// An order between two files can go wrong only at a call that names one. Scenes already interrupt the start-up, so
	// ordinary work comes first.
	slices.SortStableFunc(first, func(a, b *Attack) int {
		return cmp.Or(crashRank(a)-crashRank(b), a.call.rank()-b.call.rank())
	})
	for _, a := range first[:min(likelyCrashPointsMax, len(first))] {
		a.stage = likelyCrashPoints
	}
	for _, a := range unlikely {
		a.stage = unlikelyCrashPoints
	}
	return slices.Concat(first, second, unlikely)
}

// singleNodeCrashAttacks returns crash points for the most frequent calls. A single node has nobody to wait for, so it
// may answer before its most ordinary write or sync.
func singleNodeCrashAttacks(calls []*diskCall) (points []*Attack) {
	for _, c := range slices.Backward(calls[max(0, len(calls)-singleNodeCrashPointsMax):]) {
		harmful, _ := c.sides()
		a, _ := c.attacks(harmful)
		a.stage = singleNodeCrashPoints
		points = append(points, a)
	}
	return points
}

// sides returns a crash on each side of the call. The first is the likelier to do harm: a kill right after the directory
// or a file's length has changed, a kill before a write, or a power cut before a sync. The second is of the other kind.
//
// All nodes crash together, because damage to one node hides behind the others.
func (c *diskCall) sides() (harmful, other nemesis.Crash) {
	harmful = nemesis.Crash{Targets: nemesis.Targets{Spec: nemesis.All}, When: "after", Call: c.Call, Files: c.Files}
	other = harmful
	other.When = "before"
	if c.Call == cluster.CallWrite || c.Call == cluster.CallSync {
		harmful, other = other, harmful
	}
	harmful.Power = c.Call == cluster.CallSync
	other.Power = !harmful.Power
	return harmful, other
}

// truncatesLeftovers reports whether c truncates files that the nodes more often create. Such a call only reuses a
// temporary file that a crash has left behind, and is seldom made again.
func truncatesLeftovers(c cluster.DiskCallCount, calls []cluster.DiskCallCount) bool {
	return c.Call == cluster.CallTruncate && slices.ContainsFunc(calls, func(other cluster.DiskCallCount) bool {
		return other.Call == cluster.CallCreate && other.Files == c.Files && other.Count > 3*c.Count
	})
}

// crashRank orders crash points by their call. Changes of names come first, with rank 0, and then syncs.
func crashRank(a *Attack) int {
	switch a.crash.Call {
	case cluster.CallRename, cluster.CallTruncate, cluster.CallRemove:
		return 0
	case cluster.CallSync:
		return 1
	default:
		return 2
	}
}

// attacks returns the attacks at f's point with and without a restart. The first is the likelier to reach it.
func (c *diskCall) attacks(f nemesis.Crash) (likely, twin *Attack) {
	attack := func(crash nemesis.Crash) *Attack {
		return &Attack{
			Name: scenes.CrashPoint{Crash: crash}.Name(), Workload: c.seenIn.Workload, Nodes: c.seenIn.Nodes,
			Status: NotReached, stage: otherCrashPoints, object: c.seenIn.object, crash: &crash, call: c,
		}
	}
	running := attack(f)
	starting := attack(scenes.InRestart(f))
	if c.Count < c.seenIn.Nodes { // not every node made the call
		starting = attack(scenes.InCatchUp(f))
	}
	if c.isOrdinary() {
		return running, starting
	}
	return starting, running
}

// appendCrashScene appends the scene that plays a crash point to s. It does not begin before the time "at".
func (a *Attack) appendCrashScene(s nemesis.Schedule, at time.Duration) nemesis.Schedule {
	return scenes.CrashPoint{Crash: *a.crash, Recurs: a.call.recurs(), Requests: a.call.requests}.AppendTo(s, a.Nodes, at)
}
