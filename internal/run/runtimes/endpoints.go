package runtimes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/history"
)

// This file is the runtime for a cluster that Senkei did not start. It connects clients to the nodes, and has
// no faults of its own: it never stops, starts or removes anything.

// Endpoints is the name of the runtime.
const Endpoints = "endpoints"

const (
	// defaultReadyTimeout is how long to wait for the nodes to serve. It is short, because they should be
	// running already. If they do not answer, the usual cause is a wrong address, and waiting longer would
	// not help.
	defaultReadyTimeout = 8 * time.Second
	retryInterval       = 100 * time.Millisecond
)

// runningSystem is a cluster.System that knows where its nodes are running.
type runningSystem interface{ RunningNodes() []cluster.Node }

// endpointsRuntime implements cluster.Runtime for a runningSystem.
type endpointsRuntime struct {
	OpTimeout time.Duration // when a client gives up
	// ReadyTimeout is how long [endpointsRuntime.Start] waits for the nodes to serve. It then waits up to the same
	// time again for the cluster to form. 0 means a few seconds.
	ReadyTimeout time.Duration
}

// Name returns "endpoints".
func (endpointsRuntime) Name() string { return Endpoints }

func nodesOf(sys cluster.System) ([]cluster.Node, error) {
	if s, err := cluster.SystemAs[runningSystem](sys); err == nil && len(s.RunningNodes()) > 0 {
		return s.RunningNodes(), nil
	}
	return nil, fmt.Errorf("%s has no endpoints: give the addresses of its nodes in its description, or with "+
		"--set if they come from one of its vars", sys.Name())
}

// Offers returns the runtime's capabilities. The runtime cannot inject faults. It can read files on this
// machine, and it can do what takes only requests to the store, such as finding the leader.
func (endpointsRuntime) Offers(sys cluster.System) cluster.Offers {
	offers := live.Offers(sys, false)
	notOurs := errors.New("the nodes were not started by Senkei; define the commands of a fault under faults: in " +
		"the description")
	byRequest := []cluster.Capability{cluster.CanTellStatus, cluster.CanChangeMembers, cluster.CanTransfer}
	for can := range offers {
		if !slices.Contains(byRequest, can) {
			offers[can] = notOurs
		}
	}
	_, offers[cluster.CanStart] = nodesOf(sys)
	offers[cluster.CanReadFiles] = nil
	return offers
}

// Start connects to the nodes. It waits until every node is serving, and then runs the system's steps for
// forming a cluster, if there are any (see cluster.Former). The ids argument must list the system's nodes, in
// order.
func (r endpointsRuntime) Start(
	ctx context.Context, sys cluster.System, object history.Object, ids []history.NodeID,
) (cluster.Cluster, error) {
	nodes, err := nodesOf(sys)
	if err != nil {
		return nil, err
	}
	if !slices.EqualFunc(nodes, ids, func(n cluster.Node, id history.NodeID) bool { return n.ID == id }) {
		return nil, fmt.Errorf("the endpoints of %s are not the nodes %v", sys.Name(), ids)
	}
	within := cmp.Or(r.ReadyTimeout, defaultReadyTimeout)
	err = live.SideBySide(nodes, func(n cluster.Node) error {
		if err := retry(ctx, within, func(ctx context.Context) error { return serves(ctx, sys, n) }); err != nil {
			return fmt.Errorf("%s does not serve: %w", n.ID, err)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if former, err := cluster.SystemAs[cluster.Former](sys); err == nil {
		if err := retry(ctx, within, func(ctx context.Context) error { return former.Form(ctx, nodes) }); err != nil {
			return nil, fmt.Errorf("form: %w", err)
		}
	}
	addrs := map[history.NodeID]live.Address{}
	for _, n := range nodes {
		addrs[n.ID] = live.Address{Harness: n.Ports}
	}
	shell := live.New(sys, object, addrs, r.OpTimeout)
	return shell.Equip(&connected{Shell: shell, ids: ids}), nil
}

// retry calls the given function until it succeeds, or until the time limit has passed. On a timeout, it
// returns the error of the last attempt that ran to completion. An interrupted attempt's error is less
// informative, and is returned only if there is no other.
func retry(ctx context.Context, within time.Duration, try func(context.Context) error) error {
	var cause error
	err := live.Poll(ctx, within, retryInterval, func(ctx context.Context) error {
		err := try(ctx)
		if cause == nil || ctx.Err() == nil {
			cause = err
		}
		return err
	})
	if err == nil {
		return nil
	}
	return cmp.Or(ctx.Err(), cause)
}

// serves returns nil if all ports of n accept connections, and n passes the system's readiness check.
func serves(ctx context.Context, sys cluster.System, n cluster.Node) error {
	for _, port := range slices.Sorted(maps.Keys(n.Ports)) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", n.Ports[port])
		if err != nil {
			return fmt.Errorf("nothing answers at %s: is the node running, and is that its address? (%w)",
				n.Ports[port], err)
		}
		_ = conn.Close() // nothing was sent
	}
	return sys.Ready(ctx, n)
}

// connected implements cluster.Cluster for nodes that were already running. It owns only their clients.
type connected struct {
	*live.Shell
	live.HostFiles
	ids []history.NodeID
}

func (c *connected) Nodes() []history.NodeID { return slices.Clone(c.ids) }

// Close closes the clients, and leaves the nodes and their data as they are.
func (c *connected) Close() error {
	c.Shell.Close()
	return nil
}
