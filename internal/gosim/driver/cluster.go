//go:build linux && !portable

package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/history"
	"senkei/internal/base/redact"
	"senkei/internal/gosim/world"
)

// simulatedCluster is a cluster in the simulated world. The embedded Shell runs the clients, as it does for real nodes.
// The methods in this file implement the optional interfaces of package cluster, which documents them.
type simulatedCluster struct {
	*live.Shell
	world   *world.World
	sys     cluster.System
	ids     []history.NodeID
	nodes   map[history.NodeID]*node
	disks   live.Disks // nil if the nodes use ordinary directories
	secrets *redact.Redactor
	began   time.Duration // the world's time when the run's clock read zero

	isMisaddressed bool // see job.Outcome.Misaddressed
}

var _ interface {
	cluster.Cluster
	cluster.Pauser
	cluster.Terminator
	cluster.Staller
	cluster.LockStaller
	cluster.Trapper
	cluster.Inspector
	cluster.Network
	cluster.Shaper
	cluster.LinkTester
	cluster.ClientNetwork
	cluster.Clocks
	cluster.ClockReader
	cluster.Logger
	cluster.LogWatcher
	cluster.FileReader
	live.Installer
	live.Silencer
} = (*simulatedCluster)(nil)

func (c *simulatedCluster) Nodes() []history.NodeID { return slices.Clone(c.ids) }

// Close kills the nodes. If one of them exited on its own, the error says so.
func (c *simulatedCluster) Close() error {
	c.Shell.Close()
	var failures []error
	for _, id := range c.ids {
		c.nodes[id].stop()
		for _, crash := range c.nodes[id].crashes {
			crash.Node = id
			crash.Text = fmt.Sprintf("%s %s", id, crash.Text)
			failures = append(failures, crash)
		}
	}
	return errors.Join(append(failures, c.world.Close())...)
}

// each calls do for one node after the other, at one instant of virtual time. So do must not wait.
func (c *simulatedCluster) each(verb string, ids []history.NodeID, do func(*node)) error {
	for _, id := range ids {
		n := c.nodes[id]
		if n == nil {
			return fmt.Errorf("%s %q: not a node of this cluster", verb, id)
		}
		do(n)
	}
	return nil
}

func (c *simulatedCluster) Kill(_ context.Context, ids ...history.NodeID) error {
	return live.Each("kill", ids, c.nodes, func(n *node) error {
		if err := n.whileRunning(func(*nodeProgram) {}); err != nil {
			return err
		}
		n.stop()
		return nil
	})
}

func (c *simulatedCluster) KillSilently(_ context.Context, kill func() error, ids ...history.NodeID) error {
	if err := kill(); err != nil {
		return err
	}
	// No virtual time has passed, so the segments that announce the kill are still queued.
	return c.each("cut the power of", ids, func(n *node) { n.host.PowerOff() })
}

func (c *simulatedCluster) Restart(ctx context.Context, ids ...history.NodeID) error {
	return live.Each("restart", ids, c.nodes, func(n *node) error {
		return c.StartAfterRoles(ctx, n.id, c, func() error { return n.start(ctx) })
	})
}

func (c *simulatedCluster) Terminate(ctx context.Context, ids ...history.NodeID) error {
	return live.Each("terminate", ids, c.nodes, func(n *node) error { return n.terminate(ctx) })
}

func (c *simulatedCluster) Pause(_ context.Context, ids ...history.NodeID) error {
	return live.Each("pause", ids, c.nodes, func(n *node) error {
		return n.whileRunning(func(p *nodeProgram) { p.current.Pause() })
	})
}

func (c *simulatedCluster) Resume(_ context.Context, ids ...history.NodeID) error {
	return live.Each("resume", ids, c.nodes, func(n *node) error {
		return n.whileRunning(func(p *nodeProgram) { p.current.Resume() })
	})
}

func (c *simulatedCluster) Stall(_ context.Context, oneIn int, ids ...history.NodeID) error {
	return c.each("stall", ids, func(n *node) { n.stall(oneIn, false) })
}

func (c *simulatedCluster) StallAtLocks(_ context.Context, oneIn int, ids ...history.NodeID) error {
	return c.each("stall", ids, func(n *node) { n.stall(oneIn, true) })
}

func (c *simulatedCluster) Stop(_ context.Context, id history.NodeID) error {
	return c.each("stop", []history.NodeID{id}, (*node).stop)
}

func (c *simulatedCluster) Begin(ctx context.Context, id history.NodeID) error {
	if err := c.Restart(ctx, id); !errors.Is(err, cluster.ErrExited) {
		return err
	}
	return nil
}

func (c *simulatedCluster) Excuse(id history.NodeID, may bool) { c.nodes[id].mayExit = may }

func (c *simulatedCluster) Exited(ctx context.Context, id history.NodeID) error {
	if err := c.nodes[id].exitError(ctx); err != nil {
		return fmt.Errorf("%s %w", id, err)
	}
	return nil
}

func (c *simulatedCluster) Inspect(_ context.Context, id history.NodeID) (is cluster.NodeState, _ error) {
	err := c.each("inspect", []history.NodeID{id}, func(n *node) { is = n.condition() })
	return is, err
}

// eachLink calls do with the hosts at the ends of each link.
func (c *simulatedCluster) eachLink(verb string, links []cluster.Link, do func(from, to *world.Host)) error {
	for _, l := range links {
		from, to := c.nodes[l.From], c.nodes[l.To]
		if from == nil || to == nil || from == to {
			return fmt.Errorf("%s %s to %s: no such link", verb, l.From, l.To)
		}
		do(from.host, to.host)
	}
	return nil
}

func (c *simulatedCluster) Cut(_ context.Context, links []cluster.Link) error {
	return c.eachLink("cut", links, c.world.Cut)
}

func (c *simulatedCluster) Mend(_ context.Context, links []cluster.Link) error {
	return c.eachLink("mend", links, c.world.Mend)
}

func (c *simulatedCluster) Shape(_ context.Context, links []cluster.Link, t cluster.Traffic) error {
	return c.eachLink("shape", links, func(from, to *world.Host) { c.world.Shape(from, to, t) })
}

func (c *simulatedCluster) Unshape(ctx context.Context, links []cluster.Link) error {
	return c.Shape(ctx, links, cluster.Traffic{})
}

func (c *simulatedCluster) TestLinks(
	_ context.Context, links []cluster.Link, t cluster.LinkTest,
) ([]cluster.LinkResult, error) {
	var results []cluster.LinkResult
	err := c.eachLink("test", links, func(from, to *world.Host) {
		result := c.world.TestLink(from, to, t)
		result.Link = links[len(results)]
		results = append(results, result)
	})
	return results, err
}

func (c *simulatedCluster) LoseClients(_ context.Context, lost cluster.ClientLoss, ids ...history.NodeID) error {
	set := func(from, to *world.Host, cut bool) {
		if cut {
			c.world.Cut(from, to)
		} else {
			c.world.Mend(from, to)
		}
	}
	return c.each("cut the clients of", ids, func(n *node) {
		n.isCutOffFromClients = lost != cluster.ClientLoss{}
		set(c.world.Client(), n.host, lost.Requests)
		set(n.host, c.world.Client(), lost.Answers)
	})
}

// Answers also tests the links to and from the clients, because a node may have no readiness check.
func (c *simulatedCluster) Answers(ctx context.Context, id history.NodeID) error {
	if err := c.Shell.Answers(ctx, id); err != nil {
		return err
	}

	client, host, dial := c.world.Client(), c.nodes[id].host, cluster.LinkTest{Connect: true}
	if c.world.TestLink(client, host, dial).Received == 0 || c.world.TestLink(host, client, dial).Received == 0 {
		return fmt.Errorf("%s is cut off from the clients", id)
	}
	return nil
}

func (c *simulatedCluster) Jump(_ context.Context, by time.Duration, ids ...history.NodeID) error {
	return c.each("set the clock of", ids, func(n *node) { n.host.JumpClock(by) })
}

func (c *simulatedCluster) Rate(_ context.Context, percent int, ids ...history.NodeID) error {
	return c.each("set the clock of", ids, func(n *node) { n.host.SetClockRate(percent) })
}

func (c *simulatedCluster) Strobe(_ context.Context, by, period time.Duration, ids ...history.NodeID) error {
	return c.each("set the clock of", ids, func(n *node) { n.host.StrobeClock(by, period) })
}

func (c *simulatedCluster) ReadClock(_ context.Context, id history.NodeID) (reading cluster.ClockReading, _ error) {
	err := c.each("read the clock of", []history.NodeID{id}, func(n *node) { reading = n.host.ReadClock() })
	return reading, err
}

// ReadFile reads a file in the data directory of a node, or [world.AssertionFile]. path is the name by which the node
// knows the file.
func (c *simulatedCluster) ReadFile(ctx context.Context, id history.NodeID, path string, maxBytes int64) ([]byte, error) {
	name, inside := strings.CutPrefix(path, world.NodeDir+"/")
	if path == world.AssertionFile {
		name, inside = ".."+path, true // see abi.TempDirs
	}
	if c.nodes[id] == nil || !inside {
		return nil, fmt.Errorf("%s is not in the data directory of a simulated node %s", path, id)
	}
	return live.HostFiles{}.ReadFile(ctx, id, filepath.Join(c.nodes[id].host.Dir(), name), maxBytes)
}
