package live

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"senkei/harness/cluster"
	"senkei/harness/cluster/internal/vdso"
	"senkei/history"
)

// Offers returns the capabilities that the local and Docker runtimes have in common for sys. Each runtime
// then adds its own. The disks argument says whether the nodes get fault-injecting disks.
func Offers(sys cluster.System, disks bool) cluster.Offers {
	o := cluster.Offer(cluster.CanKill, cluster.CanPause, cluster.CanCutLinks, cluster.CanTestLinks, cluster.CanInspect,
		cluster.CanDelay, cluster.CanLimit, cluster.CanFlap, cluster.CanReset, cluster.CanCopyLogs, cluster.CanDetach,
		cluster.CanTerminate, cluster.CanSlow, cluster.CanWatchLogs)
	o[cluster.CanCutKinds] = errors.New("only simulated links know the kinds of a node's messages")
	o[cluster.CanStall] = errors.New("only a simulation can stop single goroutines: choose --runtime sim")
	o[cluster.CanTrap] = errors.New("only a simulation sees the functions of a program: choose --runtime sim")
	o[cluster.CanUpgrade] = errors.New("only one version of its binaries is known: name another with " +
		"--upgrade NAME=PATH")
	for _, l := range cluster.SampleLaunches(sys) {
		o[cluster.CanStart] = cmp.Or(o[cluster.CanStart], l.Validate())
		if slices.ContainsFunc(l.Processes, func(p cluster.Process) bool { return p.Upgrade != "" }) {
			o[cluster.CanUpgrade] = nil
		}
	}
	o[cluster.CanReplace] = errors.New("a real node keeps its disk and its name for the whole run")
	o[cluster.CanSwapAddresses] = errors.New("only the nodes of a compose file can swap their addresses")
	o[cluster.CanSetClocks] = vdso.Available()
	o[cluster.CanReadClocks] = o[cluster.CanSetClocks]
	o[cluster.CanCutClients] = errors.New("clients dial local processes directly, with no proxy in between: " +
		"choose --runtime docker")
	o[cluster.CanLimitMemory] = errors.New("a local process cannot be given a memory limit of its own: " +
		"choose --runtime docker")
	offerDisks(o, disks)
	o[cluster.CanTellInvariants] = errors.New("the internal state of a real node is not visible")
	_, o[cluster.CanTellStatus] = systemFor[cluster.LeaderView](sys, cluster.CanTellStatus, "cannot tell who leads")
	_, o[cluster.CanChangeMembers] = membershipOf(sys)
	_, o[cluster.CanTransfer] = leaderTransferOf(sys)
	for _, can := range []cluster.Capability{cluster.CanChangeMembers, cluster.CanTransfer} {
		if o[can] == nil { // both capabilities also require finding the leader
			o[can] = o[cluster.CanTellStatus]
		}
	}
	return o
}

// systemFor returns the optional interface T of sys, which provides the capability. If sys has no such interface, the
// error ends with the given words.
func systemFor[T any](sys cluster.System, can cluster.Capability, lack string) (none T, _ error) {
	if restricted, err := cluster.SystemAs[cluster.Restricted](sys); err == nil && restricted.Lacks(can) != nil {
		return none, restricted.Lacks(can)
	}
	t, err := cluster.SystemAs[T](sys)
	if err != nil {
		return none, fmt.Errorf("the system %s %s", sys.Name(), lack)
	}
	return t, nil
}

func membershipOf(sys cluster.System) (cluster.Membership, error) {
	return systemFor[cluster.Membership](sys, cluster.CanChangeMembers, "has no members that can be added and removed")
}

func leaderTransferOf(sys cluster.System) (cluster.LeaderTransfer, error) {
	return systemFor[cluster.LeaderTransfer](sys, cluster.CanTransfer, "has no leader that can hand over")
}

// Equip wraps c to add the optional interfaces cluster.Observer, cluster.Members and cluster.Leadership. Each
// is added only if the system under test supports it.
//
// Keep this method consistent with the function [Offers], which announces the same capabilities.
func (s *Shell) Equip(c cluster.Cluster) cluster.Cluster {
	view, err := cluster.SystemAs[cluster.LeaderView](s.sys)
	if err != nil {
		return c
	}
	o := observer{Cluster: c, shell: s, view: view}
	c = o
	if sys, err := membershipOf(s.sys); err == nil {
		c = newMembers(o.wrap(c), sys)
	}
	if sys, err := leaderTransferOf(s.sys); err == nil {
		c = leadership{observer: o.wrap(c), sys: sys}
	}
	return c
}

// An observer wraps a cluster to add status queries. It implements cluster.Observer.
type observer struct {
	cluster.Cluster
	shell *Shell
	view  cluster.LeaderView
}

// wrap returns a wrapper around c that answers status queries in the same way as o does.
func (o observer) wrap(c cluster.Cluster) observer {
	o.Cluster = c
	return o
}

// Unwrap returns the underlying cluster.
func (o observer) Unwrap() cluster.Cluster { return o.Cluster }

// Status asks node n for its status.
func (o observer) Status(ctx context.Context, n history.NodeID) (cluster.Status, error) {
	at, err := o.shell.node(n)
	if err != nil {
		return cluster.Status{}, fmt.Errorf("status: %w", err)
	}
	status, err := o.view.Status(ctx, at)
	if err != nil {
		return cluster.Status{}, fmt.Errorf("status of %s: %w", n, err)
	}
	return status, nil
}
