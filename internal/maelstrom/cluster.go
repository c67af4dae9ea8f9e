package maelstrom

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/harness/cluster/local"
	"senkei/harness/cluster/owner"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/base/processes"
	"senkei/internal/base/redact"
	"senkei/internal/maelstrom/network"
	"senkei/internal/maelstrom/workload"
)

// This file adapts Maelstrom nodes to the interfaces of package cluster. The harness uses those interfaces to
// start nodes and to inject faults.
//
// Kills and pauses act on the nodes' child processes (see node.go). Network faults are implemented in package
// network. If you add support for another fault, also list it in the [Offers] function.

// runtime implements cluster.Runtime for Maelstrom nodes. Each test run has its own runtime.
type runtime struct {
	settings Settings
	args     []string         // settings.Args, with their credentials
	secrets  *redact.Redactor // for those credentials
	workload workload.Workload
	dir      harness.Dir
	seed     uint64
	hooks    Hooks
	failure  *firstError // the first failure of a node, which ends the run
}

func (*runtime) Name() string                         { return record.Maelstrom }
func (*runtime) Offers(cluster.System) cluster.Offers { return Offers() }

// pipeCluster is a cluster whose nodes talk through their standard input and output.
type pipeCluster struct {
	*live.Shell
	linkFaults
	run     *runtime
	network *network.Network
	ids     []history.NodeID
	nodes   map[history.NodeID]*node
	tempDir owner.Dir
	journal *os.File

	processMu sync.Mutex
	processes map[string]history.Process // by client name; see noteProcess

	tableMu sync.Mutex
	table   processes.Table // see processTable
	tableAt time.Time
}

// linkFaults groups the interfaces for injecting and verifying network faults. network.Network implements all
// of them.
type linkFaults interface {
	cluster.Network
	cluster.MessageFilter
	cluster.Shaper
	cluster.LinkTester
}

// clientTimeout is so long that it never expires. live.New requires a timeout for whole operations, but a
// Maelstrom run needs none, because each request has its own timeout.
const clientTimeout = 24 * time.Hour

// Start starts the nodes, and returns when all of them serve.
func (r *runtime) Start(
	ctx context.Context, _ cluster.System, object history.Object, ids []history.NodeID,
) (cluster.Cluster, error) {
	tempDir, err := owner.TempDir("maelstrom-" + filepath.Base(string(r.dir)))
	if err != nil {
		return nil, err
	}
	journal, err := os.Create(pathOf(r.dir, journalFile))
	if err != nil {
		return nil, errors.Join(err, tempDir.Remove())
	}
	c := &pipeCluster{
		run: r, ids: ids, nodes: map[history.NodeID]*node{}, tempDir: tempDir, journal: journal,
		processes: map[string]history.Process{},
	}
	c.network = network.New(network.Options{
		Nodes: ids, Latency: r.settings.Latency, Seed: r.seed, Journal: journal, Secrets: r.secrets,
		OnSend: r.hooks.OnSend, OnReceive: r.hooks.OnReceive, Fail: r.failure.set,
	})
	c.linkFaults = c.network
	addrs := map[history.NodeID]live.Address{}
	for _, id := range ids {
		addrs[id] = live.Address{}
		c.nodes[id] = &node{id: id, cluster: c, log: newNodeLog(r.dir, id, len(ids), r.hooks.OnLog)}
	}
	c.Shell = live.New(system{c}, object, addrs, clientTimeout)
	if err := c.start(ctx, ids); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// start starts those of the given nodes that are not serving. All of them complete each phase before any begins the
// next. So a node may write to its peers on "init" without losing a message, and on "topology" it may rely on their
// being initialized, as under Maelstrom.
func (c *pipeCluster) start(ctx context.Context, ids []history.NodeID) error {
	down := slices.DeleteFunc(slices.Clone(ids), func(id history.NodeID) bool {
		return c.nodes[id] != nil && c.nodes[id].isServing()
	})
	for _, phase := range []func(*node, context.Context) error{(*node).launch, (*node).initialize, (*node).setUp} {
		err := live.Start(ctx, down, c.nodes, func(ctx context.Context, n *node) error { return phase(n, ctx) })
		if err != nil {
			return err
		}
	}
	return nil
}

func (c *pipeCluster) Nodes() []history.NodeID { return c.ids }

// noteProcess records that the network client with the given name (such as "c3") acts for the history's
// process p. The report's message diagram needs this mapping.
func (c *pipeCluster) noteProcess(client string, p history.Process) {
	c.processMu.Lock()
	defer c.processMu.Unlock()
	c.processes[client] = p
}

// Kill implements cluster.Killer. Messages that the killed nodes have not read yet are dropped.
func (c *pipeCluster) Kill(ctx context.Context, ids ...history.NodeID) error {
	return live.Each("kill", ids, c.nodes, func(n *node) error { return n.kill(ctx) })
}

// Restart implements cluster.Killer. The nodes restart with no state, and receive the "init" message again.
func (c *pipeCluster) Restart(ctx context.Context, ids ...history.NodeID) error {
	return c.start(ctx, ids)
}

// Pause implements cluster.Pauser.
func (c *pipeCluster) Pause(ctx context.Context, ids ...history.NodeID) error {
	return live.Each("pause", ids, c.nodes, func(n *node) error { return n.current.Load().child.Pause(ctx) })
}

// Resume implements cluster.Pauser.
func (c *pipeCluster) Resume(ctx context.Context, ids ...history.NodeID) error {
	return live.Each("resume", ids, c.nodes, func(n *node) error { return n.current.Load().child.Resume(ctx) })
}

// Inspect implements cluster.Inspector.
func (c *pipeCluster) Inspect(_ context.Context, id history.NodeID) (cluster.NodeState, error) {
	n := c.nodes[id]
	if n == nil {
		return cluster.NodeState{}, fmt.Errorf("%q is not a node of this cluster", id)
	}
	current := n.current.Load()
	table, err := c.processTable(current.started)
	if err != nil {
		return cluster.NodeState{}, err
	}
	return current.child.Inspect(table)
}

// tableLifetime is how long a snapshot of the operating system's process table is reused. One snapshot should
// last long enough to inspect all nodes. Taking a new snapshot for each node would be slow enough to delay
// the nodes' messages.
const tableLifetime = 100 * time.Millisecond

// processTable returns a snapshot of the operating system's process table. It reuses the last snapshot if
// that was taken later than "after" and is also less than tableLifetime old.
func (c *pipeCluster) processTable(after time.Time) (processes.Table, error) {
	c.tableMu.Lock()
	defer c.tableMu.Unlock()
	now := time.Now()
	if c.tableAt.After(after) && now.Sub(c.tableAt) < tableLifetime {
		return c.table, nil
	}
	table, err := processes.Look()
	if err == nil {
		c.table, c.tableAt = table, now
	}
	return table, err
}

// journalOrigin returns the time on the journal's clock at which the history's clock read zero.
//
// The difference between a reading of each clock would be off by the time between the readings. Even microseconds can
// move a reply past the end of its operation, and so out of the violation's diagram.
func (c *pipeCluster) journalOrigin() time.Duration {
	return c.Epoch().Sub(c.network.Epoch())
}

// Close kills the nodes, and finishes writing the run's files. If a node failed during the run, Close returns
// that failure, so that the run is not reported as valid.
func (c *pipeCluster) Close() error {
	c.Shell.Close()
	summary := runRecord{
		Settings: c.run.settings, Messages: c.network.Stats(), Processes: c.processes,
		JournalOrigin: c.journalOrigin(),
	}
	var children []*local.Child
	for _, n := range c.nodes {
		if current := n.current.Load(); current != nil {
			current.ending.Store(true)
			children = append(children, current.child)
		}
	}
	errs := []error{local.KillChildren(context.Background(), children)}
	errs = append(errs, live.SideBySide(c.ids, func(id history.NodeID) error { return c.nodes[id].close() }))
	errs = append(errs, c.network.Close(), c.journal.Close(), c.tempDir.Remove(), c.run.failure.get())
	summary.JournalIsComplete = c.network.JournalIsComplete()
	return errors.Join(append(errs, summary.write(c.run.dir))...)
}
