package blame

import (
	"fmt"
	"slices"
	"time"

	"senkei/history"
)

// This file finds the excuses that lie with the faults, the machine and the user's setup.

func (Run) deviation(f Failure) string {
	if f.Deviation == "" {
		return ""
	}
	return fmt.Sprintf("no write succeeded within %v of %s, but %s", f.To-f.From, formatTime(f.From), f.Deviation)
}

// Exit is a time in which a node was down because it had exited. The exit itself came up to [ExitUncertainty] after From.
type Exit struct {
	Node     history.NodeID
	From, To time.Duration
}

// ExitUncertainty is how long a run may take to notice an exit, since it inspects the nodes only now and then.
const ExitUncertainty = 2 * time.Second

func (r Run) exit(f Failure) string {
	for _, e := range r.Exits {
		if e.From >= f.To || e.To <= f.From {
			continue
		}

		// The loss of a node may cost an election, for which the store has not had its whole time.
		isRecent := e.From+ExitUncertainty >= f.From
		if isRecent || !r.KeptMajority(f.From, f.To) {
			return fmt.Sprintf("the store did not serve between %s and %s, but %s had exited, and no fault did that",
				formatTime(f.From), formatTime(f.To), e.Node)
		}
	}
	return ""
}

// OwnWorkload is the excuse for a workload that is not built in, whose rules the probe does not know.
const OwnWorkload = "Senkei chose the keys and values of these requests, and they may not suit your workload"

func (r Run) ownWorkload(Failure) string {
	if !r.HasOwnWorkload {
		return ""
	}
	return OwnWorkload
}

func (r Run) endpoints(Failure) string {
	if !r.IsExternal {
		return ""
	}
	return "Senkei did not start the nodes, so the way to them may be broken: check the endpoints"
}

func (r Run) neededNode(Failure) string {
	if len(r.Down) == 0 {
		return ""
	}
	return fmt.Sprintf("The store may need %s, which was down", r.Down[0])
}

func (r Run) untriedRestart(Failure) string {
	for _, n := range r.Down {
		if !slices.Contains(r.Unstartable, n) {
			return fmt.Sprintf("%s was down, and may only have needed a restart", n)
		}
	}

	// An interrupted run does not get to find out which nodes are down.
	if len(r.Down) == 0 && r.IsInterrupted && len(r.Exited) > 0 {
		return "A node had exited, and may only have needed a restart"
	}
	return ""
}

func (r Run) damagedNode(Failure) string {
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

func (r Run) lastingFault(Failure) string {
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

func (r Run) machine(Failure) string { return r.machineOf(r.Nodes) }

func (r Run) machineOfDownNodes(Failure) string { return r.machineOf(r.Down) }

// machineOf says how the machine may have made one of the nodes fail.
func (r Run) machineOf(nodes []history.NodeID) string {
	for _, n := range r.Killed {
		if slices.Contains(nodes, n) {
			return fmt.Sprintf("Something outside the run killed %s, perhaps for lack of memory", n)
		}
	}

	if r.Shortage == nil {
		return ""
	}
	if line := r.Shortage(nodes); line != "" {
		return "The cause may be the machine: " + line
	}
	return ""
}
