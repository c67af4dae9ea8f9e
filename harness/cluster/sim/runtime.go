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

// Runtime makes simulated clusters for the run loop, which cannot tell them from others: a
// minute takes a moment.
type Runtime struct {
	// Options apply to every cluster, except for the list of nodes.
	Options Options
}

// Name returns "sim".
func (Runtime) Name() string { return "sim" }

// Offers says that a simulation is one of the reference node alone.
func (Runtime) Offers(sys cluster.System) cluster.Offers {
	if !sys.Launch(cluster.Endpoint{}).Reference {
		return cluster.Offers{cluster.CanStart: fmt.Errorf("the simulator runs the code of the reference node, not %s: choose --runtime docker or local", sys.Name())}
	}
	return Offers()
}

// Offers are what a World can do: everything but outlive the process.
func Offers() cluster.Offers {
	o := cluster.Offer(cluster.CanKill, cluster.CanPause, cluster.CanCutLinks, cluster.CanCutKinds, cluster.CanDelay,
		cluster.CanLose, cluster.CanDuplicate, cluster.CanReorder, cluster.CanLimit, cluster.CanTestLinks, cluster.CanInspect,
		cluster.CanChangeMembers, cluster.CanTransfer, cluster.CanReplace, cluster.CanCutPower, cluster.CanSetClocks, cluster.CanReadClocks, cluster.CanSlow, cluster.CanFlap, cluster.CanCutClients,
		cluster.CanTroubleDisks, cluster.CanTestDisks, cluster.CanTellStatus, cluster.CanTellInvariants)
	o[cluster.CanCorrupt] = errors.New("a simulated message is whole or lost, and what has a wrong bit would be lost to its checksum: choose the fault loss")
	o[cluster.CanReset] = errors.New("simulated messages know no connections: choose the fault partition")
	o[cluster.CanTerminate] = errors.New("a simulated server has no shutdown of its own: choose the fault kill")
	o[cluster.CanUpgrade] = errors.New("simulated servers run the code of this program, of which there is one version: choose --runtime docker or local")
	o[cluster.CanLimitMemory] = errors.New("simulated servers have no memory that could run out: choose --runtime docker")
	o[cluster.CanSwapDisks] = errors.New("simulated disks hold no files: choose the fault replace")
	o[cluster.CanCopyLogs] = errors.New("simulated nodes write no logs")
	o[cluster.CanDetach] = errors.New("nothing of simulated nodes outlives the run")
	return o
}

// OwnOffers are what a World can do with nodes of Options.Node, which may know changes of the members or not.
func OwnOffers(changes bool) cluster.Offers {
	o := Offers()
	for _, can := range []cluster.Capability{cluster.CanTransfer, cluster.CanReplace} {
		o[can] = errors.New("only the reference node can do that in a simulation")
	}
	if !changes {
		o[cluster.CanChangeMembers] = errors.New("these nodes are not asked to change their members: choose the profile change-members")
	}
	return o
}

// Start founds a cluster of these nodes.
func (r Runtime) Start(_ context.Context, sys cluster.System, object history.Object, nodes []history.NodeID) (cluster.Cluster, error) {
	if err := r.Offers(sys).Lacks(); err != nil {
		return nil, err
	}
	o := r.Options
	o.Nodes, o.Object, o.Trace = nodes, object, &Trace{untilBroken: true}
	return New(o), nil
}

// Status tells how a node's server sees the cluster. One that is down or paused does not
// answer. It may be called from any goroutine while the loop waits for it.
func (w *World) Status(_ context.Context, n history.NodeID) (cluster.Status, error) {
	st := w.slot(n)
	switch {
	case st == nil:
		return cluster.Status{}, fmt.Errorf("status of %q: not a node of this cluster", n)
	case st.server.code == nil || st.server.paused:
		return cluster.Status{}, fmt.Errorf("status of %s: %w", n, errors.New("it does not answer"))
	}
	s := st.server.status
	status := cluster.Status{
		Node: n, Leader: w.nodeOf(s.Leader), Term: s.Term, Leads: s.Role == raft.Leader,
		Commit: s.Commit, Applied: s.Applied, Last: s.LastIndex, State: strconv.FormatUint(s.StateHash, 16),
		Configuration: s.ConfigurationIndex, Snapshots: s.SnapshotsInstalled,
	}
	for _, member := range s.Configuration.Servers {
		status.Members = append(status.Members, cluster.Member{Node: w.nodeOf(member.ID), Voter: !member.Learner})
	}
	return status, nil
}

// nodeOf returns the node whose slot a server has, or had.
func (w *World) nodeOf(id raft.ID) history.NodeID {
	if s := w.byID[id]; s != nil {
		return s.slot.node
	}
	return ""
}

// BrokenInvariant returns what the simulation itself saw broken, nil where nothing was.
func (w *World) BrokenInvariant() error {
	if w.broken == nil {
		return nil
	}
	return &cluster.Broken{Text: w.broken.String(), Node: w.broken.Node, At: w.broken.At, Trace: w.opts.Trace.kept()}
}
