package scenes

import (
	"math/bits"
	"math/rand/v2"
	"time"

	"senkei/history"
	"senkei/nemesis"
)

// draws is the source of randomness for scenes, together with the facts about the store that decide their timing.
type draws struct {
	*nemesis.Draws

	// voters holds the nodes that count towards a majority, and candidates the nodes that can become leader.
	voters, candidates []history.NodeID

	hold    time.Duration // the time that the store needs to notice a fault, if its description says so
	absence time.Duration // see Profile.Absence
	power   *bool         // see cutsPower; nil until it is drawn

	// takeoverLimit is how long a scene waits for a [nemesis.Takeover]. It is 0 if there can be none.
	takeoverLimit time.Duration
	// seesFollowers is set if the polls show whom each node follows, and a majority is left while the leader is away.
	seesFollowers bool
	// promisedFailover is the time within which a majority must serve on its own, or 0 if the store does not promise that.
	promisedFailover time.Duration
	opTimeout        time.Duration // see Profile.OpTimeout

	slowsDisks bool // see Profile.SlowsDisks

	// isBrisk asks for short pauses, because many scenes are to fit into a short run.
	isBrisk bool

	// canHave reports whether the cluster can have a built-in kind of fault.
	canHave func(kind string) bool
}

// newDraws returns the draws for the scenes of one schedule on the cluster that p describes.
func newDraws(p nemesis.Profile, rng *rand.Rand) *draws {
	voters := p.View().Voters()
	d := &draws{
		Draws:  &nemesis.Draws{Rand: rng, Nodes: len(voters)},
		voters: voters, candidates: p.View().LeaderNodes(), hold: p.Hold,
		absence: p.Absence, slowsDisks: p.SlowsDisks && p.Has("disk"), canHave: p.Has, takeoverLimit: takeoverLimit(p),
		seesFollowers: p.KnowsLeader() && len(voters) >= 3 && !p.CrashStop,
	}
	if p.MajorityServes {
		d.promisedFailover, d.opTimeout = p.Recover, p.OpTimeout
	}
	return d
}

// drawDelay returns an Event that is a plain delay, such as "200ms". Its length is random, between low and
// high milliseconds.
func (d *draws) drawDelay(low, high int) nemesis.Event {
	return nemesis.Event(d.Milliseconds(low, high).String())
}

// drawLongHold draws a fault duration long enough for an election.
func (d *draws) drawLongHold() time.Duration {
	return max(d.hold, time.Duration(d.Milliseconds(800, 2500)))
}

// drawFailoverHold draws a fault duration in which the other nodes elect a leader, and clients that were stuck on the
// old one time out and write to the new one.
func (d *draws) drawFailoverHold() time.Duration { return d.drawLongHold() + 2500*time.Millisecond }

// drawShortHold returns a random fault duration so short that the fault ends before a new leader is elected.
func (d *draws) drawShortHold() time.Duration { return time.Duration(d.Milliseconds(50, 200)) }

// upTo draws a number from 1 to n in which all orders of magnitude are equally likely. It suits the search for a moment
// of which not even the scale is known.
func (d *draws) upTo(n int) int {
	low := 1 << d.Rand.IntN(bits.Len(uint(n)))
	return low + d.Rand.IntN(min(low, n-low+1))
}

// drawAnyDelay returns a delay of up to so many milliseconds; see [draws.upTo].
func (d *draws) drawAnyDelay(milliseconds int) nemesis.Event {
	return nemesis.Event((time.Duration(d.upTo(milliseconds)) * time.Millisecond).String())
}
