package nemesis

import (
	"context"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
)

// Maintenance sends one of the store's maintenance requests, such as a compaction, for each of its targets. Its name
// comes from a [Definition]. Healing sends the request's undo, if it has one.
type Maintenance struct {
	Targets Targets `yaml:"targets" json:"targets"`

	definition Definition
}

// Kind returns the name of the request.
func (f Maintenance) Kind() string { return f.definition.Name }

// String returns for instance "compact n1".
func (f Maintenance) String() string { return Defined(f).String() }

// Check implements [Fault].
func (f Maintenance) Check() error { return f.Targets.Check() }

// Needs implements [Fault]. Every runtime can send the requests of a store.
func (Maintenance) Needs() []cluster.Capability { return nil }

// Bind implements [Fault]. If it has no other choice, a request without an undo goes to nodes that another fault
// occupies. That is how it meets a crash point, or a node that is still starting.
func (f Maintenance) Bind(v View) (Fault, error) {
	bound, err := bindTargets(&f, &f.Targets, Targets.Bind, v)
	if err == nil || !f.definition.Momentary {
		return bound, err
	}
	v.Held = nil
	return bindTargets(&f, &f.Targets, Targets.Bind, v)
}

// Inject sends the request, and waits for the answers.
func (f Maintenance) Inject(ctx context.Context, c cluster.Cluster) error {
	return f.send(ctx, c, f.String(), false)
}

// Heal sends the undo.
func (f Maintenance) Heal(ctx context.Context, c cluster.Cluster) error {
	if f.definition.Momentary {
		return nil
	}
	return f.send(ctx, c, "undo "+f.String(), true)
}

func (f Maintenance) send(ctx context.Context, c cluster.Cluster, what string, undo bool) error {
	return Hit(ctx, c, what, func(m cluster.Maintainer, ctx context.Context, targets ...history.NodeID) error {
		var requests []cluster.MaintenanceRequest
		for _, n := range targets {
			requests = append(requests, cluster.MaintenanceRequest{Name: f.Kind(), Target: n, Undo: undo})
		}
		return m.Maintain(ctx, requests...)
	}, f.Targets)
}

// Probe has nothing to look at: the store's answer is the confirmation.
func (Maintenance) Probe(context.Context, cluster.Cluster, Wanted) (string, error) { return "", nil }

// Damage implements [Fault]. A request without an undo harms nothing. One with an undo may have taken its targets out of
// the cluster.
func (f Maintenance) Damage() Damage {
	if f.definition.Momentary {
		return Damage{Momentary: true}
	}
	return Damage{Nodes: f.Targets.Names, Removed: f.Targets.Names}
}

// maintenanceKinds returns the maintenance requests that p's cluster can get.
func (p Profile) maintenanceKinds() Table {
	return slices.DeleteFunc(slices.Clone(p.Kinds), func(k Kind) bool {
		_, isMaintenance := k.zero.(Maintenance)
		return !isMaintenance || p.lacks(k) != nil
	})
}

// scenesOf returns the scenes of one maintenance request.
func scenesOf(k Kind) []scene {
	if !k.zero.Damage().Momentary { // it occupies its targets, so no crash can hit them
		return []scene{killAfter(k), duringAbsence(k)}
	}
	return []scene{killAfter(k), crashInto(k), duringCatchUp(k)}
}

// killAfter returns a scene in which all nodes must recover from the state that a request has just left. The
// clients only read meanwhile, because later writes would cover that state up.
func killAfter(k Kind) scene {
	return scene{
		name:     k.Name() + " and a kill",
		summary:  "all nodes are killed right after the maintenance request, while the clients only read",
		request:  k.Name(),
		kinds:    []string{"kill"},
		restarts: true,
		steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
			request := Step{After: Events{startDelay, Write, quiesce}, Load: ReadsOnly, Fault: k.Draw(d)}
			if !request.IsMomentary() {
				request.For = d.drawLongHold()
			}
			return Schedule{
				request,
				{After: Events{OfStep(firstStep, Over), d.drawAnyDelay(500)}, For: d.drawShortHold(), Load: ReadsOnly,
					Fault: Kill{everyNode}},
			}
		},
	}
}

// crashInto returns a scene that sets a crash point, and then sends a request. Most of the next disk calls are that
// request's.
func crashInto(k Kind) scene {
	const callsMax = 63
	return scene{
		name:    k.Name() + " and a crash point",
		summary: "nodes crash at one of the disk calls of the maintenance request",
		request: k.Name(),
		kinds:   []string{"crash"},
		steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
			request := k.Draw(d).(Maintenance)
			crash := drawCrash(d, everyNode, callsMax)
			if d.Rand.IntN(3) > 0 {
				crash.Targets = request.Targets
				request.Targets = Targets{Spec: SameAs(firstStep)}
			}
			return Schedule{
				{After: Events{startDelay, Write}, For: d.drawShortHold(), Fault: crash},
				{After: Events{OfStep(firstStep, Begins), "1ms"}, Fault: request},
			}
		},
	}
}

// duringCatchUp returns a scene that sends a request while a follower catches up, perhaps from a snapshot. A slow disk
// makes the two overlap, and a restart shows what they have left on it.
func duringCatchUp(k Kind) scene {
	return scene{
		name:     k.Name() + " during a catch-up",
		summary:  "a follower catches up on a slow disk during the maintenance request, and is then killed",
		request:  k.Name(),
		kinds:    []string{"reset", "disk", "kill"},
		nodesMin: 3,

		furtherSteps: 2, // of restartOthers
		steps: func(d *Draws, startDelay Event, firstStep int) Schedule {
			same := Targets{Spec: SameAs(firstStep)}
			request := k.Draw(d).(Maintenance).aimedAt(same)

			s := Schedule{
				// A partition would not do: the connections outlive it, and then deliver all that they have queued.
				{After: Events{startDelay}, For: max(d.drawLongHold(), d.absence), Fault: Reset{Route{Targets: follower}}},
				{After: Events{OfStep(firstStep, Ends)}, For: d.drawLongHold() + time.Second,
					Fault: Disk{Targets: same, Trouble: cluster.DiskSlow, Delay: d.Milliseconds(50, 200)}},
				{After: Events{OfStep(firstStep+1, Holds), d.drawAnyDelay(1000)}, Fault: request},
				{After: Events{OfStep(firstStep+1, Over), d.drawAnyDelay(500)}, For: d.drawShortHold(), Fault: Kill{same}},
			}

			// The follower needs a snapshot only if the others have dropped the entries that it lacks. A store with low
			// thresholds does that by itself. Any other takes a restart, or a burst, which costs as much as several plays.
			switch d.Rand.IntN(4) {
			case 0:
				s[0].Load = Burst
			case 1, 2:
				s = append(s, restartOthers(d, firstStep, s[0].For)...)
			}
			return s
		},
	}
}

// duringAbsence adds a request with an undo to [forgottenFollowerScene]. Its target is the absent follower, which may
// have to learn of it from a snapshot before it is undone.
func duringAbsence(k Kind) scene {
	s := forgottenFollowerScene
	s.name = k.Name() + " during an absence"
	s.summary = "the maintenance request targets a follower that is cut off, while the other nodes restart"
	s.request = k.Name()
	s.steps = func(d *Draws, startDelay Event, firstStep int) Schedule {
		steps := forgottenFollowerScene.steps(d, startDelay, firstStep)
		request := k.Draw(d).(Maintenance)
		request.Targets = Targets{Spec: SameAs(firstStep)}
		hold := steps[0].For + d.drawLongHold()
		return append(steps, Step{After: Events{OfStep(firstStep, Holds)}, For: hold, Fault: request})
	}
	return s
}

// withOtherRequests returns the scene of one request, in which each of the others goes out at the same moment with a
// chance of one half. One play then tests several requests, and lets them race with each other. Requests with an undo
// take no part, because they occupy their targets.
func (s scene) withOtherRequests(others Table) scene {
	ownSteps := s.steps
	s.furtherSteps += len(others) - 1
	s.steps = func(d *Draws, startDelay Event, firstStep int) Schedule {
		steps := ownSteps(d, startDelay, firstStep)
		own := steps[slices.IndexFunc(steps, func(step Step) bool { return step.Fault.Kind() == s.request })]
		if !own.IsMomentary() {
			return steps
		}

		for _, k := range others {
			if k.Name() != s.request && k.zero.Damage().Momentary && d.Rand.IntN(2) == 0 {
				steps = append(steps, alongside(own, k.Draw(d).(Maintenance)))
			}
		}
		return steps
	}
	return s
}

// alongside returns a step that sends a request at the same moment as the step of another. If that one aims at the
// target of a fault, so does the new request.
func alongside(step Step, request Maintenance) Step {
	aim := step.Fault.(Maintenance).Targets
	if _, followsFault := aim.Spec.referencedStep(); followsFault {
		request = request.aimedAt(aim)
	}
	return Step{After: slices.Clone(step.After), Fault: request}
}

// aimedAt returns the request with other targets. A request that only the leader can serve keeps its own.
func (f Maintenance) aimedAt(targets Targets) Maintenance {
	if f.definition.Targets != Leader {
		f.Targets = targets
	}
	return f
}

// MaintenanceScenes returns the names of the scenes that mix the maintenance requests among p.Kinds with faults.
// [Script] accepts them.
func (p Profile) MaintenanceScenes() []string {
	var names []string
	for _, k := range p.maintenanceKinds() {
		for _, s := range scenesOf(k) {
			names = append(names, s.name)
		}
	}
	return names
}
