package runner

import (
	"errors"
	"slices"

	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/history"
	"senkei/nemesis"
)

// This file accounts for the restarts that had to wait for another role, or lost it; see cluster.Role.After.

// heldStarts returns the disturbed restarts of c's nodes so far.
func heldStarts(c cluster.Cluster) []cluster.HeldStart {
	holder, err := cluster.As[cluster.StartHolder](c)
	if err != nil {
		return nil
	}
	return holder.HeldStarts()
}

// withHeldStarts returns the applied faults, and a kill for each period in which a node was kept down after its fault.
// Such a period may complete an outage of all nodes.
func withHeldStarts(applied nemesis.Schedule, held []cluster.HeldStart) nemesis.Schedule {
	all := slices.Clone(applied)
	for _, h := range held {
		all = append(all, asKill(h.Node, h.From, h.To))
	}
	return all
}

// exemptExits returns closeErr, the error of Cluster.Close, without the exits of the nodes that exited only for want of
// another role. It notes these instead.
func (r *run) exemptExits(closeErr error) error {
	all := record.Unjoin(closeErr)
	rest := slices.Clone(all)
	for _, n := range r.test.Nodes {
		isExit := func(err error) bool {
			exit, ok := errors.AsType[cluster.ExitError](err)
			return ok && exit.Node == n
		}

		// An exit has no time, so one that is not accounted for keeps all those of its node.
		others := slices.DeleteFunc(slices.Clone(rest), isExit)
		if exits := len(rest) - len(others); exits == 0 || exits > countHeldExits(r.outcome.HeldStarts, n) {
			continue
		}
		rest = others

		r.notef(record.RemarkNote, "%s exited while it was starting, when a fault took away a role that it needs", n)
	}

	if len(rest) == len(all) {
		return closeErr
	}
	return errors.Join(rest...)
}

// countHeldExits returns how often node n has exited for want of another role.
func countHeldExits(held []cluster.HeldStart, n history.NodeID) (count int) {
	for _, h := range held {
		if h.Node == n {
			count += h.Exits
		}
	}
	return count
}
