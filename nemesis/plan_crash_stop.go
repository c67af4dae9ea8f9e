package nemesis

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file keeps drawn schedules within the budget of crash_stop.go.

var errNoMinority = fmt.Errorf("%w, and this cluster has no minority that may crash", ErrBeyondCrashStop)

// lacksForCrashStop returns the reason why the promise crash-stop rules out the faults of kind k, or nil.
func (p Profile) lacksForCrashStop(k Kind) error {
	switch {
	case !p.CrashStop:
		return nil
	case k.StopsForGood() && CrashesMax(p.Roles.For(p.Nodes)) == 0:
		return errNoMinority
	default:
		return CheckNoRestart(k.zero)
	}
}

// FitCrashStop returns the drawn schedule s as it suits a store with the promise crash-stop. Without p.CrashStop, it
// returns s itself, and draws nothing.
//
// From a random moment on, each kill takes one node, until no role has one to spare. Every other kill becomes a pause,
// which also takes its targets away for a while, but leaves them their memory. If p has no pauses, such a kill is dropped.
// It is an error if that leaves no step.
func (p Profile) FitCrashStop(rng *rand.Rand, s Schedule) (Schedule, error) {
	if !p.CrashStop || len(s) == 0 {
		return s, nil
	}
	s = slices.Clone(s)
	c := newCrashPlanner(rng, p)
	first := c.drawFirstCrash(s)

	isDropped := make([]bool, len(s))
	for i, step := range s {
		switch {
		case step.Fault == nil:
		case StopsForGood(step.Fault) && i >= first && len(c.spare) > 0:
			s[i].Fault = WithTargets(step.Fault, c.drawVictim(step))
			continue
		case StopsForGood(step.Fault):
			s[i].Fault = Pause{TargetsOf(step.Fault)}
			isDropped[i] = !p.Has(Pause{}.Kind())
		}

		// The planner has named the targets in advance, and they may be gone by now.
		if i > first && step.Fault != nil && step.Scene == "" {
			s[i].Fault = WithTargets(s[i].Fault, c.describeNames(HitBy(s[i].Fault)))
		}
	}

	if s = s.Subset(func(i int) bool { return !isDropped[i] }); len(s) == 0 {
		return nil, errNoMinority
	}
	return s, nil
}

// crashPlanner chooses the crashes of one schedule.
type crashPlanner struct {
	Profile
	rng   *rand.Rand
	roles cluster.Roles
	// spare has an entry for each node that may still crash: the position of its role in roles.
	spare []int
}

func newCrashPlanner(rng *rand.Rand, p Profile) *crashPlanner {
	c := &crashPlanner{Profile: p, rng: rng, roles: p.Roles.For(p.Nodes)}
	for i, r := range c.roles {
		c.spare = append(c.spare, slices.Repeat([]int{i}, MaxMinority(len(r.Nodes)))...)
	}
	return c
}

// drawFirstCrash returns the position of the first step that is to stop a node for good, or len(s) if none can. An early
// crash tests the survivors under further faults. A late one leaves the whole cluster to the faults that need an
// election, which two survivors of three cannot hold while either is away.
func (c *crashPlanner) drawFirstCrash(s Schedule) int {
	horizon := c.Duration
	switch {
	case c.CrashBefore > 0:
		horizon = c.CrashBefore - 1
	case slices.ContainsFunc(s, func(step Step) bool { return step.Scene != "" }):
		horizon /= 3 // scenes fall behind their plan, and the later ones are never played
	}
	moment := time.Duration(c.rng.Int64N(int64(horizon) + 1))

	// Each kind of crash offers its last step before that moment, or else its first. The earliest of them wins, so that
	// every kind still has a step to come.
	first := len(s)
	for _, kind := range s.Kinds() {
		offered := len(s)
		for i, step := range s {
			isCandidate := StopsForGood(step.Fault) && step.Fault.Kind() == kind && len(c.spare) > 0
			if isCandidate && (offered == len(s) || step.At <= moment) {
				offered = i
			}
		}
		first = min(first, offered)
	}
	return first
}

// drawVictim returns the target of a step that stops one node for good, and takes it from c.spare.
func (c *crashPlanner) drawVictim(step Step) Targets {
	own := TargetsOf(step.Fault)

	// A step keeps its aim at the leader. Half of the others get it, because a run has so few crashes.
	leading := slices.Index(c.spare, c.leadingRole(step))
	if leading >= 0 && (own.Spec == Leader || c.rng.IntN(2) == 0) {
		c.spare = slices.Delete(c.spare, leading, leading+1)
		return Targets{Spec: Leader}
	}

	i := c.rng.IntN(len(c.spare))
	role := c.roles[c.spare[i]]
	c.spare = slices.Delete(c.spare, i, i+1)
	return c.within(role, One)
}

// leadingRole returns the position of the role that the step hits if it aims at the leader. It returns -1 if that is not
// certain, or if the step cannot aim there.
func (c *crashPlanner) leadingRole(step Step) int {
	candidates := c.View().LeaderNodes()
	switch {
	case c.KnowsLeader():
	case step.Scene == "":
		return -1
	default: // the harness guesses the leader of a scene among these
		candidates = c.roles.ClientNodes()
	}
	return slices.IndexFunc(c.roles, func(r cluster.Role) bool { return len(OtherNodes(candidates, r.Nodes)) == 0 })
}

// describeNames returns symbolic targets that stand for about as many nodes of the same role as the names do. They are
// zero if there are no names.
func (c *crashPlanner) describeNames(names []history.NodeID) Targets {
	if len(names) == 0 {
		return Targets{}
	}

	role, _ := c.roles.Of(names[0])
	switch count := len(role.Nodes) - len(OtherNodes(role.Nodes, names)); {
	case len(names) == len(c.Nodes):
		return Targets{Spec: All}
	case count == 1:
		return c.within(role, One)
	case count <= MaxMinority(len(role.Nodes)):
		return c.within(role, Minority)
	default:
		return c.within(role, Majority)
	}
}

// within returns the targets that spec selects among the nodes of a role.
func (c *crashPlanner) within(role cluster.Role, spec Spec) Targets {
	if len(c.roles) > 1 {
		spec = spec.Of(role.Name)
	}
	return Targets{Spec: spec}
}
