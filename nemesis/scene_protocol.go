package nemesis

import (
	"slices"
	"time"

	"senkei/history"
)

var (
	leader    = Targets{Spec: Leader}
	follower  = Targets{Spec: Follower}
	everyNode = Targets{Spec: All}
)

// quiesce is the delay before a step with a [Load], in which the clients prepare for the fault.
const quiesce Event = "400ms"

// twice returns the steps of a scene in which a fault hits right after an acknowledgement, and again while its
// targets recover.
func twice(f Fault) func(*Draws, Event, int) Schedule {
	return func(d *Draws, startDelay Event, firstStep int) Schedule {
		return Schedule{
			{After: Events{startDelay, Write}, For: d.drawShortHold(), Fault: f},
			{After: Events{OfStep(firstStep, Over), d.drawDelay(0, 400)}, For: d.drawShortHold(), Fault: f},
		}
	}
}

// protocolScenes lists the scenes that aim at moments of a replication protocol. The profile "adaptive" plays them all,
// and so does a hunt. Changing the list changes the schedules of "adaptive" and "mixed".
var protocolScenes = []scene{
	{
		name:        "kill-leader-uncommitted",
		id:          "unsent",
		summary:     "the leader dies with entries that it has appended and not committed",
		kinds:       []string{"kill"},
		needsStatus: true,
		steps: func(d *Draws, startDelay Event, _ int) Schedule {
			return Schedule{{After: Events{startDelay, Uncommitted}, For: d.drawLongHold(), Fault: Kill{leader}}}
		},
	},
	{
		name:    "drop-acks-kill-leader",
		id:      "unheard",
		summary: "the others get the entries, but the leader does not hear that; then it dies",
		kinds:   []string{"partition", "kill"},
		steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
			return Schedule{
				{After: Events{startDelay}, For: d.drawLongHold(),
					Fault: cutOneWay(leader, In)},
				{After: Events{OfStep(firstStep, Holds), d.drawDelay(0, 200)}, For: d.drawLongHold(),
					Fault: Kill{leader}},
			}
		},
	},
	{
		name:        "isolate-new-leader",
		id:          "newcomer",
		summary:     "a new leader is cut off as soon as it has acknowledged its first change",
		kinds:       []string{"kill", "partition"},
		needsStatus: true,
		steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
			return Schedule{
				{After: Events{startDelay}, For: d.drawLongHold(), Fault: Kill{leader}},
				{After: Events{OfStep(firstStep, Holds), NewLeader, Write}, For: d.drawLongHold(),
					Fault: isolate(leader)},
			}
		},
	},
	{
		name:     "kill-majority",
		id:       "blackout",
		summary:  "a majority dies within a second of an acknowledgement",
		kinds:    []string{"kill"},
		restarts: true,
		steps: func(d *Draws, startDelay Event, _ int) Schedule {
			return Schedule{
				{After: Events{startDelay, Write, d.drawDelay(0, 900)}, For: d.drawLongHold(),
					Fault: Kill{Targets{Spec: MajorityOrMore}}},
			}
		},
	},
	{
		name:    "power-cut-majority",
		id:      "outage",
		summary: "a majority loses its power within a second of an acknowledgement",
		kinds:   []string{"power"},
		steps: func(d *Draws, startDelay Event, _ int) Schedule {
			return Schedule{
				{After: Events{startDelay, Write, d.drawDelay(0, 900)}, For: d.drawLongHold(),
					Fault: Power{Targets{Spec: MajorityOrMore}}},
			}
		},
	},
	{
		name:    "partition-member-change",
		id:      "rebuilding",
		summary: "links are cut while members change",
		kinds:   []string{"member", "partition"},
		steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
			return Schedule{
				{After: Events{startDelay}, For: d.drawLongHold(), Fault: Member{Targets{Spec: One}}},
				{After: Events{OfStep(firstStep, Begins), d.drawDelay(0, 50)}, For: d.drawLongHold(),
					Fault: Partition{Shape: Halves}},
			}
		},
	},
	{
		name:    "pause-isolate-leader",
		id:      "sleeper",
		summary: "the leader is paused, cut off meanwhile, and wakes up believing that it still leads",
		kinds:   []string{"pause", "partition"},
		steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
			asleep := d.drawLongHold()
			return Schedule{
				{After: Events{startDelay}, For: asleep, Fault: Pause{leader}},
				{After: Events{OfStep(firstStep, Holds), d.drawDelay(50, 300)}, For: asleep + d.drawLongHold(),
					Fault: isolate(Targets{Spec: SameAs(firstStep)})},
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
		id:   "echo",
		summary: "messages to the leader are late, " +
			"so it still gets old answers when the others already follow a new leader",
		kinds:    []string{"delay", "partition"},
		nodesMin: 3,
		steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
			late := time.Duration(d.Milliseconds(3000, 4000))
			hears := Route{Targets: leader, Direction: In}
			half, rest := hears, hears
			half.Part, rest.Part = Half, Rest
			return Schedule{
				{After: Events{startDelay}, For: 3*late + 500*time.Millisecond,
					Fault: Delay{Route: half, Delay: Duration(late)}},
				{After: Events{OfStep(firstStep, Begins), Event((late + 400*time.Millisecond).String())}, For: 2 * late,
					Fault: Delay{Route: rest, Delay: Duration(late)}},
				// The two steps above have delayed every message to the leader by several seconds. Now cut the
				// leader's outgoing links, so that the followers elect a new leader. The old leader will not
				// notice for a while, because it keeps receiving replies that were sent before the cut.
				{After: Events{OfStep(firstStep+1, Begins), Event((2*late - 500*time.Millisecond).String())}, For: late,
					Fault: cutOneWay(leader, Out)},
			}
		},
	},
	{
		name:    "lag-follower-kill-leader",
		id:      "latecomer",
		summary: "the leader dies as a follower returns that has missed much",
		kinds:   []string{"partition", "kill"},
		steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
			return Schedule{
				{After: Events{startDelay, Write}, For: max(d.drawLongHold(), d.absence), Load: Burst,
					Fault: isolate(follower)},
				{After: Events{OfStep(firstStep, Ends)}, For: d.drawLongHold(), Fault: Kill{leader}},
			}
		},
	},
	{
		name:    "transfer-to-lagging-node",
		id:      "heir",
		summary: "a node returns that has missed much, and the leadership is handed to it at once",
		kinds:   []string{"partition", "transfer"},
		steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
			successor := d.candidates[d.Turn("successor", len(d.candidates))]
			return Schedule{
				{After: Events{startDelay, Write}, For: d.drawLongHold(),
					Fault: isolate(Targets{Names: []history.NodeID{successor}})},
				{After: Events{OfStep(firstStep, Ends)}, Fault: Transfer{To: successor}},
			}
		},
	},
	{
		name:    "isolate-leader-kill-next",
		id:      "leftovers",
		summary: "the leader is cut off in a minority, and returns with the longest log as the new leader dies",
		kinds:   []string{"partition", "kill"},
		steps:   killAfterStranding,
	},
	{
		name:         "delay-all-kill-leader",
		id:           "rivals",
		summary:      "leaders are cut off and killed while messages are so late that several nodes campaign",
		kinds:        []string{"delay", "kill"},
		steps:        electOverSlowLinks,
		furtherSteps: 1,
	},
	{
		name:     "restart-one-kill-leader",
		id:       "blink",
		summary:  "a node restarts within a moment of the leader's death",
		kinds:    []string{"kill"},
		restarts: true,
		nodesMin: 2,
		steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
			return Schedule{
				{After: Events{startDelay}, For: d.drawShortHold(), Fault: Kill{Targets{Spec: One}}},
				{After: Events{OfStep(firstStep, Begins), d.drawDelay(0, 100)}, For: d.drawLongHold(),
					Fault: Kill{leader}},
			}
		},
	},
	{
		name:     "kill-all-twice",
		id:       "relapse",
		summary:  "all nodes are killed at once, and again while they recover",
		kinds:    []string{"kill"},
		restarts: true,
		steps:    twice(Kill{everyNode}),
	},
	{
		name:    "power-cut-all-twice",
		id:      "aftershock",
		summary: "all nodes lose their power at once, and again while they recover",
		kinds:   []string{"power"},
		steps:   twice(Power{everyNode}),
	},
	{
		name:    "isolate-leader-reads",
		id:      "hermit",
		summary: "the leader is cut off and gets only reads, while the others get writes",
		kinds:   []string{"partition"},
		steps:   readFromIsolatedLeader,
	},
	{
		name:         pauseScene,
		id:           "napper",
		summary:      "the leader is paused while the others move on, and wakes up cut off, to a queue of reads",
		kinds:        []string{"pause", "partition"},
		optionalKind: "partition",
		steps:        readFromPausedLeader,
	},
	{
		name:         "kill-follower-twice",
		id:           "straggler",
		summary:      "a follower needs a snapshot, is killed again while it catches up, and is then made to lead",
		kinds:        []string{"kill", "partition"},
		restarts:     true,
		nodesMin:     3,
		furtherSteps: 1,
		steps:        catchUpFromSnapshot,
	},
	{
		name:    "isolate-leader-long",
		id:      "exile",
		summary: "the leader is cut off for many election timeouts, and then returns",
		kinds:   []string{"partition"},
		steps: func(d *Draws, startDelay Event, _ int) Schedule {
			return Schedule{
				{After: Events{startDelay, Write}, For: d.drawLongHold() + 8*time.Second,
					Fault: isolate(leader)},
			}
		},
	},
	{
		name:     "isolate-all",
		id:       "diaspora",
		summary:  "every node is cut off from every other, so the followers return with high terms and old logs",
		kinds:    []string{"partition"},
		nodesMin: 3,
		steps: func(d *Draws, startDelay Event, _ int) Schedule {
			return Schedule{
				{After: Events{startDelay, Write}, For: d.drawLongHold() + time.Second,
					Fault: Partition{Shape: Halves, Groups: slices.Collect(slices.Chunk(d.voters, 1))}},
			}
		},
	},
	{
		name:         "pause-follower-burst",
		id:           "stampede",
		summary:      "a follower is paused in a burst, and again while it catches up, and is then made to lead",
		kinds:        []string{"pause", "partition"},
		nodesMin:     3,
		furtherSteps: 1,
		steps:        catchUpFromLog,
	},
	{
		name:    "kill-leader-hold-locks",
		id:      "holdout",
		summary: "clients keep their sessions, and their locks, across the leader's death and return",
		kinds:   []string{"kill"},
		steps: func(d *Draws, startDelay Event, _ int) Schedule {
			return Schedule{
				{After: Events{startDelay, quiesce}, For: d.drawFailoverHold(), Load: IdleSessions, Fault: Kill{leader}},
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
		id:       "regent",
		summary:  "a follower restarts, is made to lead, and is deposed again",
		kinds:    []string{"kill", "partition"},
		restarts: true,
		nodesMin: 3,
		steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
			return Schedule{
				{After: Events{startDelay, Write}, For: d.drawShortHold() + 200*time.Millisecond, Fault: Kill{follower}},
				{After: Events{OfStep(firstStep, Over)}, For: 2 * time.Second, Fault: isolate(Targets{Spec: half.but(firstStep)})},
				{After: Events{OfStep(firstStep+1, Expires)}, For: d.drawFailoverHold(),
					Fault: isolateInstead(Targets{Spec: All.but(firstStep, firstStep+1)})},
				{After: Events{OfStep(firstStep+2, Over), d.drawDelay(300, 600)}, For: d.drawLongHold() + time.Second,
					Fault: isolate(Targets{Spec: SameAs(firstStep)})},
			}
		},
	},
	{
		name:     "delay-follower-burst",
		id:       "backlog",
		summary:  "under a burst of load, messages to a follower come very late, and overtake each other",
		kinds:    []string{"delay", "partition"},
		nodesMin: 3,
		steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
			late := d.Milliseconds(300, 900)
			return append(Schedule{
				{After: Events{startDelay}, For: d.drawFailoverHold(), Load: Burst,
					Fault: Delay{Route: Route{Targets: follower, Direction: In}, Delay: late, Jitter: late}},
			}, d.crown(firstStep, firstStep+1, OfStep(firstStep, Over), d.drawDelay(500, 1000))...)
		},
	},
	{
		name:         "kill-pause-partition",
		id:           "lottery",
		summary:      "a kill, a pause and a partition, each with random targets",
		kinds:        []string{"kill", "pause"},
		restarts:     true,
		optionalKind: "partition",
		steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
			s := Schedule{
				{After: Events{startDelay}, For: d.drawLongHold(), Fault: Kill{d.Targets()}},
				{After: Events{OfStep(firstStep, Over), d.drawDelay(300, 1000)}, For: d.drawLongHold(),
					Fault: Pause{d.Targets()}},
			}
			if d.Nodes < 2 || !d.canHave("partition") {
				return s
			}
			return append(s, Step{
				After: Events{OfStep(firstStep+1, Over), d.drawDelay(300, 1000)}, For: d.drawLongHold(),
				Fault: drawPartition(d),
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
