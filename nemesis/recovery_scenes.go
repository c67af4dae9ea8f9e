package nemesis

import (
	"slices"
	"time"
)

// This file holds the scenes of the profile "mixed" that aim at a node's recovery from its disk or from its peers.

var crashPointScene = scene{
	id: "crash point", kinds: []string{"crash"},
	steps: func(d *Draws, startDelay Event, _ int) Schedule {
		return Schedule{{After: Events{startDelay, Write}, For: d.drawShortHold(), Fault: drawCrash(d, everyNode, 31)}}
	},
}

// interruptedStartScene kills nodes, and stops them again at one of the disk calls of their start.
var interruptedStartScene = scene{
	id: "crash point in a start", kinds: []string{"crash"},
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

// recoveryScene returns a scene in which nodes restart, and get a second fault as soon as they are ready. By then, they
// have seldom replayed their logs or caught up.
func recoveryScene(p Profile) scene {
	return scene{
		id: "fault during a recovery", kinds: []string{"kill"},
		steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
			targets := drawAllOrOne(d)
			same := Targets{Spec: SameAs(firstStep)}
			stall := Stall{Targets: same, OneIn: stallOneInMin + d.upTo(15)}
			seconds := []Fault{Kill{same}, Terminate{same}, Pause{same}, stall}
			if d.cutsPower() {
				seconds = append(seconds, Power{same}, Power{same})
			}
			seconds = slices.DeleteFunc(seconds, func(f Fault) bool { return !p.has(f.Kind()) })
			return Schedule{
				{After: Events{startDelay, Write}, For: d.drawShortHold() << d.Rand.IntN(5), Fault: Kill{targets}},
				{After: Events{OfStep(firstStep, Over), d.drawAnyDelay(2000)}, For: d.drawShortHold() << d.Rand.IntN(4),
					Fault: seconds[d.Rand.IntN(len(seconds))]},
			}
		},
	}
}

// stallScene kills nodes in which some goroutines have stopped halfway. The others have had time to flush the
// half-changed state, which no crash point between two disk calls would leave.
var stallScene = scene{
	id: "stall and a kill", kinds: []string{"stall", "kill"},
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
	id: "restarts behind a follower's back", kinds: []string{"reset", "kill"}, nodesMin: 3,
	steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
		absent := d.drawFailoverHold()
		late := Events{OfStep(firstStep, Holds), Event((absent - 500*time.Millisecond).String())}
		return Schedule{
			{After: Events{startDelay, Write}, For: absent, Fault: Reset{Route{Targets: follower}}},
			{After: late, For: d.drawShortHold(), Fault: Kill{Targets{Spec: FollowerBut(firstStep)}}},
			{After: late, For: d.drawShortHold(), Fault: Kill{leader}},
		}
	},
}
