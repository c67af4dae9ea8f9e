package nemesis

import (
	"slices"
	"time"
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
	steps: func(d *Draws, startDelay Event, _ int) Schedule {
		return Schedule{{After: Events{startDelay, Write}, For: d.drawShortHold(), Fault: drawCrash(d, everyNode, 31)}}
	},
}

// interruptedStartScene kills nodes, and stops them again at one of the disk calls of their start.
var interruptedStartScene = scene{
	name:    "crash point in a start",
	summary: "nodes are killed, and crash again at one of the disk calls of their start",
	kinds:   []string{"crash"},
	steps: func(d *Draws, startDelay Event, _ int) Schedule {
		f := drawCrash(d, drawAllOrOne(d), 31)
		f.Down = d.Milliseconds(50, 200)
		f.Terminate = !f.Power && d.Rand.IntN(3) > 0
		return Schedule{{After: Events{startDelay, Write}, For: d.drawShortHold(), Fault: f}}
	},
}

func drawAllOrOne(d *Draws) Targets { return []Targets{everyNode, {Spec: One}}[d.Rand.IntN(2)] }

// drawCrash draws a crash point among the next disk calls.
func drawCrash(d *Draws, t Targets, callsMax int) Crash {
	return Crash{Targets: t, When: crashSides[d.Rand.IntN(2)], Power: d.cutsPower(), Count: d.upTo(callsMax)}
}

// cutsPower reports whether the schedule's crashes also cut the power. Either all do or none, so that one missing sync
// does not hide the bugs that a kill can show.
func (d *Draws) cutsPower() bool {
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
	steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
		targets := drawAllOrOne(d)
		same := Targets{Spec: SameAs(firstStep)}
		stall := Stall{Targets: same, OneIn: stallOneInMin + d.upTo(15)}
		seconds := []Fault{Kill{same}, Terminate{same}, Pause{same}, stall}
		if d.cutsPower() {
			seconds = append(seconds, Power{same}, Power{same})
		}
		seconds = slices.DeleteFunc(seconds, func(f Fault) bool { return !d.canHave(f.Kind()) })

		return Schedule{
			{After: Events{startDelay, Write}, For: d.drawShortHold() << d.Rand.IntN(5), Fault: Kill{targets}},
			{After: Events{OfStep(firstStep, Over), d.drawAnyDelay(2000)}, For: d.drawShortHold() << d.Rand.IntN(4),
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
	steps: func(d *Draws, startDelay Event, _ int) Schedule {
		f := Stall{Targets: leader, OneIn: stallOneInMin + d.upTo(7)}
		return Schedule{{After: Events{startDelay, Write}, For: d.drawFailoverHold(), Fault: f}}
	},
}

// stallScene kills nodes in which some goroutines have stopped halfway. The others have had time to flush the
// half-changed state, which no crash point between two disk calls would leave.
var stallScene = scene{
	name:     "stall and a kill",
	summary:  "some goroutines of every node stop halfway, and then all nodes are killed",
	kinds:    []string{"stall", "kill"},
	restarts: true,
	steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
		stalled := d.Milliseconds(500, 1500)
		return Schedule{
			{After: Events{startDelay, Write}, For: time.Duration(stalled) + 20*time.Millisecond,
				Fault: Stall{Targets: everyNode, OneIn: 16 << d.Rand.IntN(4), Locks: true}},
			{After: Events{OfStep(firstStep, Holds), Event(stalled.String())}, For: d.drawShortHold(), Fault: Kill{everyNode}},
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
	steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
		absent := d.drawFailoverHold()
		absence := Step{After: Events{startDelay, Write}, For: absent, Fault: Reset{Route{Targets: follower}}}
		return append(Schedule{absence}, restartOthers(d, firstStep, absent)...)
	},
}

// restartOthers returns two steps that restart the leader and another follower, shortly before an absent follower
// returns. The step with the number absence keeps that one away for the given time.
func restartOthers(d *Draws, absence int, absent time.Duration) Schedule {
	late := Events{OfStep(absence, Holds), Event((absent - 500*time.Millisecond).String())}
	return Schedule{
		{After: late, For: d.drawShortHold(), Fault: Kill{Targets{Spec: FollowerBut(absence)}}},
		{After: late, For: d.drawShortHold(), Fault: Kill{leader}},
	}
}
