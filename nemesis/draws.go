package nemesis

import (
	"math/rand/v2"
	"time"
)

// Draws is the source of randomness for Kind.Draw. The targets that its methods return are symbolic, such as the leader
// or a minority. The planner resolves them to node names.
//
// All faults of a plan draw from one generator. Changing the number, order or ranges of the draws, here or in any
// Kind.Draw, therefore changes the plans of existing seeds.
type Draws struct {
	Rand  *rand.Rand
	Nodes int // number of nodes that count towards a majority; see View.Voters

	decks map[string][]int // the numbers left in each of Turn's decks, by name
}

// Turn returns a random number in [0, n). Successive calls with the same name draw without replacement, like
// cards from a shuffled deck, so that even a short plan uses every number. Each name has its own deck, which
// is reshuffled when it runs out.
func (d *Draws) Turn(name string, n int) int {
	if d.decks == nil {
		d.decks = map[string][]int{}
	}

	left := d.decks[name]
	if len(left) == 0 {
		left = d.Rand.Perm(n)
	}
	d.decks[name] = left[1:]
	return left[0]
}

// Targets draws targets for a fault that may hit any number of nodes. It rarely picks a majority,
// because a cluster without a quorum makes no progress and so reveals nothing.
func (d *Draws) Targets() Targets {
	switch n := d.Rand.IntN(30); {
	case n < 10:
		return Targets{Spec: Leader}
	case n < 12:
		return Targets{Spec: MajorityOrMore}
	case n < 13:
		return Targets{Spec: All}
	default:
		return Targets{Spec: d.drawSmallSpec()}
	}
}

// FewTargets draws targets for a fault that makes nodes unavailable. It picks the leader a third of the time,
// and otherwise one node or a minority. Most nodes thus stay available for other faults.
func (d *Draws) FewTargets() Targets {
	if d.Rand.IntN(3) == 0 {
		return Targets{Spec: Leader}
	}
	return Targets{Spec: d.drawSmallSpec()}
}

func (d *Draws) drawSmallSpec() Spec {
	if d.Nodes >= 3 && d.Rand.IntN(3) == 0 {
		return Minority
	}
	return One
}

// Milliseconds draws a duration uniformly from low to high milliseconds, inclusive.
func (d *Draws) Milliseconds(low, high int) Duration {
	return Duration(time.Duration(low+d.Rand.IntN(high-low+1)) * time.Millisecond)
}
