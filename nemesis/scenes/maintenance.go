package scenes

import (
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/nemesis"
)

// This file holds the scenes that mix a store's maintenance requests with faults.

// maintenanceKinds returns the maintenance requests that p's cluster can get.
func maintenanceKinds(p nemesis.Profile) nemesis.Table {
	return slices.DeleteFunc(slices.Clone(p.Kinds), func(k nemesis.Kind) bool {
		return !k.IsRequest() || p.Lacks(k) != nil
	})
}

// scenesOf returns the scenes of one maintenance request.
func scenesOf(k nemesis.Kind) []scene {
	if !k.Zero().Damage().Momentary { // it occupies its targets, so no crash can hit them
		all := []scene{killAfter(k), duringAbsence(k)}
		if _, isMember := k.Zero().(nemesis.Member); isMember {
			all = append(all, memberScenes...)
		}
		return all
	}
	return []scene{killAfter(k), crashInto(k), duringCatchUp(k)}
}

// killAfter returns a scene in which all nodes must recover from the state that a request has just left. The
// clients only read meanwhile, because later writes would cover that state up.
func killAfter(k nemesis.Kind) scene {
	return scene{
		name:     k.Name() + " and a kill",
		summary:  "all nodes are killed right after the maintenance request, while the clients only read",
		request:  k.Name(),
		kinds:    []string{"kill"},
		restarts: true,
		steps: func(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
			request := nemesis.Step{
				After: nemesis.Events{startDelay, nemesis.Write, quiesce}, Load: nemesis.ReadsOnly, Fault: k.Draw(d.Draws),
			}
			if !request.IsMomentary() {
				request.For = d.drawLongHold()
			}
			return nemesis.Schedule{
				request,
				{After: nemesis.Events{stepIsOver(firstStep), d.drawAnyDelay(500)},
					For: d.drawShortHold(), Load: nemesis.ReadsOnly,
					Fault: kill(everyNode)},
			}
		},
	}
}

// crashInto returns a scene that sets a crash point, and then sends a request. Most of the next disk calls are that
// request's.
func crashInto(k nemesis.Kind) scene {
	const callsMax = 63
	return scene{
		name:    k.Name() + " and a crash point",
		summary: "nodes crash at one of the disk calls of the maintenance request",
		request: k.Name(),
		kinds:   []string{"crash"},
		steps: func(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
			request := k.Draw(d.Draws)
			crash := drawCrash(d, everyNode, callsMax)
			if targets := nemesis.TargetsOf(request); targets.IsZero() {
				crash.Targets = leader // a transfer needs a successor that is free of faults
			} else if d.Rand.IntN(3) > 0 {
				crash.Targets = targets
				request = nemesis.WithTargets(request, targetsOfStep(firstStep))
			}
			return nemesis.Schedule{
				{After: nemesis.Events{startDelay, nemesis.Write}, For: d.drawShortHold(), Fault: crash},
				{After: nemesis.Events{stepBegins(firstStep), "1ms"}, Fault: request},
			}
		},
	}
}

// duringCatchUp returns a scene that sends a request while a follower catches up, perhaps from a snapshot. A slow disk
// makes the two overlap, and a restart shows what they have left on it.
func duringCatchUp(k nemesis.Kind) scene {
	return scene{
		name:     k.Name() + " during a catch-up",
		summary:  "a follower catches up on a slow disk during the maintenance request, and is then killed",
		request:  k.Name(),
		kinds:    []string{"reset", "disk", "kill"},
		nodesMin: 3,

		furtherSteps: 2, // of restartOthers
		steps: func(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
			same := targetsOfStep(firstStep)
			request := withRequestTargets(k.Draw(d.Draws), same)

			s := nemesis.Schedule{
				// A partition would not do: the connections outlive it, and then deliver all that they have queued.
				{After: nemesis.Events{startDelay}, For: max(d.drawLongHold(), d.absence),
					Fault: nemesis.Reset{Route: nemesis.Route{Targets: follower}}},
				{After: nemesis.Events{stepEnds(firstStep)}, For: d.drawLongHold() + time.Second,
					Fault: nemesis.Disk{Targets: same, Trouble: cluster.DiskSlow, Delay: d.Milliseconds(50, 200)}},
				{After: nemesis.Events{stepHolds(firstStep + 1), d.drawAnyDelay(1000)}, Fault: request},
				{After: nemesis.Events{stepIsOver(firstStep + 1), d.drawAnyDelay(500)}, For: d.drawShortHold(),
					Fault: kill(same)},
			}

			// The follower needs a snapshot only if the others have dropped the entries that it lacks. A store with low
			// thresholds does that by itself. Any other takes a restart, or a burst, which costs as much as several plays.
			switch d.Rand.IntN(4) {
			case 0:
				s[0].Load = nemesis.Burst
			case 1, 2:
				s = append(s, restartOthers(d, firstStep, s[0].For)...)
			}
			return s
		},
	}
}

// duringAbsence adds a request with an undo to [forgottenFollowerScene]. Its target is the absent follower, which may
// have to learn of it from a snapshot before it is undone.
func duringAbsence(k nemesis.Kind) scene {
	s := forgottenFollowerScene
	s.name = k.Name() + " during an absence"
	s.summary = "the maintenance request targets a follower that is cut off, while the other nodes restart"
	s.request = k.Name()
	s.steps = func(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
		steps := forgottenFollowerScene.steps(d, startDelay, firstStep)
		request := nemesis.WithTargets(k.Draw(d.Draws), targetsOfStep(firstStep))
		hold := steps[0].For + d.drawLongHold()
		return append(steps, nemesis.Step{After: nemesis.Events{stepHolds(firstStep)}, For: hold, Fault: request})
	}
	return s
}

// withOtherRequests returns the scene of one request, in which each of the others goes out at the same moment with a
// chance of one half. One play then tests several requests, and lets them race with each other. Requests with an undo
// take no part, because they occupy their targets.
func (s scene) withOtherRequests(others nemesis.Table) scene {
	ownSteps := s.steps
	s.furtherSteps += len(others) - 1
	s.steps = func(d *draws, startDelay nemesis.Event, firstStep int) nemesis.Schedule {
		steps := ownSteps(d, startDelay, firstStep)
		own := steps[slices.IndexFunc(steps, func(step nemesis.Step) bool { return step.Fault.Kind() == s.request })]
		if !own.IsMomentary() {
			return steps
		}

		for _, k := range others {
			if k.Name() != s.request && k.Zero().Damage().Momentary && d.Rand.IntN(2) == 0 {
				steps = append(steps, alongside(own, k.Draw(d.Draws)))
			}
		}
		return steps
	}
	return s
}

// alongside returns a step that sends a request at the same moment as the step of another. If that one aims at the
// target of a fault, so does the new request.
func alongside(step nemesis.Step, request nemesis.Fault) nemesis.Step {
	aim := nemesis.TargetsOf(step.Fault)
	if _, followsFault := aim.Spec.ReferencedStep(); followsFault {
		request = withRequestTargets(request, aim)
	}
	return nemesis.Step{After: slices.Clone(step.After), Fault: request}
}

// withRequestTargets returns the request with other targets. A request that only the leader can serve keeps its own.
func withRequestTargets(f nemesis.Fault, targets nemesis.Targets) nemesis.Fault {
	if d, _ := nemesis.DefinitionOf(f); d.Targets == nemesis.Leader {
		return f
	}
	return nemesis.WithTargets(f, targets)
}

// OfMaintenance returns the names of the scenes that mix the maintenance requests among p.Kinds with faults.
// [Script] accepts them.
func OfMaintenance(p nemesis.Profile) []string {
	var names []string
	for _, k := range maintenanceKinds(p) {
		for _, s := range scenesOf(k) {
			names = append(names, s.name)
		}
	}
	return names
}
