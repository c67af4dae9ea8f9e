//go:build linux && !portable

package main

import (
	"context"
	"errors"
	"regexp"
	"slices"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/history"
	"senkei/internal/gosim/world"
)

// This file implements cluster.LogWatcher and cluster.Trapper.

func (c *simulatedCluster) WatchLogs(pattern *regexp.Regexp) (cluster.Watch, error) {
	w := live.NewWatch()
	for _, id := range c.ids {
		lines := c.nodes[id].host.WatchLog(pattern)
		w.Add(id, untilClosed(lines.Matched()), lines.Remove)
	}
	return w, nil
}

func (c *simulatedCluster) WatchFunction(function string, count int) (cluster.Watch, error) {
	var traps []*world.Trap
	w := live.NewWatch()
	for _, id := range c.ids {
		trap, err := c.nodes[id].host.SetTrap(function, count)
		if err != nil {
			w.Close()
			return nil, err
		}
		traps = append(traps, trap)
		w.Add(id, untilClosed(trap.Sprung()), trap.Remove)
	}
	return functionWatch{w, c.ids, traps}, nil
}

// functionWatch is a watch that has a trap on each node.
type functionWatch struct {
	cluster.Watch
	ids   []history.NodeID
	traps []*world.Trap // by the index in ids
}

// Wait also removes the traps of the other nodes, which must not be held while the fault is on its way.
func (w functionWatch) Wait(ctx context.Context) (history.NodeID, error) {
	first, err := w.Watch.Wait(ctx)
	for i, id := range w.ids {
		if id != first {
			w.traps[i].Remove()
		}
	}
	return first, err
}

// untilClosed returns a function that waits until the channel is closed.
func untilClosed(done <-chan struct{}) func(context.Context) error {
	return func(ctx context.Context) error {
		select {
		case <-done:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// functionStall is the trap of a stall in a function.
type functionStall struct {
	function string
	trap     *world.Trap
}

// findStall returns the index in n.functionStalls of the stall in a function, or -1.
func (n *node) findStall(function string) int {
	return slices.IndexFunc(n.functionStalls, func(s functionStall) bool { return s.function == function })
}

func (c *simulatedCluster) StallFunction(_ context.Context, function string, ids ...history.NodeID) error {
	var failures []error
	err := c.each("stall", ids, func(n *node) {
		if n.findStall(function) >= 0 {
			return
		}
		trap, err := n.host.SetTrap(function, 1)
		if err != nil {
			failures = append(failures, err)
			return
		}
		n.functionStalls = append(n.functionStalls, functionStall{function, trap})
	})
	return errors.Join(append(failures, err)...)
}

func (c *simulatedCluster) ResumeFunction(_ context.Context, function string, ids ...history.NodeID) error {
	return c.each("end the stall of", ids, func(n *node) {
		if i := n.findStall(function); i >= 0 {
			n.functionStalls[i].trap.Remove()
			n.functionStalls = slices.Delete(n.functionStalls, i, i+1)
		}
	})
}

func (c *simulatedCluster) FunctionStall(id history.NodeID, function string) (inForce, reached bool) {
	n := c.nodes[id]
	if n == nil || n.findStall(function) < 0 {
		return false, false
	}
	select {
	case <-n.functionStalls[n.findStall(function)].trap.Sprung():
		return true, true
	default:
		return true, false
	}
}
