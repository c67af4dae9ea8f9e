package local

import (
	"context"
	"errors"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/history"
	"senkei/internal/base/processes"
)

// This file limits a node's CPU share without cgroups. A background goroutine alternately stops and continues
// the node's processes, with SIGSTOP and SIGCONT.

const (
	// throttlePeriod is the length of one stop-and-continue cycle of a throttled node.
	throttlePeriod = 100 * time.Millisecond
	// periodsPerScan says how often the throttle looks for processes that the node has newly started: once in
	// this many throttle periods.
	periodsPerScan = 10
)

// Limit throttles the nodes' CPU by pausing their processes for part of each throttlePeriod. A zero
// cluster.Limits value ends the throttling.
//
// Memory limits are unsupported, because this runtime uses no containers. Outside a container, there is no
// limit that makes the kernel kill a process for using too much memory.
func (c *Cluster) Limit(ctx context.Context, l cluster.Limits, nodes ...history.NodeID) error {
	if l.Memory > 0 {
		return errors.ErrUnsupported
	}
	return live.Each("limit", nodes, c.nodes, func(n *node) error {
		n.throttle(l.CPU)
		if l.CPU > 0 {
			return nil
		}
		return n.forEachProcess(ctx, (*process).resume)
	})
}

// throttle limits the node's CPU share, by letting it run for only the given percentage of the time. A
// percentage of 0 removes the limit.
func (n *node) throttle(percent int) {
	n.throttler.replace(nil)
	if percent > 0 {
		n.throttler.replace(func(stop <-chan struct{}) {
			runThrottle(n, throttlePeriod*time.Duration(percent)/100, stop)
		})
	}
}

// runThrottle lets the node run for only runTime in each throttlePeriod, until stop is closed.
func runThrottle(n *node, runTime time.Duration, stop <-chan struct{}) {
	var all []processes.Process
	for period := 0; ; period++ {
		if period%periodsPerScan == 0 {
			all = n.currentMembers()
		}
		for _, part := range []struct {
			signal processes.Signal
			lasts  time.Duration
		}{{processes.Stop, throttlePeriod - runTime}, {processes.Continue, runTime}} {
			_ = processes.SignalAll(all, part.signal) // exits are detected when the node is inspected
			select {
			case <-time.After(part.lasts):
			case <-stop:
				_ = processes.SignalAll(all, processes.Continue)
				return
			}
		}
	}
}

// currentMembers returns all processes of the node, or nil if the process table cannot be read.
func (n *node) currentMembers() []processes.Process {
	table, err := processes.Look()
	if err != nil {
		return nil
	}
	return n.members(table)
}

// processes returns all processes of a node.
func (c *Cluster) processes(_ context.Context, id history.NodeID) ([]processes.Process, error) {
	return c.nodes[id].currentMembers(), nil
}
