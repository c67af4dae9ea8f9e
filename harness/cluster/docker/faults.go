package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/docker/docker/api/types/container"

	"senkei/harness/cluster/agent"
	"senkei/harness/cluster/live"
	"senkei/history"
)

// This file kills, restarts and pauses nodes, by acting on the containers that run their programs. Code that
// stops a program on purpose must first set the program.down field. Otherwise the exit is reported as a
// crash.
//
// The code that injects disk faults also needs to stop and start nodes. It does so through the live.Machines
// interface, which the methods Cluster.Stop, Cluster.Begin and Cluster.Excuse implement.

// Kill sends SIGKILL to the nodes and waits until they have stopped. It is an error if a node is
// not running.
func (c *Cluster) Kill(ctx context.Context, ids ...history.NodeID) error {
	return live.Each("kill", ids, c.nodes, func(n *node) error {
		return n.stopBehindGates(func(p *program) error { return c.signal(ctx, p, "SIGKILL") })
	})
}

// signal sends a fatal signal to a running program and waits until it has stopped.
func (c *Cluster) signal(ctx context.Context, p *program, signal string) error {
	s, err := c.state(ctx, p)
	if err != nil {
		return err
	}
	if !s.Running {
		return fmt.Errorf("it does not run, its exit code was %d", s.ExitCode)
	}
	p.expectExit()
	if err := c.cli.ContainerKill(ctx, p.container, signal); err != nil {
		return err
	}
	return live.Poll(ctx, stateTimeout, statePollInterval, func(ctx context.Context) error {
		s, err := c.state(ctx, p)
		if err == nil && s.Running {
			err = errors.New("it still runs")
		}
		return err
	})
}

// Restart starts the nodes that are not running and waits until all of them are ready.
func (c *Cluster) Restart(ctx context.Context, ids ...history.NodeID) error {
	return live.Each("restart", ids, c.nodes, func(n *node) error {
		return c.restartNode(ctx, n, func() error { return c.awaitReady(ctx, n) })
	})
}

// restartNode gives a node power, starts its programs, and calls await.
func (c *Cluster) restartNode(ctx context.Context, n *node, await func() error) error {
	if err := c.setPower(ctx, agent.PowerOn, n.id); err != nil {
		return err
	}
	return c.StartAfterRoles(ctx, n.id, c, func() error {
		n.releaseGates()
		if err := n.each(func(p *program) error { return c.restart(ctx, p) }); err != nil {
			return err
		}
		return await()
	})
}

func (c *Cluster) restart(ctx context.Context, p *program) error {
	if _, err := c.state(ctx, p); err != nil {
		return err
	}

	p.starting.Lock()
	defer p.starting.Unlock()
	// The container may already be running, in which case ContainerStart does nothing.
	if err := c.cli.ContainerStart(ctx, p.container, container.StartOptions{}); err != nil {
		return err
	}
	p.down.Store(false)
	return nil
}

// Stop kills each program of the node that is still running.
func (c *Cluster) Stop(ctx context.Context, id history.NodeID) error {
	return c.nodes[id].stopBehindGates(func(p *program) error {
		s, err := c.state(ctx, p)
		if err != nil || !s.Running {
			return err
		}
		return c.signal(ctx, p, "SIGKILL")
	})
}

// Begin starts a node whose disk may be damaged, and waits until the node is ready or has exited. Unlike
// Cluster.Restart, it does not treat an exit as an error.
func (c *Cluster) Begin(ctx context.Context, id history.NodeID) error {
	n := c.nodes[id]
	return c.restartNode(ctx, n, func() error {
		if err := c.awaitReady(ctx, n); err != nil && c.exitError(ctx, n) == nil {
			return err // running but not ready
		}
		return nil
	})
}

// Excuse sets whether the node may exit on its own. While it may, an exit is not reported as a crash. Disk
// faults use this, because a node is expected to stop when its disk fails.
func (c *Cluster) Excuse(id history.NodeID, may bool) {
	for _, p := range c.nodes[id].programs {
		p.mayExit.Store(may)
	}
}

// Pause freezes all processes of the nodes.
func (c *Cluster) Pause(ctx context.Context, ids ...history.NodeID) error {
	pause := func(p *program) error { return c.setPaused(ctx, p, true) }
	return live.Each("pause", ids, c.nodes, func(n *node) error { return n.each(pause) })
}

// Resume unfreezes the nodes. It has no effect on nodes that are not paused.
func (c *Cluster) Resume(ctx context.Context, ids ...history.NodeID) error {
	resume := func(p *program) error { return c.setPaused(ctx, p, false) }
	return live.Each("resume", ids, c.nodes, func(n *node) error { return n.each(resume) })
}

// freezeAttempts bounds the requests to pause or resume one container. With cgroup v1, runc gives up and thaws the
// container if one of its threads gets no processor in time. That happens on a busy machine, and a new attempt helps.
const freezeAttempts = 5

// setPaused pauses or resumes a program, unless it is in that state already.
func (c *Cluster) setPaused(ctx context.Context, p *program, paused bool) error {
	change := c.cli.ContainerUnpause
	if paused {
		change = c.cli.ContainerPause
	}

	var refusal error
	for attempts := 0; ; attempts++ {
		s, err := c.state(ctx, p)
		switch {
		case err != nil:
			return cmp.Or(refusal, err)
		case s.Paused == paused:
			return nil
		case attempts == freezeAttempts || attempts > 0 && !s.Running:
			return cmp.Or(refusal, fmt.Errorf("it is %s", s.Status))
		}
		refusal = change(ctx, p.container)
	}
}
