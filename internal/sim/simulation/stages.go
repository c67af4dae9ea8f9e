package simulation

import (
	"math/rand/v2"
	"time"
)

// Stages returns the profiles for Senkei's course, in which a user implements Raft step by step. There is one
// profile for each stage, in course order. Their plans are small, so that even a node written in a slow
// language gets through many seeds quickly.
func Stages() []Profile {
	return []Profile{
		{
			Name: "elect", Summary: "no clients yet: nodes are paused and cut off, and must elect a leader",
			Judged: "no two nodes led in one term, and once the faults were over, " +
				"one node led and the others followed it.",
			kinds: []string{"pause", "partition"},
			draw: func(rng *rand.Rand, d *draft) {
				d.applyStageDefaults(rng)
				d.Elect, d.operationCount = true, 0
				d.applyScenario(rng, lateVotes, deposedLeaders, lateVotes, lateVotes)
			},
		},
		{
			Name: "write", Summary: "clients read and write, while nodes are paused and cut off",
			Judged: "no client saw an old value or one that was never there, and once the faults were over, " +
				"every read was answered.",
			kinds: []string{"pause", "partition"},
			draw: func(rng *rand.Rand, d *draft) {
				d.applyStageDefaults(rng)
				d.applyScenario(rng, deposedLeaders, figure8, oldAppends, lateVotes)
			},
		},
		{
			Name: "restart", Summary: "nodes crash as well, and lose what their disks had not finished",
			Judged: "no crash took a write that had been acknowledged, and once the faults were over, " +
				"every read was answered.",
			kinds: []string{"kill", "power", "partition"},
			draw: func(rng *rand.Rand, d *draft) {
				d.applyStageDefaults(rng)
				d.applyScenario(rng, crashAll, cutPowerDuringSync, deposedLeaders, figure8)
			},
		},
		{
			Name: "catch-up", Summary: "nodes are cut off for seconds and come back with an old or a wrong log",
			Judged: "the same as in write, and once the faults were over, " +
				"nodes that had missed a part of the log had committed what the leader had.",
			kinds: []string{"partition", "kill"},
			draw: func(rng *rand.Rand, d *draft) {
				d.applyStageDefaults(rng)
				d.Elect = true
				d.Safety = 15 * time.Second
				d.operationCount = 250
				d.perKey = 150
				d.interval, d.hold = 4*time.Second, 4*time.Second
				d.Settings.Network.Duplicate, d.Settings.Network.Reorder = 500, 1000
				d.applyScenario(rng, oldAppends, deposedLeaders, figure8, cutPowerDuringSync)
			},
		},
		{
			Name: "change-members", Summary: "nodes leave and join again, while others crash and are cut off",
			Judged: "the same as in catch-up, no leader made two changes of the members at once, " +
				"and each change that was answered lasted.",
			kinds: []string{"member", "kill", "partition"},
			draw: func(rng *rand.Rand, d *draft) {
				d.applyStageDefaults(rng)
				d.Elect, d.Changes = true, true
				d.Safety, d.operationCount = 12*time.Second, 120
				d.applyScenario(rng, twoChanges)
			},
		},
	}
}

// applyStageDefaults applies the settings that all stages share.
func (d *draft) applyStageDefaults(rng *rand.Rand) {
	d.setNodeCount(pick(rng, 3, 3, 5))
	d.Clients = 3
	d.keys = 2
	d.perKey = 60
	d.operationCount = 80
	d.Safety = 8 * time.Second
	d.interval = 1200 * time.Millisecond
	d.hold = time.Second
}
