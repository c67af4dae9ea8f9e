package nemesis

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file generates random schedules. A schedule must depend only on the seed and the Profile, so that a run can be
// repeated. Any change to the number or the order of the random draws changes the schedule that every seed produces.

// Profile holds the parameters for generating a schedule.
type Profile struct {
	Nodes    []history.NodeID // at least 1, and as many as each kind of fault requires
	Roles    cluster.Roles    // nil if all nodes have the same role
	Kinds    Table            // kinds to draw from, without duplicates
	Offers   cluster.Offers   // the runtime's capabilities, which must cover Kinds; nil means all
	Duration time.Duration    // length of the run, 1 s to 24 h; every fault is healed by its end
	// Interval is the mean pause from the end of one fault to the start of the next. It must be between 100
	// ms and Duration. Zero means DefaultInterval, or a longer interval if the run lasts many hours.
	Interval time.Duration
	Hold     time.Duration // mean length of a fault, 100 ms to Duration; 0 means DefaultHold
	Overlap  int           // percent of the faults that begin while another is in force; 0 means about 25

	// LeaderFirst aims the first fault of each kind at the leader: the first kill, the first pause, and so
	// on. Even a short run then tests a failover. Faults without targets are unaffected, and so is a cluster
	// that cannot report its leader. The first power cut hits all nodes.
	LeaderFirst bool
	// Absence is how long a node must be away to need a snapshot, if that is known. The scene
	// lag-follower-kill-leader lasts so long.
	Absence time.Duration
	// Seed decides the random times and faults of a handwritten schedule; see [senkei/nemesis/schedulefile.Read].
	Seed uint64
	// SlowsDisks makes the scene power-cut-majority slow the disks before it cuts their power.
	SlowsDisks bool
	// Skip leaves faults and scenes out of a mix or a script.
	Skip Skip
	// Recover is the store's time to recover, or 0 if that is not known.
	Recover time.Duration
	// MajorityServes is set if the store promises to serve while a minority is away.
	MajorityServes bool
	// CrashStop is set if the store's nodes must never restart. A mix or a script then leaves out the faults and scenes
	// that need a restart, and a handwritten schedule must do without them. A drawn schedule still has too many kills, until
	// it has gone through [Profile.FitCrashStop].
	CrashStop bool
	// CrashBefore, if set, is the time before which [Profile.FitCrashStop] plans its first crash, if it can.
	CrashBefore time.Duration
	// KeepsNothing is set if a node may restart without its data.
	KeepsNothing bool
	// OpTimeout is how long a client waits for an answer, or 0 if that is not known.
	OpTimeout time.Duration
}

// DefaultMix is the name of the mix that a run on real nodes gets if the user chooses no faults. Package
// [senkei/nemesis/scenes] defines the mixes.
const DefaultMix = "default"

// The defaults suit a cluster that elects a leader in about a second. They give it enough time to notice each fault,
// and to do some work before the next fault.
const (
	DefaultInterval = 2 * time.Second
	DefaultHold     = 2 * time.Second
)

const (
	warmUpMax   = 2 * time.Second
	meanTimeLow = 100 * time.Millisecond
	durationLow = time.Second
)

// TimePrecision is the precision of the times that are drawn.
const TimePrecision = time.Millisecond

// Plan generates a random schedule, which depends only on rng and p.
//
// It fills p.Duration with rounds of faults. Each round has one fault of every kind, in random order. If the
// run is short, Plan shortens the faults and the pauses so that one whole round fits. By default, about a
// quarter of the faults overlap with a fault of another kind.
//
// Plan picks the target nodes in advance, so that a rerun hits the same nodes. The exception is the leader,
// which is known only at run time. About a third of the faults are aimed at the leader.
//
// The schedule stays within the fault budget, which limits how many nodes may be removed or lose their disks;
// see budget.go.
func Plan(rng *rand.Rand, p Profile) (Schedule, error) {
	if err := p.check(); err != nil {
		return nil, fmt.Errorf("plan faults: %w", err)
	}
	pl := newPlanner(rng, p)
	for {
		step, err := pl.next()
		if err != nil {
			return nil, fmt.Errorf("plan faults: %w", err)
		}
		if step.End() > p.Duration {
			return pl.steps, nil
		}
		if len(pl.steps) == StepsMax {
			return nil, fmt.Errorf("plan faults: more than %d would fit into %s: lengthen the interval",
				StepsMax, p.Duration)
		}
		pl.steps = append(pl.steps, step)
		pl.idleAt = max(pl.idleAt, step.End())
	}
}

func (p Profile) check() error {
	switch {
	case len(p.Nodes) == 0:
		return errors.New("there are no nodes to hit")
	case len(p.Kinds) == 0:
		return errors.New("there are no kinds of fault to choose from")
	case p.Duration < durationLow || p.Duration > TimeMax:
		return fmt.Errorf("a run of %s is too short or too long for faults; choose %s to %s",
			p.Duration, durationLow, TimeMax)
	case !p.isValidMean(p.Interval):
		return fmt.Errorf("an interval of %s is not between %s and the duration of %s",
			p.Interval, meanTimeLow, p.Duration)
	case !p.isValidMean(p.Hold):
		return fmt.Errorf("a hold of %s is not between %s and the duration of %s", p.Hold, meanTimeLow, p.Duration)
	}
	for i, k := range p.Kinds {
		if slices.Contains(p.Kinds[:i].Names(), k.Name()) {
			return fmt.Errorf("fault %q is named twice", k.Name())
		}
		if err := k.CheckNodeCount(len(p.Nodes)); err != nil {
			return err
		}
		if err := CheckNoRestart(k.zero); err != nil && p.CrashStop {
			return fmt.Errorf("%s: %w", k.Name(), err)
		}
		if p.Offers == nil {
			continue
		}
		if err := p.Offers.Lacks(k.Needs()...); err != nil {
			return fmt.Errorf("%s: %w", k.Name(), err)
		}
	}
	return CheckNodeNames(p.Nodes)
}

// isValidMean reports whether d is valid as the mean length of a fault (p.Hold) or of the gap between faults
// (p.Interval). Zero is valid, and selects the default.
func (p Profile) isValidMean(d time.Duration) bool {
	if d == 0 {
		return true
	}
	return meanTimeLow <= d && d <= p.Duration
}

// KnowsLeader reports whether the runtime can identify the leader.
func (p Profile) KnowsLeader() bool {
	return p.Offers == nil || p.Offers.Lacks(cluster.CanTellStatus) == nil
}

// planner holds the state of the [Plan] function while it generates a schedule.
type planner struct {
	draws          Draws
	view           View // the cluster with no fault in force and the leader unknown
	kinds          Table
	knowsLeader    bool // whether the runtime can identify the leader
	leaderFirst    bool // see Profile.LeaderFirst
	interval, hold time.Duration
	overlap        int
	steps          Schedule
	idleAt         time.Duration // when the last of the steps ends
}

// MeanSpacing returns the mean time to leave between two bursts of faults, where each burst adds stepsPerBurst
// steps to the schedule. The result is normally wanted. In a very long run, that spacing would produce too
// many steps, so the result is a longer time that keeps the schedule well below StepsMax.
func (p Profile) MeanSpacing(wanted time.Duration, stepsPerBurst int) time.Duration {
	return max(wanted, time.Duration(stepsPerBurst)*p.Duration/(StepsMax*3/4))
}

func newPlanner(rng *rand.Rand, p Profile) *planner {
	pl := &planner{
		draws:       Draws{Rand: rng, Nodes: len(p.View().Voters())},
		view:        p.View(),
		kinds:       p.Kinds,
		knowsLeader: p.KnowsLeader(),
		interval:    cmp.Or(p.Interval, p.MeanSpacing(DefaultInterval, 1)),
		hold:        cmp.Or(p.Hold, DefaultHold),
		overlap:     p.Overlap,
		idleAt:      p.WarmUp(),
	}
	pl.view.Rand = rng
	pl.leaderFirst = p.LeaderFirst
	// Every kind of fault should occur at least once, even in a short run. So give each kind an equal slot of
	// the run's time, and shorten the faults and the gaps until one gap plus one fault fits into a slot.
	//
	// The actual lengths are random, and reach up to 1.5 times their mean. To be sure that they fit, we limit
	// the mean to 2/3 of the slot.
	most := (p.Duration - pl.idleAt) / time.Duration(len(p.Kinds)) * 2 / 3
	if wanted := pl.interval + pl.hold; wanted > most {
		shrink := float64(most) / float64(wanted)
		pl.interval = time.Duration(float64(pl.interval) * shrink)
		pl.hold = time.Duration(float64(pl.hold) * shrink)
	}
	return pl
}

// The method "next" generates one more step of the plan. The caller appends the step to p.steps.
func (p *planner) next() (Step, error) {
	rng, kind := p.draws.Rand, p.kinds[p.draws.Turn("kind", len(p.kinds))]
	step := Step{For: p.drawAround(p.hold)}
	aimed := false
	if p.leaderFirst && !p.hasKind(kind) {
		step.Fault, aimed = p.aimFirst(kind)
	}
	if !aimed {
		step.Fault = kind.Draw(&p.draws)
	}
	if step.Fault.Damage().Momentary {
		step.For = 0
	}
	// Sometimes start this fault while the previous one is still in force. Don't do so if we made a point of
	// aiming this fault at the leader, because the previous fault may have taken the leader down.
	if last := p.last(); !aimed && last.For > 0 && p.drawOverlap() {
		step.At = last.At + time.Duration(rng.Int64N(int64(last.For)))
		step.At = step.At.Truncate(TimePrecision)
		if together, ok := p.tryOverlap(step); ok {
			return together, nil
		}
	}
	step.At = p.idleAt + p.drawAround(p.interval)
	var err error
	step.Fault, err = p.bindUnlessLeader(step.Fault, nil)
	return step, err
}

// drawOverlap randomly decides whether the next fault begins while another is in force.
func (p *planner) drawOverlap() bool {
	if p.overlap == 0 {
		return p.draws.Rand.IntN(4) == 0
	}
	return p.draws.Rand.IntN(100) < p.overlap
}

// last returns the most recently planned step, or the zero Step if there is none.
func (p *planner) last() Step {
	if len(p.steps) == 0 {
		return Step{}
	}
	return p.steps[len(p.steps)-1]
}

// tryOverlap picks the targets for a step that starts while earlier faults are still active. It avoids the
// nodes and links that those faults occupy. If the step targets the leader, the choice of node is normally
// deferred until run time; see bindUnlessLeader.
//
// tryOverlap returns false if:
//
//   - there are not enough free nodes or links;
//   - a fault of the same kind is active; or
//   - an active fault targets the leader. That could be any node, so no node is known to be free.
func (p *planner) tryOverlap(step Step) (Step, bool) {
	var held []Damage
	for _, s := range p.steps {
		if s.End() <= step.At {
			continue
		}
		damage := s.Fault.Damage()
		if s.Fault.Kind() == step.Fault.Kind() || damage.isEmpty() {
			return step, false
		}
		held = append(held, damage)
	}
	var err error
	step.Fault, err = p.bindUnlessLeader(step.Fault, held)
	return step, err == nil
}

// bindUnlessLeader picks the nodes or links for f to hit. It avoids those in "held", which other faults are
// using.
//
// A fault that targets the leader is a special case, because no leader exists yet while we are planning. If the
// cluster can report its leader, the fault is returned unchanged, and gets its target during the run. Otherwise
// a random node takes the place of the leader.
func (p *planner) bindUnlessLeader(f Fault, held []Damage) (Fault, error) {
	view := p.view
	view.Held = held
	bound, err := f.Bind(view)
	if errors.Is(err, ErrNoLeader) {
		if p.knowsLeader {
			return f, nil
		}
		// The fault targets the leader, but this cluster has no way to tell us which node leads. Pretend that a
		// random node is the leader.
		nodes := view.LeaderNodes()
		view.Leader = nodes[p.draws.Rand.IntN(len(nodes))]
		return f.Bind(view)
	}
	return bound, err
}

// drawAround draws a duration uniformly from 0.5 to 1.5 times mean.
func (p *planner) drawAround(mean time.Duration) time.Duration {
	return (mean/2 + time.Duration(p.draws.Rand.Int64N(int64(mean)))).Truncate(TimePrecision)
}

// Lacks returns the reason why the cluster cannot have faults of kind k, or nil if it can.
func (p Profile) Lacks(k Kind) error {
	if p.Skip.CoversKind(k) {
		return ErrSkipped
	}
	if err := p.lacksForCrashStop(k); err != nil {
		return err
	}
	if err := k.CheckNodeCount(len(p.Nodes)); err != nil || p.Offers == nil {
		return err
	}
	return p.Offers.Lacks(k.Needs()...)
}

// Has reports whether p's cluster can have the built-in kind of fault with this name.
func (p Profile) Has(name string) bool {
	k, err := p.Kinds.Named(name)
	return err == nil && !k.IsDefined() && p.Lacks(k) == nil
}

// WarmUp returns how long the clients run before the first drawn fault.
func (p Profile) WarmUp() time.Duration { return min(warmUpMax, p.Duration/10).Truncate(TimePrecision) }

// View returns the cluster as the planner first sees it: no fault is in force, and the leader is
// unknown.
func (p Profile) View() View { return View{Nodes: p.Nodes, Roles: p.Roles} }
