package nemesis

import (
	"math/bits"
	"math/rand/v2"
	"time"

	"senkei/history"
)

// Draws is the source of randomness for Kind.Draw. The targets that its methods return are symbolic, such as the leader
// or a minority. The planner resolves them to node names.
//
// All faults of a plan draw from one generator. Changing the number, order or ranges of the draws, here or in any
// Kind.Draw, therefore changes the plans of existing seeds.
type Draws struct {
	Rand  *rand.Rand
	Nodes int // number of nodes that count towards a majority; see View.voters

	// For scenes, voters holds the names of those nodes, and candidates the nodes that can become leader.
	voters, candidates []history.NodeID

	hold    time.Duration    // the time that the store needs to notice a fault, if its description says so
	absence time.Duration    // see Profile.Absence
	cycles  map[string][]int // the numbers left in each of Turn's decks, by name
	power   *bool            // see cutsPower; nil until it is drawn

	// takeoverLimit is how long a scene waits for a [Takeover]. It is 0 if there can be none.
	takeoverLimit time.Duration
	// seesFollowers is set if the polls show whom each node follows, and a majority is left while the leader is away.
	seesFollowers bool
	// promisedFailover is the time within which a majority must serve on its own, or 0 if the store does not promise that.
	promisedFailover time.Duration
	opTimeout        time.Duration // see Profile.OpTimeout

	// isBrisk asks for short pauses, because many scenes are to fit into one minute.
	isBrisk bool

	// canHave reports whether the cluster can have a built-in kind of fault. It is set only for scenes.
	canHave func(kind string) bool
}

// Turn returns a random number in [0, n). Successive calls with the same name draw without replacement, like
// cards from a shuffled deck, so that even a short plan uses every number. Each name has its own deck, which
// is reshuffled when it runs out.
func (d *Draws) Turn(name string, n int) int {
	left := d.cycles[name]
	if len(left) == 0 {
		left = d.Rand.Perm(n)
	}
	d.cycles[name] = left[1:]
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

// upTo draws a number from 1 to n in which all orders of magnitude are equally likely. It suits the search for a moment
// of which not even the scale is known.
func (d *Draws) upTo(n int) int {
	low := 1 << d.Rand.IntN(bits.Len(uint(n)))
	return low + d.Rand.IntN(min(low, n-low+1))
}

// drawAnyDelay returns a delay of up to so many milliseconds; see [Draws.upTo].
func (d *Draws) drawAnyDelay(milliseconds int) Event {
	return Event((time.Duration(d.upTo(milliseconds)) * time.Millisecond).String())
}
