package play

import (
	"time"

	"senkei/checker"
	"senkei/internal/sim"
	"senkei/internal/sim/simulation"
	"senkei/machine"
	"senkei/workloads"
)

// Player is a simulation that can be stepped forwards and backwards. It is not safe for concurrent use.
//
// A Player keeps no snapshots. It goes back by running its plan again from the start, so everything that
// affects the simulation must be recorded in the plan.
type Player struct {
	node         Node
	findWorkload func(name string) (workloads.Workload, error)

	plan     simulation.Plan
	workload workloads.Workload
	session  *simulation.Session
	trace    *sim.Trace
	furthest time.Duration // the latest time reached; reset by each action

	checkedOps int // number of completed operations that verdict covers; -1 if there is no verdict
	verdict    checker.Verdict
}

// Node selects the code that the simulated servers run. If the field New is nil, they run Senkei's own Raft
// implementation, the reference node.
type Node struct {
	Bug     string // the bug built into the reference node, if any
	New     machine.New
	Command string // the command that starts a user's node
}

// New returns a Player with an idle cluster for the given seed (see simulation.Sandbox). find looks up a
// workload by name.
func New(seed uint64, n Node, find func(string) (workloads.Workload, error)) (*Player, error) {
	p := &Player{node: n, findWorkload: find}
	return p, p.Reset(seed)
}

// load starts a session for the plan, and runs it to the given time.
func (p *Player) load(plan simulation.Plan, at time.Duration) error {
	w, err := p.findWorkload(plan.Workload)
	if err != nil {
		return err
	}
	p.workload, p.furthest = w, 0
	p.restart(plan)
	p.RunTo(at)
	return nil
}

// restart replaces the session with a new one for the plan, at time zero.
func (p *Player) restart(plan simulation.Plan) {
	if p.session != nil {
		p.session.Close()
	}
	p.plan, p.trace = plan, &sim.Trace{}
	p.session = simulation.Begin(plan, p.workload, simulation.Options{Node: p.node.New, Trace: p.trace})
	p.checkedOps, p.verdict = -1, checker.Verdict{}
}

// Close ends the session.
func (p *Player) Close() { p.session.Close() }

// RunTo moves to the given time. To go back, it reruns the plan from the start.
func (p *Player) RunTo(at time.Duration) {
	if at < p.session.Now() {
		p.restart(p.plan)
	}
	p.session.RunTo(at)
	p.furthest = max(p.furthest, p.session.Now())
}

// maxEventsPerStep bounds the work of one call of Player.Step. Step skips events that the user cannot see,
// such as ticks, but returns after this many even if nothing visible has happened.
const maxEventsPerStep = 2000

// Step advances to the next visible event: a message is sent, delivered or lost, or a server's state changes.
func (p *Player) Step() {
	before := p.trace.Turns()
	for range maxEventsPerStep {
		p.RunTo(p.nextEventTime())
		if p.trace.Turns() != before || p.session.Outcome() != nil {
			return
		}
	}
}

// nextEventTime returns the time of the next event, which is always after the current time.
func (p *Player) nextEventTime() time.Duration {
	now := p.session.Now()
	if at, pending := p.session.World().Next(); pending {
		return max(at, now+1)
	}
	return now + time.Millisecond
}

// Back rewinds to the latest visible event (see Step) before the current time. To find that event, it replays
// the last 20 ms, and then ever longer spans until one contains an event.
func (p *Player) Back() {
	now := p.session.Now()
	for span := 20 * time.Millisecond; ; span *= 4 {
		p.RunTo(max(0, now-span))
		before, last := p.trace.Turns(), time.Duration(-1)
		for at := p.nextEventTime(); at < now; at = p.nextEventTime() {
			p.RunTo(at)
			if turns := p.trace.Turns(); turns != before {
				before, last = turns, at
			}
		}
		if last >= 0 || span >= now {
			p.RunTo(max(last, 0))
			return
		}
	}
}
