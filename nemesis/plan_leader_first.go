package nemesis

import (
	"errors"
	"slices"
)

// aimDrawsMax is how many random faults aimAtLeader tries before it gives up. Each try has about a 1/3 chance
// of hitting the leader. In practice, only a kind of fault without targets reaches the limit.
const aimDrawsMax = 64

// aimFirst returns the plan's first fault of the given kind, for Profile.LeaderFirst. It returns false if an
// ordinary draw will do.
func (p *planner) aimFirst(kind Kind) (Fault, bool) {
	// While any node keeps its power, its memory can make up for a store that never syncs.
	if _, isPower := kind.zero.(Power); isPower {
		return Power{Targets{Spec: All}}, true
	}
	if !p.knowsLeader {
		return nil, false
	}
	return p.aimAtLeader(kind)
}

// aimAtLeader returns a random fault of the given kind that targets the leader, for Profile.LeaderFirst. The
// fault's target is still a word such as "leader" rather than a node's name, because the leader is known only
// at run time.
//
// It draws faults until one targets the leader, and returns false if it has found none after aimDrawsMax draws.
func (p *planner) aimAtLeader(kind Kind) (Fault, bool) {
	// The planner cycles through the variants of a fault, such as the shapes of a partition, so that each
	// variant gets used. Most of the faults that we generate below are thrown away, which would make the planner
	// skip their variants. So generate them with a separate cycle, and leave the planner's own position alone.
	draws := Draws{Rand: p.draws.Rand, Nodes: p.draws.Nodes}
	for range aimDrawsMax {
		fault := kind.Draw(&draws)
		if p.needsLeader(fault) {
			return fault, true
		}
	}
	return nil, false
}

// needsLeader reports whether choosing f's targets requires knowing the leader.
func (p *planner) needsLeader(f Fault) bool {
	_, err := f.Bind(p.view)
	return errors.Is(err, ErrNoLeader)
}

// hasKind reports whether the plan already has a fault of the given kind.
func (p *planner) hasKind(kind Kind) bool {
	return slices.ContainsFunc(p.steps, func(s Step) bool { return s.Fault.Kind() == kind.Name() })
}
