//go:build linux && !portable

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"strconv"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/harness/cluster/traits"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/gosim/job"
	"senkei/internal/gosim/world"
)

// firstFreePort is the number of a node's first port, if its description accepts any.
const firstFreePort = 7001

// runtime is the cluster.Runtime of the driver. It starts one cluster.
type runtime struct {
	job     job.Job
	scratch string // holds the hosts' directories
	disks   bool   // whether the nodes get fault-injecting disks
	endRun  func()

	cluster *simulatedCluster // nil until Start has made the world
	stacks  string            // see job.Outcome.Stacks

	programsStarted int // on the clients' host
}

func (*runtime) Name() string { return record.GoSim }

func (r *runtime) Offers(sys cluster.System) cluster.Offers { return job.Offers(sys, r.disks) }

// Start makes the world, and starts each node on a host of its own.
func (r *runtime) Start(
	ctx context.Context, sys cluster.System, object history.Object, ids []history.NodeID,
) (cluster.Cluster, error) {
	config := world.Config{Seed: r.job.Test.Seed, Date: r.job.Date, Inputs: r.job.Inputs, Dir: r.scratch}
	config.SharedLocalhost = cluster.SharesLocalhost(sys)
	if r.job.Probe != nil {
		config.Probe = *r.job.Probe
	}
	w, err := world.New(config)
	if err != nil {
		return nil, err
	}
	c := &simulatedCluster{world: w, sys: sys, ids: ids, nodes: map[history.NodeID]*node{}, secrets: traits.SecretsOf(sys)}
	r.cluster = c
	go func() {
		select {
		case <-w.Failed():
			r.endRun()
		case <-ctx.Done():
		}
	}()
	addrs, err := c.addNodes(sys, r.disks)
	armBreakpoint := c.addBreakpoint(r.job.Debug)
	if err == nil {
		err = live.StartInOrder(ctx, sys, ids, c.nodes, func(ctx context.Context, n *node) error { return n.start(ctx) })
	}
	if err == nil {
		err = live.Form(ctx, sys, ids, addrs, c)
	}
	if err != nil {
		return nil, errors.Join(c.explainStart(err), w.Close())
	}
	c.Shell = live.New(sys, object, addrs, time.Duration(r.job.Test.OpTimeout))
	c.began = w.Now() - c.Now()
	w.StartRunClock(c.began)
	armBreakpoint()
	// Every run has this timer, so that a run that is to end early takes the same course until then.
	time.AfterFunc(cmp.Or(r.job.StacksAt, config.Probe.EndAt, math.MaxInt64/4), func() {
		if r.job.StacksAt > 0 {
			r.stacks = c.stacks()
		}
		r.endRun()
	})

	withDisks := c.disks.Equip(c, c)
	if disks, ok := withDisks.(journalKeeper); ok && config.Probe.JournalFrom > 0 {
		disks.KeepJournalOrder(config.Probe.JournalFrom)
	}
	return c.Equip(withDisks), nil
}

// journalKeeper is a cluster with fault-injecting disks.
type journalKeeper interface{ KeepJournalOrder(from time.Duration) }

// addNodes creates the hosts, writes their initial files, and returns their addresses.
func (c *simulatedCluster) addNodes(sys cluster.System, faultyDisks bool) (map[history.NodeID]live.Address, error) {
	addrs, peers := map[history.NodeID]live.Address{}, map[history.NodeID]cluster.Ports{}
	if faultyDisks {
		c.disks = live.Disks{}
	}
	for _, id := range c.ids {
		host, err := c.world.AddHost(string(id))
		if err == nil && faultyDisks {
			c.disks[id], err = host.UseFaultyDisk()
		}
		if err != nil {
			return nil, fmt.Errorf("prepare %s: %w", id, err)
		}

		ip := host.IP().String()
		if c.world.SharesLocalhost() {
			ip = "127.0.0.1"
		}
		peers[id] = portsOn(ip, cluster.PortsOf(sys, id))
		addrs[id] = live.Address{Harness: peers[id], Nodes: peers[id]}
		n := &node{id: id, host: host, ports: peers[id], secrets: c.secrets}
		n.awaitReady = func(ctx context.Context) error {
			if n.isCutOffFromClients {
				traits.NoteStart(sys, id)
				time.Sleep(traits.UnseenStartTime)
				return n.exitError(ctx)
			}
			return live.Serves(ctx, sys, cluster.Node{ID: id, Ports: peers[id]}, n.exitError, c)
		}
		c.nodes[id] = n
	}
	for _, id := range c.ids {
		n := c.nodes[id]
		n.endpoint = cluster.Endpoint{ID: id, Nodes: c.ids, Listen: peers[id], Peers: peers, DataDir: world.NodeDir}
		if err := c.prepare(n, sys.Launch(n.endpoint)); err != nil {
			return nil, fmt.Errorf("prepare %s: %w", id, err)
		}
	}
	return addrs, nil
}

// portsOn returns the addresses of the ports on the given host.
func portsOn(host string, ports []cluster.Port) cluster.Ports {
	addresses := cluster.Ports{}
	for i, number := range live.PortNumbers(ports, firstFreePort) {
		addresses[ports[i].Name] = net.JoinHostPort(host, strconv.Itoa(number))
	}
	return addresses
}

// prepare gives node n its programs and its initial files.
func (c *simulatedCluster) prepare(n *node, launch cluster.Launch) error {
	if err := launch.Validate(); err != nil {
		return err
	}
	for _, p := range launch.Processes {
		n.programs = append(n.programs, &nodeProgram{Process: p})
	}
	return c.disks.WriteFiles(n.id, n.host.Dir(), launch.Files)
}

// Reinstall implements [live.Installer].
func (c *simulatedCluster) Reinstall(_ context.Context, id history.NodeID, members []history.NodeID, wipe bool) error {
	n := c.nodes[id]
	e := n.endpoint
	e.Members = members
	launch := c.sys.Launch(e)
	if err := launch.Validate(); err != nil {
		return err
	}
	for i, p := range launch.Processes {
		n.programs[i].Process = p
	}

	// The disk's work gets a random stream of its own; see [node.start].
	done := make(chan error)
	go func() {
		var err error
		if wipe {
			err = c.disks.Wipe(id, n.host.Dir())
			n.host.ForgetFiles()
		}
		done <- errors.Join(err, c.disks.WriteFiles(id, n.host.Dir(), launch.Files))
	}()
	return <-done
}
