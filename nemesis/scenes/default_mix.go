package scenes

import (
	"slices"
	"time"

	"senkei/nemesis"
)

// This file lists the scenes of the [nemesis.DefaultMix]. harness/runner/scene_order.go decides when each is played.

// The scenes of the default plan that a run treats specially.
const (
	// PauseScene is the scene in which a deposed leader wakes up to waiting reads.
	PauseScene = "pause-leader-reads"
	// KillScene is the scene that kills all nodes.
	KillScene = "kill-all-twice"
	// RandomScene is the scene whose faults have random targets.
	RandomScene = "kill-pause-partition"
	// LockScene is the scene in which clients keep their locks.
	LockScene = "kill-leader-hold-locks"
)

// PausePlays and KillPlays are the numbers of plays of [PauseScene] and [KillScene] in the first round of the default
// plan. The bugs that they find hinge on a race, which takes several tries.
const (
	PausePlays = 5
	KillPlays  = 7
)

// LongRunTime is the length from which a run has time for [RandomScene] and [LockScene] on any store.
const LongRunTime = 2 * time.Minute

// The scenes in the order of their first plays. A short run on a store with slow elections has time only for the basics:
// a lost leader, a kill of all nodes, a bare majority, and a partition with writes on both sides.
var (
	basicScenes   = scenesNamed(nil, BasicNames())
	furtherScenes = scenesNamed(nil, []string{
		"delay-all-kill-leader", "kill-all-after-conflict", "kill-follower-twice", "pause-follower-burst", "depose-leaders",
		"isolate-leader-reads", RandomScene, LockScene,
	})
)

// BasicNames returns the names of the scenes that suit every store, whatever its protocol. The default plan begins with them.
func BasicNames() []string {
	return []string{PauseScene, KillScene, Availability, "isolate-leader-kill-next"}
}

// defaultOpening returns the first round of the default plan.
func defaultOpening() []scene {
	busyPause, _ := findAmong(basicScenes, PauseScene)
	busyPause.steps = readFromBusyLeader
	busyPause.nodesMin = 3 // fewer cannot replace their leader

	busyKill, _ := findAmong(basicScenes, KillScene)
	busyKill.steps = killBusyNodes

	return slices.Concat(
		basicScenes, slices.Repeat([]scene{busyPause}, PausePlays-1),
		furtherScenes, slices.Repeat([]scene{busyKill}, KillPlays-1),
	)
}

// killBusyNodes is the form of [KillScene] in which both kills hit the nodes in the middle of their work.
//
// A recovery can go wrong only if the kill leaves the disk in a certain state, such as with an entry that is committed
// but not yet applied. All nodes must die, and only briefly. A follower that died alone would fall behind, and the
// leader's snapshot would overwrite the damage before anybody saw it.
func killBusyNodes(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
	onceBusy := func(first nemesis.Event) nemesis.Events {
		return nemesis.Events{first, d.rejoined(), nemesis.Write, d.drawDelay(100, 300), nemesis.Write}
	}
	return nemesis.Schedule{
		{After: onceBusy(startDelay), For: d.drawShortHold(), Fault: kill(everyNode)},
		{After: onceBusy(stepIsOver(firstStep)), For: d.drawShortHold(), Fault: kill(everyNode)},
	}
}
