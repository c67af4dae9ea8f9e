package sim

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/node/raft"
)

// Runtime creates simulated clusters. It lets the harness drive a World through the same interfaces as a real
// cluster, but on virtual time.
//
// If you add a new kind of fault to World, also add it to the capabilities that [Offers] returns.
type Runtime struct {
	// Options configure every cluster that the runtime starts. Start overwrites the fields Nodes, Object and
	// Trace.
	Options Options
}

// Name returns "sim".
func (Runtime) Name() string { return "sim" }

// Offers returns the capabilities that the simulator has when it runs sys, such as the faults that it can
// inject. This runtime can run only Senkei's own Raft implementation. For any other system, the result just
// says that the system cannot be started.
func (Runtime) Offers(sys cluster.System) cluster.Offers {
	if !sys.Launch(cluster.Endpoint{}).Reference {
		return cluster.Offers{
			cluster.CanStart: fmt.Errorf(
				"the simulator runs the code of the reference store, not %s: choose --runtime docker or local",
				sys.Name()),
		}
	}
	return Offers()
}

// Offers returns the capabilities of a World, such as the faults that it can inject. For each unsupported
// capability, the result holds an error that explains why.
func Offers() cluster.Offers {
	o := cluster.Offer(cluster.CanKill, cluster.CanPause, cluster.CanCutLinks, cluster.CanCutKinds, cluster.CanDelay,
		cluster.CanLose, cluster.CanDuplicate, cluster.CanReorder, cluster.CanLimit, cluster.CanTestLinks,
		cluster.CanInspect, cluster.CanChangeMembers, cluster.CanTransfer, cluster.CanReplace, cluster.CanCutPower,
		cluster.CanSetClocks, cluster.CanReadClocks, cluster.CanSlow, cluster.CanFlap, cluster.CanCutClients,
		cluster.CanTroubleDisks, cluster.CanTestDisks, cluster.CanTellStatus, cluster.CanTellInvariants)
	o[cluster.CanCorrupt] = errors.New("a simulated message is whole or lost, " +
		"and what has a wrong bit would be lost to its checksum: choose the fault loss")
	o[cluster.CanReset] = errors.New("simulated messages know no connections: choose the fault partition")
	o[cluster.CanTerminate] = errors.New("a simulated server has no shutdown of its own: choose the fault kill")
	o[cluster.CanSwapAddresses] = errors.New("only the nodes of a compose file can swap their addresses")
	o[cluster.CanUpgrade] = errors.New("simulated servers run the code of this program, " +
		"of which there is one version: choose --runtime docker or local")
	o[cluster.CanLimitMemory] = errors.New(
		"simulated servers have no memory that could run out: choose --runtime docker")
	o[cluster.CanSwapDisks] = errors.New("simulated disks hold no files: choose the fault replace")
	o[cluster.CanCopyLogs] = errors.New("simulated nodes write no logs")
	o[cluster.CanWatchLogs] = errors.New("simulated state machines write no logs: add --whole-program")
	o[cluster.CanTrap] = errors.New("the functions of a simulated state machine are not seen: add --whole-program")
	o[cluster.CanStall] = errors.New("a simulated state machine has no goroutines: add --whole-program")
	o[cluster.CanDetach] = errors.New("nothing of simulated nodes outlives the run")
	return o
}

// OwnOffers is like [Offers], but for a simulation of a user's node implementation (Options.Node). It says which
// faults and other capabilities the simulator supports for such nodes. For each unsupported capability, the result
// holds an error that explains why.
func OwnOffers(supportsMemberChanges bool) cluster.Offers {
	o := Offers()
	for _, can := range []cluster.Capability{cluster.CanTransfer, cluster.CanReplace} {
		o[can] = errors.New("only the reference store can do that in a simulation")
	}
	if !supportsMemberChanges {
		o[cluster.CanChangeMembers] = errors.New(
			"these nodes are not asked to change their members: choose the profile change-members")
	}
	return o
}

// Start creates a World with the given nodes.
func (r Runtime) Start(
	_ context.Context, sys cluster.System, object history.Object, nodes []history.NodeID,
) (cluster.Cluster, error) {
	if err := r.Offers(sys).Lacks(); err != nil {
		return nil, err
	}
	o := r.Options
	o.Nodes = nodes
	o.Object = object
	o.Trace = &Trace{untilBroken: true}
	return New(o), nil
}

// Status returns a node's view of the cluster, or an error if the node is down or paused.
//
// Only this method may be called from another goroutine. It takes no lock, so the goroutine that drives the
// World must be blocked during the call.
func (w *World) Status(_ context.Context, n history.NodeID) (cluster.Status, error) {
	st := w.slot(n)
	switch {
	case st == nil:
		return cluster.Status{}, fmt.Errorf("status of %q: not a node of this cluster", n)
	case st.server.process == nil || st.server.paused:
		return cluster.Status{}, fmt.Errorf("status of %s: %w", n, errors.New("it does not answer"))
	}
	s := st.server.status
	status := cluster.Status{
		Node: n, Leader: w.nodeOf(s.Leader), Term: s.Term, IsLeader: s.Role == raft.Leader,
		Candidate: s.Role == raft.Candidate, First: s.FirstIndex, LastTerm: s.LastTerm,
		Commit: s.Commit, Applied: s.Applied, Last: s.LastIndex, State: strconv.FormatUint(s.StateHash, 16),
		Configuration: s.ConfigurationIndex, Snapshots: s.SnapshotsInstalled,
	}
	for _, member := range s.Configuration.Servers {
		status.Members = append(status.Members, cluster.Member{Node: w.nodeOf(member.ID), Voter: !member.Learner})
	}
	return status, nil
}

// nodeOf translates a Raft server ID into the node name that clients and faults use, such as "n3". The two can
// differ, because replacing a node starts a server with a new ID under the same node name. nodeOf also knows
// the IDs of replaced servers, and returns "" for an ID that never existed.
func (w *World) nodeOf(id raft.ID) history.NodeID {
	if s := w.byID[id]; s != nil {
		return s.slot.node
	}
	return ""
}

// BrokenInvariant returns the result of World.Broken as a *cluster.Broken, or nil if no rule was broken.
func (w *World) BrokenInvariant() error {
	if w.broken == nil {
		return nil
	}
	return &cluster.Broken{
		Text: w.broken.String(), Node: w.broken.Node, At: w.broken.At, Trace: w.opts.Trace.recorded(),
		Rule: w.broken.Rule(), Message: w.broken.Text,
	}
}
