package scenes

import (
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

// quiesce is the delay before a step with a [nemesis.Load], in which the clients prepare for the fault.
const quiesce nemesis.Event = "400ms"

// twice returns the steps of a scene in which a fault hits right after an acknowledgement, and again while its
// targets recover.
func twice(f nemesis.Fault) func(*draws, nemesis.Event, int) nemesis.Schedule {
	return func(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
		return nemesis.Schedule{
			{After: nemesis.Events{startDelay, nemesis.Write}, For: d.drawShortHold(), Fault: f},
			{After: nemesis.Events{stepIsOver(firstStep), d.drawDelay(0, 400)}, For: d.drawShortHold(), Fault: f},
		}
	}
}

// cutPowerOfMajority cuts the power soon after an acknowledgement.
//
// On a fast disk, a node that answers before its sync is exposed for only a millisecond. So if the disks may be slowed,
// first the followers' disks fall behind the leader's, and then all disks fall behind the network. Each time, all nodes
// lose their power, because a leader that lived would send the lost entries again.
func cutPowerOfMajority(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
	if !d.slowsDisks {
		return nemesis.Schedule{
			{After: nemesis.Events{startDelay, nemesis.Write, d.drawDelay(0, 900)}, For: d.drawLongHold(),
				Fault: nemesis.Power{Targets: nemesis.Targets{Spec: nemesis.MajorityOrMore}}},
		}
	}

	slowed := []nemesis.Targets{everyNode}
	if d.seesFollowers {
		slowed = []nemesis.Targets{{Spec: nemesis.Followers}, everyNode}
	}

	var s nemesis.Schedule
	previous := startDelay
	for _, targets := range slowed {
		slowdown := firstStep + len(s)
		cut := slowdown + 1
		s = append(s,
			nemesis.Step{
				After: nemesis.Events{previous, d.rejoined(), nemesis.Write}, For: usualTakeoverLimit,
				EndsAfter: nemesis.Events{stepIsOver(cut)},
				Fault:     nemesis.Disk{Targets: targets, Trouble: cluster.DiskSlow, Delay: d.Milliseconds(100, 200)},
			},
			nemesis.Step{
				After: nemesis.Events{stepHolds(slowdown), d.drawDelay(300, 900), nemesis.Write}, For: d.drawShortHold(),
				Fault: nemesis.Power{Targets: everyNode},
			},
		)
		previous = stepIsOver(slowdown)
	}
	return s
}

// protocolScenes lists the scenes that aim at moments of a replication protocol. The profile "adaptive" plays them all,
// and so does a hunt. Changing the list changes the schedules of "adaptive" and "mixed".
var protocolScenes = []scene{
	{
		name:        "kill-leader-uncommitted",
		summary:     "the leader dies with entries that it has appended and not committed",
		kinds:       []string{"kill"},
		needsStatus: true,
		steps: func(d *draws, startDelay nemesis.Event, _ int) nemesis.Schedule {
			return nemesis.Schedule{
				{After: nemesis.Events{startDelay, nemesis.Uncommitted}, For: d.drawLongHold(), Fault: kill(leader)},
			}
		},
	},
	{
		name:    "drop-acks-kill-leader",
		summary: "the others get the entries, but the leader does not hear that; then it dies",
		kinds:   []string{"partition", "kill"},
		steps: func(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
			return nemesis.Schedule{
				{After: nemesis.Events{startDelay}, For: d.drawLongHold(),
					Fault: cutOneWay(leader, nemesis.In)},
				{After: nemesis.Events{stepHolds(firstStep), d.drawDelay(0, 200)}, For: d.drawLongHold(),
					Fault: kill(leader)},
			}
		},
	},
	{
		name:        "isolate-new-leader",
		summary:     "a new leader is cut off as soon as it has acknowledged its first change",
		kinds:       []string{"kill", "partition"},
		needsStatus: true,
		steps: func(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
			return nemesis.Schedule{
				{After: nemesis.Events{startDelay}, For: d.drawLongHold(), Fault: kill(leader)},
				{After: nemesis.Events{stepHolds(firstStep), nemesis.NewLeader, nemesis.Write}, For: d.drawLongHold(),
					Fault: isolate(leader)},
			}
		},
	},
	{
		name:     "kill-majority",
		summary:  "a majority dies within a second of an acknowledgement",
		kinds:    []string{"kill"},
		restarts: true,
		steps: func(d *draws, startDelay nemesis.Event, _ int) nemesis.Schedule {
			return nemesis.Schedule{
				{After: nemesis.Events{startDelay, nemesis.Write, d.drawDelay(0, 900)}, For: d.drawLongHold(),
					Fault: kill(nemesis.Targets{Spec: nemesis.MajorityOrMore})},
			}
		},
	},
	{
		name:    "power-cut-majority",
		summary: "a majority loses its power within a second of an acknowledgement",
		kinds:   []string{"power"},
		steps:   cutPowerOfMajority,
	},
	{
		name:    "partition-member-change",
		summary: "links are cut while members change",
		kinds:   []string{"member", "partition"},
		steps: func(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
			return nemesis.Schedule{
				{After: nemesis.Events{startDelay}, For: d.drawLongHold(),
					Fault: nemesis.Member{Targets: nemesis.Targets{Spec: nemesis.One}}},
				{After: nemesis.Events{stepBegins(firstStep), d.drawDelay(0, 50)}, For: d.drawLongHold(),
					Fault: nemesis.Partition{Shape: nemesis.Halves}},
			}
		},
	},
	{
		name:    "pause-isolate-leader",
		summary: "the leader is paused, cut off meanwhile, and wakes up believing that it still leads",
		kinds:   []string{"pause", "partition"},
		steps: func(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
			asleep := d.drawLongHold()
			return nemesis.Schedule{
				{After: nemesis.Events{startDelay}, For: asleep, Fault: nemesis.Pause{Targets: leader}},
				{After: nemesis.Events{stepHolds(firstStep), d.drawDelay(50, 300)}, For: asleep + d.drawLongHold(),
					Fault: isolate(targetsOfStep(firstStep))},
			}
		},
	},
	// This scene reproduces etcd's issue #20418. Before serving a read, an etcd leader asks its followers "do I
	// still lead?". The bug goes like this:
	//
	//  1. Leader A asks. The followers say yes, but their answers are delayed.
	//  2. A's outgoing links are cut, and the followers elect B.
	//  3. A asks again, and takes the delayed answers for fresh ones. It serves a stale read.
	//
	// The delay must be long enough for B to be elected. It must also outlast the clients' timeout, because a
	// client that is stuck in a write to A cannot send the read in step 3.
	{
		name: "delay-acks-to-leader",
		summary: "messages to the leader are late, " +
			"so it still gets old answers when the others already follow a new leader",
		kinds:    []string{"delay", "partition"},
		nodesMin: 3,
		steps: func(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
			late := time.Duration(d.Milliseconds(3000, 4000))
			hears := nemesis.Route{Targets: leader, Direction: nemesis.In}
			half, rest := hears, hears
			half.Part, rest.Part = nemesis.Half, nemesis.Rest
			return nemesis.Schedule{
				{After: nemesis.Events{startDelay}, For: 3*late + 500*time.Millisecond,
					Fault: nemesis.Delay{Route: half, Delay: nemesis.Duration(late)}},
				{After: nemesis.Events{stepBegins(firstStep), nemesis.Event((late + 400*time.Millisecond).String())},
					For:   2 * late,
					Fault: nemesis.Delay{Route: rest, Delay: nemesis.Duration(late)}},
				// The two steps above have delayed every message to the leader by several seconds. Now cut the
				// leader's outgoing links, so that the followers elect a new leader. The old leader will not
				// notice for a while, because it keeps receiving replies that were sent before the cut.
				{After: nemesis.Events{stepBegins(firstStep + 1), nemesis.Event((2*late - 500*time.Millisecond).String())},
					For:   late,
					Fault: cutOneWay(leader, nemesis.Out)},
			}
		},
	},
	{
		name:    "lag-follower-kill-leader",
		summary: "the leader dies as a follower returns that has missed much",
		kinds:   []string{"partition", "kill"},
		steps: func(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
			return nemesis.Schedule{
				{After: nemesis.Events{startDelay, nemesis.Write}, For: max(d.drawLongHold(), d.absence), Load: nemesis.Burst,
					Fault: isolate(follower)},
				{After: nemesis.Events{stepEnds(firstStep)}, For: d.drawLongHold(), Fault: kill(leader)},
			}
		},
	},
	{
		name:    "transfer-to-lagging-node",
		summary: "a node returns that has missed much, and the leadership is handed to it at once",
		kinds:   []string{"partition", "transfer"},
		steps: func(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
			successor := d.candidates[d.Turn("successor", len(d.candidates))]
			return nemesis.Schedule{
				{After: nemesis.Events{startDelay, nemesis.Write}, For: d.drawLongHold(),
					Fault: isolate(nemesis.Targets{Names: []history.NodeID{successor}})},
				{After: nemesis.Events{stepEnds(firstStep)}, Fault: nemesis.Transfer{To: successor}},
			}
		},
	},
	{
		name:    "isolate-leader-kill-next",
		summary: "the leader is cut off in a minority, and returns with the longest log as the new leader dies",
		kinds:   []string{"partition", "kill"},
		steps:   killAfterStranding,
	},
	{
		name:         "delay-all-kill-leader",
		summary:      "leaders are cut off and killed while messages are so late that several nodes campaign",
		kinds:        []string{"delay", "kill"},
		steps:        electOverSlowLinks,
		furtherSteps: 1,
	},
	{
		name:     "restart-one-kill-leader",
		summary:  "a node restarts within a moment of the leader's death",
		kinds:    []string{"kill"},
		restarts: true,
		nodesMin: 2,
		steps: func(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
			return nemesis.Schedule{
				{After: nemesis.Events{startDelay}, For: d.drawShortHold(), Fault: kill(nemesis.Targets{Spec: nemesis.One})},
				{After: nemesis.Events{stepBegins(firstStep), d.drawDelay(0, 100)}, For: d.drawLongHold(),
					Fault: kill(leader)},
			}
		},
	},
	{
		name:     KillScene,
		summary:  "all nodes are killed at once, and again while they recover",
		kinds:    []string{"kill"},
		restarts: true,
		steps:    twice(kill(everyNode)),
	},
	{
		name:    "power-cut-all-twice",
		summary: "all nodes lose their power at once, and again while they recover",
		kinds:   []string{"power"},
		steps:   twice(nemesis.Power{Targets: everyNode}),
	},
	{
		name:    "isolate-leader-reads",
		summary: "the leader is cut off and gets only reads, while the others get writes",
		kinds:   []string{"partition"},
		steps:   readFromIsolatedLeader,
	},
	{
		name:         PauseScene,
		summary:      "the leader is paused while the others move on, and wakes up cut off, to a queue of reads",
		kinds:        []string{"pause", "partition"},
		optionalKind: "partition",
		steps:        readFromPausedLeader,
	},
	{
		name:         "kill-follower-twice",
		summary:      "a follower needs a snapshot, is killed again while it catches up, and is then made to lead",
		kinds:        []string{"kill", "partition"},
		restarts:     true,
		nodesMin:     3,
		furtherSteps: 1,
		steps:        catchUpFromSnapshot,
	},
	{
		name:    "isolate-leader-long",
		summary: "the leader is cut off for many election timeouts, and then returns",
		kinds:   []string{"partition"},
		steps: func(d *draws, startDelay nemesis.Event, _ int) nemesis.Schedule {
			return nemesis.Schedule{
				{After: nemesis.Events{startDelay, nemesis.Write}, For: d.drawLongHold() + 8*time.Second,
					Fault: isolate(leader)},
			}
		},
	},
	{
		name:     "isolate-all",
		summary:  "every node is cut off from every other, so the followers return with high terms and old logs",
		kinds:    []string{"partition"},
		nodesMin: 3,
		steps: func(d *draws, startDelay nemesis.Event, _ int) nemesis.Schedule {
			return nemesis.Schedule{
				{After: nemesis.Events{startDelay, nemesis.Write}, For: d.drawLongHold() + time.Second,
					Fault: nemesis.Partition{Shape: nemesis.Halves, Groups: slices.Collect(slices.Chunk(d.voters, 1))}},
			}
		},
	},
	{
		name:         "pause-follower-burst",
		summary:      "a follower is paused in a burst, and again while it catches up, and is then made to lead",
		kinds:        []string{"pause", "partition"},
		nodesMin:     3,
		furtherSteps: 1,
		steps:        catchUpFromLog,
	},
	{
		name:    LockScene,
		summary: "clients keep their sessions, and their locks, across the leader's death and return",
		kinds:   []string{"kill"},
		steps: func(d *draws, startDelay nemesis.Event, _ int) nemesis.Schedule {
			return nemesis.Schedule{
				{After: nemesis.Events{startDelay, quiesce}, For: d.drawFailoverHold(), Load: nemesis.IdleSessions,
					Fault: kill(leader)},
			}
		},
	},
	// A node that rebuilds its state wrongly does no harm as a follower. Suppose that n1 leads:
	//
	//  1. n2 restarts.
	//  2. n3 is cut off, so only n1 and n2 get the next entries.
	//  3. n1 is cut off as n3 returns. n2 has the longer log, so it must win, and clients see its state.
	//  4. n2 is cut off, and clients see the state of a node that never restarted again.
	{
		name:     "elect-restarted-follower",
		summary:  "a follower restarts, is made to lead, and is deposed again",
		kinds:    []string{"kill", "partition"},
		restarts: true,
		nodesMin: 3,
		steps: func(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
			return nemesis.Schedule{
				{After: nemesis.Events{startDelay, nemesis.Write}, For: d.drawShortHold() + 200*time.Millisecond,
					Fault: kill(follower)},
				{After: nemesis.Events{stepIsOver(firstStep)}, For: 2 * time.Second,
					Fault: isolate(nemesis.Targets{Spec: nemesis.HalfOfFollowers.But(firstStep)})},
				{After: nemesis.Events{stepExpires(firstStep + 1)}, For: d.drawFailoverHold(),
					Fault: isolateInstead(nemesis.Targets{Spec: nemesis.All.But(firstStep, firstStep+1)})},
				{After: nemesis.Events{stepIsOver(firstStep + 2), d.drawDelay(300, 600)}, For: d.drawLongHold() + time.Second,
					Fault: isolate(targetsOfStep(firstStep))},
			}
		},
	},
	{
		name:     "delay-follower-burst",
		summary:  "under a burst of load, messages to a follower come very late, and overtake each other",
		kinds:    []string{"delay", "partition"},
		nodesMin: 3,
		steps: func(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
			late := d.Milliseconds(300, 900)
			return append(nemesis.Schedule{
				{After: nemesis.Events{startDelay}, For: d.drawFailoverHold(), Load: nemesis.Burst,
					Fault: nemesis.Delay{Route: nemesis.Route{Targets: follower, Direction: nemesis.In}, Delay: late, Jitter: late}},
			}, d.crown(firstStep, firstStep+1, stepIsOver(firstStep), d.drawDelay(500, 1000))...)
		},
	},
	{
		name:         RandomScene,
		summary:      "a kill, a pause and a partition, each with random targets",
		kinds:        []string{"kill", "pause"},
		restarts:     true,
		optionalKind: "partition",
		steps: func(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
			s := nemesis.Schedule{
				{After: nemesis.Events{startDelay}, For: d.drawLongHold(), Fault: kill(d.Targets())},
				{After: nemesis.Events{stepIsOver(firstStep), d.drawDelay(300, 1000)}, For: d.drawLongHold(),
					Fault: nemesis.Pause{Targets: d.Targets()}},
			}
			if d.Nodes < 2 || !d.canHave("partition") {
				return s
			}
			return append(s, nemesis.Step{
				After: nemesis.Events{stepIsOver(firstStep + 1), d.drawDelay(300, 1000)}, For: d.drawLongHold(),
				Fault: nemesis.DrawPartition(d.Draws),
			})
		},
	},
	{
		name:     "depose-leaders",
		summary:  "one leader after another is cut off, in one direction or both, just until it has been replaced",
		kinds:    []string{"partition"},
		nodesMin: 3,
		steps:    deposeLeaders,
	},
	{
		name:     "kill-all-after-conflict",
		summary:  "all nodes are killed just after a new leader has overwritten the entries of an old one",
		kinds:    []string{"partition", "kill"},
		restarts: true,
		nodesMin: 3,
		steps:    restartAfterConflict,
	},
}
