package hunt

import (
	"cmp"
	"slices"

	"senkei/history"
	"senkei/workloads"
)

// This file has the order of the attacks, which follows what they have found in real stores.

// stage ranks the attacks. Those of one stage, workload and cluster size share a run.
type stage uint8

const (
	opening stage = iota
	fullLoad
	lockWorkload
	likelyCrashPoints
	maintenance
	singleNode
	singleNodeCrashPoints
	slowDisks
	longIsolation
	protocolScenes
	ownFaults
	otherObjects
	lateScenes
	otherCrashPoints
	otherWorkloads
	unlikelyCrashPoints
	stageCount
)

// stageRules says what a stage plays, and how.
type stageRules struct {
	// scenes are played on the main workload. Each scene is listed here once.
	scenes []scene
	// The following scenes are played on a single node, on the first workload with fencing tokens, on the first workload
	// of each other kind of object, and on every workload but the main one.
	onSingleNode, onTokens, onNewObject, onOthers []string

	// wait is how many stages later an attack comes again, if it needs luck. By default it waits for a whole pass.
	wait stage
	// needsVolume makes the first try run at full speed, for snapshots or to measure the store.
	needsVolume bool
	// rateMax, if set, limits the requests per second of a paced try.
	rateMax float64
	// forcesSnapshot keeps a follower away until it needs a snapshot; see snapshotOps.
	forcesSnapshot bool
	// triesEachNode repeats the scenes that hinge on the leader on the other nodes, if the leader is only a guess.
	triesEachNode bool
}

// scene holds the rules for one scene, which apply in every stage that plays it.
type scene struct {
	name           string
	family         family // the required fault that it plays, if any
	needsDisks     bool
	hingesOnLeader bool
	// twice is for a scene that often misses. A power cut may spare the unsynced writes by chance, and a restart may have
	// next to no log to replay.
	twice bool
}

// order lists the stages. Crash points, maintenance and a description's own faults join theirs once they are known.
var order = [stageCount]stageRules{
	// The opening has an attack of each family, beginning with the shortest and harshest. The partitions follow each other
	// without a restart, which could cure a deposed leader. But one comes just before them: the pauses depose leaders too,
	// and if that has left all followers unable to campaign, nobody challenges the last leader. Only the burst needs many
	// requests, and a simple store that falls behind elects no new leader in time.
	opening: {wait: 8, rateMax: 80, triesEachNode: true, scenes: []scene{
		{name: "power-cut-all-twice", family: powerCuts, needsDisks: true, twice: true},
		{name: "pause-leader-reads", family: pauses, hingesOnLeader: true},
		{name: "pause-follower-burst", family: pauses},
		{name: "kill-all-twice", family: kills},
		{name: "isolate-leader-reads", family: partitions, hingesOnLeader: true},
		{name: "isolate-all", family: partitions},
	}},
	// This stage measures the store, and shows the disk calls of a catch-up and a snapshot.
	fullLoad: {wait: 8, needsVolume: true, scenes: []scene{
		{name: "kill-follower-twice"},
	}},
	lockWorkload:          {wait: 8, onTokens: []string{"elect-restarted-follower", "kill-leader-hold-locks"}},
	likelyCrashPoints:     {needsVolume: true},
	maintenance:           {wait: 6, needsVolume: true},
	singleNode:            {onSingleNode: []string{"power-cut-all-twice"}},
	singleNodeCrashPoints: {},
	slowDisks: {scenes: []scene{
		{name: "power-cut-majority", family: powerCuts, needsDisks: true, twice: true},
	}},
	longIsolation: {needsVolume: true, forcesSnapshot: true, scenes: []scene{
		{name: "lag-follower-kill-leader"},
		{name: "isolate-leader-long", family: partitions},
	}},
	protocolScenes: {wait: 2, scenes: []scene{
		{name: "isolate-leader-kill-next"},
		{name: "kill-all-after-conflict"},
		{name: "depose-leaders"},
		{name: "pause-isolate-leader", family: pauses},
		{name: "drop-acks-kill-leader"},
		{name: "delay-all-kill-leader"},
		{name: "transfer-to-lagging-node"},
		{name: "restart-one-kill-leader"},
		{name: "delay-follower-burst"},
		{name: "delay-acks-to-leader"},
	}},
	ownFaults: {},
	// The requests for a new kind of object have not been sent yet, so even a short run may show much.
	otherObjects: {onNewObject: []string{"kill-all-twice"}},
	lateScenes: {needsVolume: true, scenes: []scene{
		{name: "kill-leader-uncommitted"},
		{name: "isolate-new-leader"},
		{name: "kill-majority"},
		{name: "partition-member-change"},
		{name: "kill-leader-hold-locks", family: lastingKills},
		{name: "elect-restarted-follower", twice: true},
		{name: "kill-pause-partition", family: pauses},
	}},
	otherCrashPoints:    {needsVolume: true},
	otherWorkloads:      {onOthers: []string{"kill-leader-hold-locks", "kill-all-twice", "isolate-leader-reads"}},
	unlikelyCrashPoints: {needsVolume: true},
}

// scene returns the rules of the attack's scene. They are empty for any other attack.
func (a *Attack) scene() scene {
	if a.kind != "" {
		return scene{}
	}

	for _, rules := range order {
		for _, s := range rules.scenes {
			if s.name == a.Name {
				return s
			}
		}
	}
	return scene{}
}

// turn returns the place of the attack's next try in the hunt; the lowest comes first. For example, the protocol scenes
// of stage 9 have the turns 9, 11, 13 and so on, and the crash points of stage 3 have 3, 19 and 35.
func (a *Attack) turn() int {
	return int(a.stage) + a.turnsUsed()*int(cmp.Or(order[a.stage].wait, stageCount))
}

// isPaced reports whether the attack's next try has clients that do not wait for answers; see pacedShare. Such tries
// alternate with tries at full speed.
func (a *Attack) isPaced() bool { return order[a.stage].needsVolume == (a.turnsUsed()%2 == 1) }

// orderedAttacks returns the attacks that are known before any run. The first of the workloads is the main one. If
// resizable is false, every attack has the given number of nodes.
func orderedAttacks(all []workloads.Workload, nodes int, resizable bool, ownKinds []string) []*Attack {
	var attacks []*Attack
	for i, w := range all {
		add := func(s stage, nodes int, name, kind string) {
			attacks = append(attacks, &Attack{
				Name: name, Workload: w.Name, Nodes: nodes, Status: NotReached, stage: s, object: w.Object, kind: kind,
			})
		}

		// A workload gets a scene only in the first stage that has it.
		listed := map[string]bool{}
		for s := range stageCount {
			for _, name := range order[s].scenesFor(all, i) {
				if !listed[name] {
					listed[name] = true
					add(s, nodes, name, "")
				}
			}
		}

		// Only the main workload also meets a single node, and the description's own faults.
		if i > 0 {
			continue
		}
		if resizable && nodes > 1 {
			for _, name := range order[singleNode].onSingleNode {
				add(singleNode, 1, name, "")
			}
		}
		for _, kind := range ownKinds {
			add(ownFaults, nodes, kind, kind)
		}
	}
	return attacks
}

// scenesFor returns the names of the scenes that the stage plays on the workload all[i].
func (r stageRules) scenesFor(all []workloads.Workload, i int) (names []string) {
	hasSameObject := func(w workloads.Workload) bool { return w.Object == all[i].Object }
	switch {
	case i == slices.IndexFunc(all, hasTokens):
		names = append(names, r.onTokens...)
	case i > 0 && i == slices.IndexFunc(all, hasSameObject):
		names = append(names, r.onNewObject...)
	}

	if i > 0 {
		return append(names, r.onOthers...)
	}
	for _, s := range r.scenes {
		names = append(names, s.name)
	}
	return names
}

// hasTokens reports whether w takes locks with fencing tokens, which are state that no other workload touches.
func hasTokens(w workloads.Workload) bool {
	return w.Object == history.OnLease || w.Object == history.OnFencedLock
}
