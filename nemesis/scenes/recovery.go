package scenes

import (
	"slices"
	"time"

	"senkei/nemesis"
)

// This file holds the scenes that aim at a node's recovery: from its disk, from its peers, or after a stall.

// recoveryScenes lists the scenes of this file. The profile "mixed" chooses among them by theme; see drawTheme.
var recoveryScenes = []scene{
	crashPointScene, interruptedStartScene, recoveryScene, stalledLeaderScene, stallScene, forgottenFollowerScene,
}

var crashPointScene = scene{
	name:    "crash point",
	summary: "all nodes crash at one of their next disk calls",
	kinds:   []string{"crash"},
	steps: func(d *draws, startDelay nemesis.Event, _ int) nemesis.Schedule {
		return nemesis.Schedule{
			{After: nemesis.Events{startDelay, nemesis.Write}, For: d.drawShortHold(), Fault: drawCrash(d, everyNode, 31)},
		}
	},
}

// interruptedStartScene kills nodes, and stops them again at one of the disk calls of their start.
var interruptedStartScene = scene{
	name:    "crash point in a start",
	summary: "nodes are killed, and crash again at one of the disk calls of their start",
	kinds:   []string{"crash"},
	steps: func(d *draws, startDelay nemesis.Event, _ int) nemesis.Schedule {
		f := drawCrash(d, drawAllOrOne(d), 31)
		f.Down = d.Milliseconds(50, 200)
		f.Terminate = !f.Power && d.Rand.IntN(3) > 0
		return nemesis.Schedule{{After: nemesis.Events{startDelay, nemesis.Write}, For: d.drawShortHold(), Fault: f}}
	},
}

func drawAllOrOne(d *draws) nemesis.Targets {
	return []nemesis.Targets{everyNode, {Spec: nemesis.One}}[d.Rand.IntN(2)]
}

// drawCrash draws a crash point among the next disk calls.
func drawCrash(d *draws, t nemesis.Targets, callsMax int) nemesis.Crash {
	return nemesis.Crash{Targets: t, When: nemesis.CrashSides[d.Rand.IntN(2)], Power: d.cutsPower(), Count: d.upTo(callsMax)}
}

// cutsPower reports whether the schedule's crashes also cut the power. Either all do or none, so that one missing sync
// does not hide the bugs that a kill can show.
func (d *draws) cutsPower() bool {
	if d.power == nil {
		d.power = new(d.Rand.IntN(3) == 0)
	}
	return *d.power
}

// recoveryScene restarts nodes, and gives them a second fault as soon as they are ready. By then, they have seldom
// replayed their logs or caught up.
var recoveryScene = scene{
	name:     "fault during a recovery",
	summary:  "nodes restart, and get a second fault as soon as they are ready",
	kinds:    []string{"kill"},
	restarts: true,
	steps: func(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
		targets := drawAllOrOne(d)
		same := targetsOfStep(firstStep)
		stall := nemesis.Stall{Targets: same, OneIn: nemesis.StallOneInMin + d.upTo(15)}
		seconds := []nemesis.Fault{kill(same), nemesis.Terminate{Targets: same}, nemesis.Pause{Targets: same}, stall}
		if d.cutsPower() {
			seconds = append(seconds, nemesis.Power{Targets: same}, nemesis.Power{Targets: same})
		}
		seconds = slices.DeleteFunc(seconds, func(f nemesis.Fault) bool { return !d.canHave(f.Kind()) })

		return nemesis.Schedule{
			{After: nemesis.Events{startDelay, nemesis.Write}, For: d.drawShortHold() << d.Rand.IntN(5),
				Fault: kill(targets)},
			{After: nemesis.Events{stepIsOver(firstStep), d.drawAnyDelay(2000)}, For: d.drawShortHold() << d.Rand.IntN(4),
				Fault: seconds[d.Rand.IntN(len(seconds))]},
		}
	},
}

// stalledLeaderScene stops most of a leader's goroutines until it has been replaced. The news of that then races with the
// work that they had begun.
var stalledLeaderScene = scene{
	name:    "stalled leader",
	summary: "most goroutines of the leader stop until it has been replaced",
	kinds:   []string{"stall"},
	steps: func(d *draws, startDelay nemesis.Event, _ int) nemesis.Schedule {
		f := nemesis.Stall{Targets: leader, OneIn: nemesis.StallOneInMin + d.upTo(7)}
		return nemesis.Schedule{{After: nemesis.Events{startDelay, nemesis.Write}, For: d.drawFailoverHold(), Fault: f}}
	},
}

// stallScene kills nodes in which some goroutines have stopped halfway. The others have had time to flush the
// half-changed state, which no crash point between two disk calls would leave.
var stallScene = scene{
	name:     "stall and a kill",
	summary:  "some goroutines of every node stop halfway, and then all nodes are killed",
	kinds:    []string{"stall", "kill"},
	restarts: true,
	steps: func(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
		stalled := d.Milliseconds(500, 1500)
		return nemesis.Schedule{
			{After: nemesis.Events{startDelay, nemesis.Write}, For: time.Duration(stalled) + 20*time.Millisecond,
				Fault: nemesis.Stall{Targets: everyNode, OneIn: 16 << d.Rand.IntN(4), Locks: true}},
			{After: nemesis.Events{stepHolds(firstStep), nemesis.Event(stalled.String())}, For: d.drawShortHold(),
				Fault: kill(everyNode)},
		}
	},
}

// forgottenFollowerScene restarts the other nodes while a follower is cut off. They forget the entries that they kept in
// memory for it, so that even a short absence may end with a snapshot.
var forgottenFollowerScene = scene{
	name:     "restarts behind a follower's back",
	summary:  "the other nodes restart while a follower is cut off",
	kinds:    []string{"reset", "kill"},
	restarts: true,
	nodesMin: 3,
	steps: func(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
		absent := d.drawFailoverHold()
		absence := nemesis.Step{
			After: nemesis.Events{startDelay, nemesis.Write}, For: absent, Fault: nemesis.Reset{Route: nemesis.Route{Targets: follower}},
		}
		return append(nemesis.Schedule{absence}, restartOthers(d, firstStep, absent)...)
	},
}

// restartOthers returns two steps that restart the leader and another follower, shortly before an absent follower
// returns. The step with the number absence keeps that one away for the given time.
func restartOthers(d *draws, absence int, absent time.Duration) nemesis.Schedule {
	late := nemesis.Events{stepHolds(absence), nemesis.Event((absent - 500*time.Millisecond).String())}
	return nemesis.Schedule{
		{After: late, For: d.drawShortHold(), Fault: kill(nemesis.Targets{Spec: nemesis.FollowerBut(absence)})},
		{After: late, For: d.drawShortHold(), Fault: kill(leader)},
	}
}
