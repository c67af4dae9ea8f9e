package local

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"sync"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/harness/cluster/loopback"
	"senkei/harness/cluster/owner"
	"senkei/harness/record/nodedata"
	"senkei/history"
	"senkei/internal/base/redact"
)

// Cluster is a running cluster of child processes; Runtime.Start creates it. The embedded Shell runs the
// clients. The methods in this file inject faults, mostly by passing each request on to a node (node.go) or
// to a link (link.go).
type Cluster struct {
	*live.Shell
	*live.Clocks
	sys   cluster.System
	ids   []history.NodeID
	nodes map[history.NodeID]*node
	links map[cluster.Link]*link

	logs     string     // directory of the log files
	dir      owner.Dir  // holds the data
	disks    live.Disks // nil if the nodes use ordinary directories
	reserved []loopback.Port
	proxies  []*proxy
	watches  []*addressWatch // one for each node that listens on its own entry

	secrets   *redact.Redactor
	logCopies []*logCopy // one for each program, if there are secrets

	stopTrimming func() // see trimLogs; nil until the nodes are prepared

	closeOnce sync.Once
	closeErr  error // result of the first Close or Detach
}

func (c *Cluster) dataDir(id history.NodeID) string {
	if disk := c.disks[id]; disk != nil {
		return disk.Data()
	}
	return filepath.Join(c.dir.Path, string(id))
}

// CopyData implements [nodedata.Source].
func (c *Cluster) CopyData(ctx context.Context, id history.NodeID, to *nodedata.Copy) error {
	if disk := c.disks[id]; disk != nil {
		return to.AddDir(ctx, disk.Backing())
	}
	return to.AddDir(ctx, c.dataDir(id))
}

// Nodes returns the nodes in the order in which Start was given them.
func (c *Cluster) Nodes() []history.NodeID { return slices.Clone(c.ids) }

// Close kills the nodes and removes their data. If a node exited on its own, the error names the
// node, its exit status and its last log line. Close is idempotent.
func (c *Cluster) Close() error {
	c.closeOnce.Do(func() {
		c.closeErr = errors.Join(c.remove(), c.crashErrors())
	})
	return c.closeErr
}

// Detach ends the run, but leaves the nodes running and their data in place. It returns the address at which
// clients can reach each node. The nodes lose contact with each other, because Detach closes the proxies
// between them.
//
// After Detach, Close does nothing. Once this process has exited, the nodes can be removed with [Heal], which
// cleans up after finished runs.
func (c *Cluster) Detach() (map[history.NodeID]string, error) {
	c.closeOnce.Do(func() {
		c.releaseResources()
		c.closeErr = errors.Join(c.closeLogCopies(), c.crashErrors(), c.dir.Keep())
	})
	return c.ClientAddresses(), c.closeErr
}

// crashErrors returns an error for each unexpected exit of a node.
func (c *Cluster) crashErrors() error {
	var err error
	for _, id := range c.ids {
		for _, crash := range c.nodes[id].allCrashes() {
			crash.Node = id
			crash.Text = fmt.Sprintf("%s %s", id, crash.Text)
			err = errors.Join(err, crash)
		}
	}
	return err
}

// remove kills the nodes, releases their proxies, ports and disks, and deletes their data. It also works on a
// cluster whose start failed halfway.
func (c *Cluster) remove() error {
	if c.Shell != nil {
		c.Shell.Close()
	}
	err := live.Each("stop", slices.Collect(maps.Keys(c.nodes)), c.nodes, func(n *node) error {
		return n.killRemaining(context.Background())
	})
	c.releaseResources()
	err = errors.Join(err, c.closeLogCopies(), c.disks.Close())
	if c.dir.Path != "" {
		err = errors.Join(err, c.dir.Remove())
	}
	return err
}

// releaseResources ends all operations, closes the proxies and releases the reserved ports.
func (c *Cluster) releaseResources() {
	if c.Shell != nil {
		c.Shell.Close()
	}
	if c.stopTrimming != nil {
		c.stopTrimming()
	}
	for _, l := range c.links {
		l.flapper.replace(nil)
	}
	for _, p := range c.proxies {
		p.close()
	}
	loopback.Release(c.reserved)
}

// Kill sends SIGKILL and waits until the processes are gone. It is an error if a node is not running.
func (c *Cluster) Kill(ctx context.Context, nodes ...history.NodeID) error {
	return live.Each("kill", nodes, c.nodes, func(n *node) error { return n.kill(ctx) })
}

// Restart starts the nodes that are not running. If a node exits during startup, the error includes the tail of its
// log.
func (c *Cluster) Restart(ctx context.Context, nodes ...history.NodeID) error {
	return live.Each("restart", nodes, c.nodes, func(n *node) error { return c.startNode(ctx, n) })
}

// Stop kills each program of the node that is still running. It is part of live.Machines, the interface that
// disk faults use to stop and start nodes.
func (c *Cluster) Stop(ctx context.Context, id history.NodeID) error {
	return c.nodes[id].killRemaining(ctx)
}

// Begin starts a node, but does not treat an exit during start-up as an error. Use it when the node's disk
// may be damaged.
func (c *Cluster) Begin(ctx context.Context, id history.NodeID) error {
	n := c.nodes[id]
	err := c.startNode(ctx, n)
	if errors.Is(err, cluster.ErrHeldBack) || n.exitError(ctx) == nil { // not started, or running but not ready
		return err
	}
	return nil
}

// Excuse sets whether the node is allowed to exit on its own, as it may during a disk fault. If "may" is
// true, such an exit is not reported as an error.
func (c *Cluster) Excuse(id history.NodeID, may bool) { c.nodes[id].allowExit(may) }

// Terminate sends each program its stop signal, and waits until all processes are gone. It kills processes that are
// still running after live.StopGrace.
func (c *Cluster) Terminate(ctx context.Context, nodes ...history.NodeID) error {
	return live.Each("terminate", nodes, c.nodes, func(n *node) error { return n.terminate(ctx, live.StopGrace) })
}

// Upgrade selects the version that the nodes will run when they next start. The nodes must be stopped.
func (c *Cluster) Upgrade(_ context.Context, to cluster.Version, nodes ...history.NodeID) error {
	return live.Each("upgrade", nodes, c.nodes, func(n *node) error { return n.upgrade(to) })
}

// Pause sends SIGSTOP and waits until all threads are stopped.
func (c *Cluster) Pause(ctx context.Context, nodes ...history.NodeID) error {
	return live.Each("pause", nodes, c.nodes, func(n *node) error { return n.forEachProcess(ctx, (*process).pause) })
}

// Resume sends SIGCONT and waits until no thread is stopped.
func (c *Cluster) Resume(ctx context.Context, nodes ...history.NodeID) error {
	return live.Each("resume", nodes, c.nodes, func(n *node) error { return n.forEachProcess(ctx, (*process).resume) })
}

// Cut makes the proxies discard the data sent on the links. TCP still acknowledges the data, so a
// node notices the cut only through the missing messages.
func (c *Cluster) Cut(_ context.Context, links []cluster.Link) error {
	return c.updateLinks("cut", links, (*link).sever)
}

// Mend undoes Cut. Connections that lost data are reset.
func (c *Cluster) Mend(_ context.Context, links []cluster.Link) error {
	return c.updateLinks("mend", links, (*link).mend)
}

// Shape makes the proxies delay, throttle, reset or flap the links as t specifies.
func (c *Cluster) Shape(_ context.Context, links []cluster.Link, t cluster.Traffic) error {
	return c.updateLinks("shape", links, func(l *link) { l.applyShape(t) })
}

// Unshape undoes Shape, and delivers delayed data immediately.
func (c *Cluster) Unshape(_ context.Context, links []cluster.Link) error {
	return c.updateLinks("unshape", links, (*link).clearShape)
}

func (c *Cluster) updateLinks(verb string, links []cluster.Link, do func(*link)) error {
	for _, l := range links {
		if c.links[l] == nil {
			return fmt.Errorf("%s %s to %s: no such link", verb, l.From, l.To)
		}
	}
	for _, l := range links {
		do(c.links[l])
	}
	return nil
}

// Log writes the node's log to w. If the node consists of several programs, their logs are written one after
// another, not interleaved.
func (c *Cluster) Log(_ context.Context, n history.NodeID, w io.Writer) error {
	if c.nodes[n] == nil {
		return fmt.Errorf("log of %q: not a node of this cluster", n)
	}
	for _, p := range c.nodes[n].programs {
		if err := p.copyLog(w); err != nil {
			return err
		}
	}
	return nil
}

// ReadFile reads a file directly, because the nodes share this machine's file system.
func (*Cluster) ReadFile(ctx context.Context, n history.NodeID, path string, maxBytes int64) ([]byte, error) {
	return live.HostFiles{}.ReadFile(ctx, n, path, maxBytes)
}
