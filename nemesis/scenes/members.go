package scenes

import (
	"cmp"
	"math/rand/v2"

	"senkei/nemesis"
)

// This file holds the scenes that mix changes of the members with other faults. A store gets them beside those of
// maintenance.go, if its description says how its members change.

var memberScenes = []scene{
	{
		name:     "member and a cut-off leader",
		summary:  "a follower is removed, and the leader is then cut off together with it",
		request:  "member",
		kinds:    []string{"partition"},
		nodesMin: 3,
		steps: func(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
			// Neither side has a majority of the new members, unless somebody still counts the removed node.
			hold := d.drawFailoverHold()
			rest := nemesis.Targets{Spec: nemesis.HalfOfFollowers.But(firstStep)}
			return nemesis.Schedule{
				{After: nemesis.Events{startDelay, nemesis.Write}, For: 2 * hold, Fault: remove(follower)},
				{After: nemesis.Events{stepHolds(firstStep), d.drawAnyDelay(500)}, For: hold, Fault: isolate(rest)},
			}
		},
	},
	{
		name:     "member and a lost leader",
		summary:  "the leader is lost while a member is away, and again after that member has returned",
		request:  "member",
		kinds:    []string{"kill", "partition"},
		nodesMin: 3,
		restarts: true,
		steps: func(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
			hold := d.drawFailoverHold()
			return nemesis.Schedule{
				{After: nemesis.Events{startDelay, nemesis.Write}, For: hold + d.drawLongHold(), Fault: remove(follower)},
				{After: nemesis.Events{stepHolds(firstStep), d.drawAnyDelay(1000)}, For: d.drawLongHold(), Fault: drawLoss(d, leader)},
				{After: nemesis.Events{stepIsOver(firstStep), d.drawAnyDelay(2000)}, For: hold, Fault: drawLoss(d, leader)},
			}
		},
	},
	{
		name:     "member that leads",
		summary:  "the leader is removed, and links are cut meanwhile",
		request:  "member",
		kinds:    []string{"partition"},
		nodesMin: 3,
		steps: func(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
			return nemesis.Schedule{
				{After: nemesis.Events{startDelay, nemesis.Write}, For: d.drawFailoverHold(), Fault: remove(leader)},
				{After: nemesis.Events{stepBegins(firstStep), d.drawAnyDelay(2000)}, For: d.drawLongHold(),
					Fault: nemesis.Partition{Shape: nemesis.Halves}},
			}
		},
	},
	{
		name:     "member at a cut-off leader",
		summary:  "a leader that has just been cut off is asked to remove members, and returns after its successor's writes",
		request:  "member",
		kinds:    []string{"partition"},
		nodesMin: 3,
		steps: func(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
			// The old leader appends a change that it cannot commit. It must not append the second one, which could leave
			// it with a majority of its own.
			isCutOff := nemesis.Events{stepHolds(firstStep)}
			return nemesis.Schedule{
				{After: nemesis.Events{startDelay, nemesis.Write}, For: d.drawFailoverHold(),
					Fault: isolate(nemesis.Targets{Spec: nemesis.LeaderInMinority})},
				{After: isCutOff, For: d.drawLongHold(), Fault: remove(follower)},
				{After: isCutOff, For: d.drawLongHold(), Fault: remove(follower)},
				{After: nemesis.Events{stepEnds(firstStep), d.drawAnyDelay(1000)}, For: d.drawLongHold(), Fault: isolate(leader)},
			}
		},
	},
	{
		name:     "member and a fault in its return",
		summary:  "the leader is lost while a removed member joins and catches up",
		request:  "member",
		kinds:    []string{"kill", "partition"},
		nodesMin: 3,
		restarts: true,
		steps: func(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
			return nemesis.Schedule{
				{After: nemesis.Events{startDelay, nemesis.Write}, For: d.drawLongHold(), Fault: remove(follower)},
				{After: nemesis.Events{stepEnds(firstStep), d.drawAnyDelay(2000)}, For: d.drawFailoverHold(), Fault: drawLoss(d, leader)},
			}
		},
	},
	{
		name:     memberMajority,
		summary:  "a member that has missed its removal and its addition is needed for a majority, and then to lead it",
		request:  "member",
		kinds:    []string{"reset", "kill"},
		nodesMin: 3,
		restarts: true,
		steps: func(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
			// The member may have to learn of its own addition from a snapshot. Once the other followers have been away,
			// its log is longer than theirs.
			away := d.drawLongHold()
			others := nemesis.HalfOfFollowers.But(firstStep)
			if d.Nodes%2 == 0 {
				others = nemesis.FollowerBut(firstStep) // half of the nodes are no minority
			}
			needed := d.killUntilOthersServe(others, stepIsOver(firstStep))
			needed.After = append(needed.After, stepIsOver(firstStep+1))

			return nemesis.Schedule{
				{After: nemesis.Events{startDelay, nemesis.Write}, For: away + max(d.drawFailoverHold(), d.absence),
					Fault: nemesis.Reset{Route: nemesis.Route{Targets: follower}}},
				{After: nemesis.Events{stepHolds(firstStep)}, For: away, Fault: remove(targetsOfStep(firstStep))},
				needed,
				d.killUntilOthersServe(nemesis.LeaderInMinority, stepIsOver(firstStep+2)),
			}
		},
	},
}

// memberMajority is the name of the scene that tests the promise of a majority after a change of the members.
const memberMajority = "member and a bare majority"

func remove(t nemesis.Targets) nemesis.Fault { return nemesis.Member{Targets: t} }

// drawLoss returns a kill or an isolation of t.
func drawLoss(d *draws, t nemesis.Targets) nemesis.Fault {
	if d.Rand.IntN(2) == 0 {
		return kill(t)
	}
	return isolate(t)
}

// planMemberChanges draws the schedule of the profile "membership". Random faults seldom let a change complete during a
// partition, so the schedule begins with the removal of a follower that is cut off, if the run is long enough.
func planMemberChanges(rng *rand.Rand, p nemesis.Profile) (nemesis.Schedule, error) {
	hold := cmp.Or(p.Hold, nemesis.DefaultHold)
	length := 2 * hold
	isPossible := p.Has("member") && p.Has("partition") && p.KnowsLeader() && len(p.Nodes) >= 3 && !p.CrashStop
	if !isPossible || p.Duration < 5*length {
		return nemesis.Plan(rng, p)
	}

	s := nemesis.Schedule{
		{At: p.WarmUp(), For: length, Fault: isolate(follower)},
		{After: nemesis.Events{stepHolds(1)}, For: hold, Fault: remove(targetsOfStep(1))},
	}

	p.Duration -= length
	rest, err := nemesis.Plan(rng, p)
	for _, step := range rest {
		step.At += length
		s = append(s, step)
	}
	return s, err
}
