package play

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"senkei/history"
	"senkei/internal/sim"
	"senkei/internal/sim/simulation"
	"senkei/nemesis"
)

// Action is one thing that the user does in a session, such as writing a key or killing a server. The page's
// scripts send it as JSON, so they depend on the JSON names.
//
// Player.Do turns an action into an operation, a fault or an intervention, and adds that to the session's
// plan. To add a new kind of fault action, add a case to Action.fault.
type Action struct {
	// The kind of action: read, write, kill, power, pause, isolate, cut, transfer, remove, replace or heal.
	// The actions of a simulation.Intervention (drop, hold, release and timeout) are also allowed.
	Do     string           `json:"do"`
	Node   history.NodeID   `json:"node,omitempty"`  // the target; for cut, one end of the link
	Other  history.NodeID   `json:"other,omitempty"` // the other end
	Key    string           `json:"key,omitempty"`
	Value  string           `json:"value,omitempty"` // JSON to write; empty picks an unused number
	Number uint64           `json:"n,omitempty"`     // a message's sequence number on the link from Node to Other
	Fault  int              `json:"fault,omitempty"` // the number of the fault to heal
	Nodes  []history.NodeID `json:"nodes,omitempty"` // the targets, if a fault has several
}

// actionResolution is the granularity of action times. Each action is scheduled at the next multiple of this
// duration, and the session then runs until just after that time.
//
// Two actions in a row therefore never have the same time, which keeps them in order when the plan is
// replayed.
const actionResolution = time.Millisecond

// Do carries out something that the user has asked for, such as killing a server, at the simulation's current
// time. From then on the user is in control, so Do discards any operations and faults that were scheduled for
// later.
//
// If Do returns an error, the simulation is unchanged. The error's text is meant for the user.
func (p *Player) Do(a Action) error {
	if p.session.Settling() {
		return fmt.Errorf("a majority is in its final healing, which allows no actions: go back before %v to act",
			p.plan.Safety.Round(actionResolution))
	}
	at := p.session.Now().Truncate(actionResolution) + actionResolution
	if err := p.validate(a); err != nil {
		return err
	}
	if isIntervention(a) && a.Do != simulation.TimeOut && p.isMessageGone(a, at) {
		return fmt.Errorf("the message will have arrived when you do so, at %v", at)
	}
	p.takeControl()
	p.schedule(a, at)
	p.plan = p.session.Plan()
	p.furthest = 0
	p.RunTo(at + time.Microsecond) // let the action begin
	return nil
}

// takeControl changes the plan so that nothing further happens unless the user asks for it. It makes three
// changes:
//
//   - It discards the operations, faults and interventions that are planned for later.
//   - It extends the active faults, so that they last until the user heals them.
//   - It postpones the liveness phase as far as possible. That is the last phase of a simulation, in which the
//     simulator heals a majority of the servers by itself.
func (p *Player) takeControl() {
	now := p.session.Now()
	plan := p.plan
	plan.Operations = slices.DeleteFunc(slices.Clone(plan.Operations),
		func(op simulation.Operation) bool { return op.At > now })
	plan.Faults = slices.DeleteFunc(slices.Clone(plan.Faults), func(s nemesis.Step) bool { return s.At > now })
	for i, s := range plan.Faults {
		if s.At+s.For > now && !s.Fault.Damage().Momentary {
			plan.Faults[i].For = forever
		}
	}
	plan.Interventions = slices.DeleteFunc(slices.Clone(plan.Interventions),
		func(i simulation.Intervention) bool { return i.At > now })
	plan.Safety, plan.Final = simulation.SafetyMax, nil
	if samePlan(plan, p.plan) {
		return
	}
	p.restart(plan)
	p.session.RunTo(now)
}

// forever is the duration of a fault that the user has not healed yet.
const forever = simulation.SafetyMax

// samePlan reports whether two plans are equal in the parts that takeControl modifies.
func samePlan(a, b simulation.Plan) bool {
	sameLengths := len(a.Operations) == len(b.Operations) && len(a.Interventions) == len(b.Interventions)
	return a.Safety == b.Safety && sameLengths &&
		slices.EqualFunc(a.Faults, b.Faults, func(s, t nemesis.Step) bool { return s.For == t.For })
}

// validate returns an error if the action is invalid or currently impossible.
func (p *Player) validate(a Action) error {
	switch a.Do {
	case "read", "write":
		if !slices.Contains(p.plan.Nodes, a.Node) || a.Key == "" {
			return fmt.Errorf("an operation needs a node and a key, not %q and %q", a.Node, a.Key)
		}
		if a.Value != "" {
			if _, err := history.ParseValue([]byte(a.Value)); err != nil {
				return fmt.Errorf("the value to write: %w", err)
			}
		}
		return nil
	case "heal":
		if !slices.ContainsFunc(p.activeFaults(), func(f Fault) bool { return f.Number == a.Fault }) {
			return fmt.Errorf("fault %d is not in force", a.Fault)
		}
		return nil
	}
	own := p.node.New != nil
	if a.Do == simulation.TimeOut && own {
		return errors.New("only the reference store supports forcing an election timeout")
	}
	if isIntervention(a) {
		return a.intervention(0).Check()
	}
	f, err := a.fault()
	if err == nil && own {
		err = sim.OwnOffers(true).Lacks(f.Needs()...)
	}
	if err == nil {
		err = f.Check()
	}
	if err == nil {
		err = p.session.Refuses(f)
	}
	return err
}

// schedule adds a valid action to the session at the given time.
func (p *Player) schedule(a Action, at time.Duration) {
	switch a.Do {
	case "read", "write":
		op := simulation.Operation{At: at, Client: slices.Index(p.plan.Nodes, a.Node) % p.plan.Clients}
		op.Input = history.Input{F: history.Func(a.Do), Key: a.Key}
		if op.F == history.Write {
			op.Value = history.Value(a.Value)
			if a.Value == "" {
				op.Value = p.unusedValue()
			}
		}
		p.session.Operate(op)
	case "heal":
		p.session.Heal(a.Fault, at)
	case simulation.Drop, simulation.Hold, simulation.Release, simulation.TimeOut:
		p.session.Intervene(a.intervention(at))
	default:
		f, _ := a.fault() // already validated
		step := nemesis.Step{At: at, Fault: f}
		if !f.Damage().Momentary {
			step.For = forever
		}
		p.session.Inject(step)
	}
}

// isIntervention reports whether a acts on a single message or election timer (see simulation.Intervention).
func isIntervention(a Action) bool {
	return slices.Contains([]string{simulation.Drop, simulation.Hold, simulation.Release, simulation.TimeOut}, a.Do)
}

func (a Action) intervention(at time.Duration) simulation.Intervention {
	if a.Do == simulation.TimeOut {
		return simulation.Intervention{At: at, Do: a.Do, Node: a.Node}
	}
	return simulation.Intervention{At: at, Do: a.Do, Packet: sim.Packet{From: a.Node, To: a.Other, Number: a.Number}}
}

// isMessageGone reports whether the action refers to a message that will no longer exist at the given time. A message
// exists while it is in flight or held back.
func (p *Player) isMessageGone(a Action, at time.Duration) bool {
	v := p.session.World().View()
	is := func(m sim.PacketView) bool { return m.From == a.Node && m.To == a.Other && m.Number == a.Number }
	onWay := slices.ContainsFunc(v.Packets, func(m sim.PacketView) bool { return is(m) && m.Due > at })
	return !onWay && !slices.ContainsFunc(v.Held, is)
}

// unusedValue returns a number larger than any value in the plan's operations.
func (p *Player) unusedValue() history.Value {
	highest := 0
	for _, op := range p.plan.Operations {
		if n, err := strconv.Atoi(string(op.Value)); err == nil {
			highest = max(highest, n)
		}
	}
	return history.Int(int64(highest) + 1)
}

// fault converts the action to a nemesis.Fault.
func (a Action) fault() (nemesis.Fault, error) {
	nodes := a.Nodes
	if len(nodes) == 0 {
		nodes = []history.NodeID{a.Node}
	}
	targets := nemesis.Targets{Names: nodes}
	switch a.Do {
	case "kill":
		return nemesis.Kill{Targets: targets}, nil
	case "power":
		return nemesis.Power{Targets: targets}, nil
	case "pause":
		return nemesis.Pause{Targets: targets}, nil
	case "isolate":
		return nemesis.Partition{Shape: nemesis.Isolate, Targets: targets}, nil
	case "cut":
		return nemesis.Partition{
			Shape: nemesis.Ring, Links: []nemesis.Link{{From: a.Node, To: a.Other}, {From: a.Other, To: a.Node}},
		}, nil
	case "transfer":
		return nemesis.Transfer{To: a.Node}, nil
	case "remove":
		return nemesis.Member{Targets: targets}, nil
	case "replace":
		return nemesis.Replace{Targets: targets}, nil
	default:
		return nil, fmt.Errorf("%q is not a known action", a.Do)
	}
}
