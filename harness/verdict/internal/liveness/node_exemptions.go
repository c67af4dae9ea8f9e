package liveness

import (
	"fmt"
	"slices"
	"time"

	"senkei/harness/record/recovery"

	"senkei/history"
	"senkei/nemesis"
)

// This file finds the exemptions that lie with the faults, the machine and the user's setup.

func (Evidence) deviation(f Failure) string {
	if f.Deviation == "" {
		return ""
	}
	return fmt.Sprintf("no write succeeded within %v of %s, but %s", f.To-f.From, formatTime(f.From), f.Deviation)
}

// Death is an exit that the machine caused: something outside the run killed the node, or it died of a lack of memory,
// disk space, files or its port.
type Death struct {
	Node  history.NodeID
	Cause string // a sentence without its full stop
}

// Exit is a time in which a node was down because it had exited. The exit itself came up to [ExitUncertainty] after From.
type Exit struct {
	recovery.Downtime
	// IsOwn is set if the node exited with a status of its own, and neither the machine nor a fault explains that.
	IsOwn bool
}

// ExitUncertainty is how long a run may take to notice an exit, since it inspects the nodes only now and then.
const ExitUncertainty = 2 * time.Second

func (r Evidence) exit(f Failure) string {
	for _, e := range r.Exits {
		if e.From >= f.To || e.To <= f.From {
			continue
		}

		// The loss of a node may cost an election, for which the store has not had its whole time.
		isRecent := e.From+ExitUncertainty >= f.From
		lostMajority := !r.KeptMajority(f.From, f.To)
		unserved := fmt.Sprintf("the store did not serve between %s and %s", formatTime(f.From), formatTime(f.To))
		switch {
		case !e.IsOwn && (isRecent || lostMajority):
			return fmt.Sprintf("%s, but %s had exited, and the store need not be the cause", unserved, e.Node)
		case lostMajority && r.beganFaultAfter(e, f):
			return fmt.Sprintf("%s, but %s had exited before the fault, which so left no majority", unserved, e.Node)
		case lostMajority && r.isOnlyExit(e, f):
			return fmt.Sprintf("%s, but %s had exited, which left no majority; if that exit is a bug, list its last line under "+
				"`logs.fail`", unserved, e.Node)
		}
	}
	return ""
}

// isOnlyExit reports whether no other node had exited during f. Anything may stop a single node, and a program that is asked
// to stop picks its own status. Several nodes that give up under one fault are the store's doing.
func (r Evidence) isOnlyExit(e Exit, f Failure) bool {
	return !slices.ContainsFunc(r.Exits, func(other Exit) bool {
		return other.Node != e.Node && other.From < f.To && other.To > f.From
	})
}

// beganFaultAfter reports whether a fault that was in force during f may have begun after the exit. Senkei has then taken
// more nodes away than it meant to.
func (r Evidence) beganFaultAfter(e Exit, f Failure) bool {
	return slices.ContainsFunc(r.Applied, func(s nemesis.Step) bool {
		return e.From <= s.Start() && s.Start() < f.To && s.At+s.For > f.From
	})
}

// OwnWorkload is the exemption for a workload that is not built in, whose rules the probe does not know.
const OwnWorkload = "Senkei chose the keys and values of these requests, and they may not suit your workload"

func (r Evidence) ownWorkload(Failure) string {
	if !r.HasOwnWorkload {
		return ""
	}
	return OwnWorkload
}

func (r Evidence) endpoints(Failure) string {
	if !r.IsExternal {
		return ""
	}
	return "Senkei did not start the nodes, so the way to them may be broken: check the endpoints"
}

func (r Evidence) neededNode(f Failure) string {
	if len(r.Down) == 0 || f.Demand == AnyWrite && r.NeedsNoDownNode {
		return ""
	}
	return fmt.Sprintf("The store may need %s, which was down", r.Down[0])
}

func (r Evidence) untriedRestart(Failure) string {
	for _, n := range r.Down {
		if !slices.Contains(r.Unstartable, n) && !r.NeedsNoDownNode {
			return fmt.Sprintf("%s was down, and may only have needed a restart", n)
		}
	}

	// An interrupted run does not get to find out which nodes are down.
	if len(r.Down) == 0 && r.IsInterrupted && r.HasExits {
		return "A node had exited, and may only have needed a restart"
	}
	return ""
}

func (r Evidence) damagedNode(Failure) string {
	switch {
	case len(r.Unstartable) == 0:
		return ""
	case r.HasUpgrades:
		return "The other version may never have worked with this description"
	case len(r.Opaque) > 0:
		return fmt.Sprintf("The fault %s may have damaged the node", r.Opaque[0].Name)
	default:
		return ""
	}
}

func (r Evidence) lastingFault(Failure) string {
	for _, d := range r.Opaque {
		if d.Maintenance {
			return fmt.Sprintf("The request %s may have taken effect after its undo", d.Name)
		}
		if !d.Confirmed && !d.Momentary {
			return fmt.Sprintf("The fault %s may never have been healed: add confirm to its definition", d.Name)
		}
	}

	switch {
	case !r.IsHealed:
		return "A fault was not healed"
	case r.Unsurvivable != "":
		return fmt.Sprintf("A correct store need not survive the fault %q", r.Unsurvivable)
	default:
		return ""
	}
}

func (r Evidence) machine(Failure) string {
	if len(r.Deaths) == 0 {
		return ""
	}
	return r.Deaths[0].Cause
}

func (r Evidence) machineOfDownNodes(Failure) string {
	for _, d := range r.Deaths {
		if slices.Contains(r.Down, d.Node) {
			return d.Cause
		}
	}
	return ""
}
