package local

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/history"
	"senkei/internal/base/processes"
)

// This file reports whether a node is running, paused or throttled, and which version it runs. The answers
// come from the operating system, so a caller can use them to verify that a fault took effect.

var errNoProcess = errors.New("none of its processes runs")

// cpuSamples is how many samples Inspect takes to estimate a throttled node's CPU share. Throttling works by
// stopping and resuming the node many times, so the share is the fraction of samples in which the node is not
// stopped. The samples are spread over three times throttlePeriod.
const cpuSamples = 50

// Inspect reports the state of the node's processes and their descendants, as the kernel sees it.
func (c *Cluster) Inspect(ctx context.Context, id history.NodeID) (cluster.NodeState, error) {
	n := c.nodes[id]
	if n == nil {
		return cluster.NodeState{}, fmt.Errorf("%q is not a node of this cluster", id)
	}
	condition, err := n.inspect()
	if err != nil || !n.throttler.isActive() || condition.State == cluster.Stopped {
		return condition, err
	}
	all, ran := n.currentMembers(), 0
	if len(all) == 0 {
		return condition, errNoProcess
	}
	for range cpuSamples {
		if !all[0].IsStopped() { // check one process only: the throttle stops all of them together
			ran++
		}
		select {
		case <-time.After(throttlePeriod * 3 / cpuSamples):
		case <-ctx.Done():
			return condition, ctx.Err()
		}
	}
	if ran > 0 {
		condition.State = cluster.Running
	}
	condition.Limits.CPU = max(1, ran*100/cpuSamples) % 100 // map 100% to 0, which means no limit
	return condition, nil
}

// inspect returns the node's condition and version, based on a single snapshot of the process table.
func (n *node) inspect() (cluster.NodeState, error) {
	table, err := processes.Look()
	if err != nil {
		return cluster.NodeState{}, err
	}
	condition, err := conditionOf(table, n.incarnations())
	condition.Version = n.version(table)
	return condition, err
}

// conditionOf combines the states of the given programs into one cluster.NodeState. It sets only two fields:
//   - State says whether the programs are running, paused or gone.
//   - Lives is a string that identifies their current processes. It changes whenever a program restarts.
func conditionOf(table processes.Table, programs []*process) (cluster.NodeState, error) {
	var condition cluster.NodeState
	running, frozen, stopped := 0, 0, 0
	for _, p := range programs {
		all := p.members(table)
		identity := p.reaper // the reaper stays the same even if the program daemonizes
		switch {
		case identity.ID == 0 && len(all) > 0:
			identity = all[0]
		case identity.ID == 0 || !p.running():
			stopped++
			continue
		}
		condition.Lives += fmt.Sprintf("%d/%d ", identity.ID, identity.Began)
		if len(all) == 0 { // the scan missed a fork, or the reaper is about to exit
			running++
		}
		for _, m := range all {
			still, threads, err := m.Threads()
			switch {
			case err != nil:
				return cluster.NodeState{}, err
			case threads == 0: // it has just exited
			case allStopped(still, threads):
				frozen++
			default:
				running++
			}
		}
	}
	condition.State = live.CombinedState(running, frozen, stopped)
	return condition, nil
}

// version returns cluster.New if any process of the node runs the new version of its program, and cluster.Old if none
// does. It returns "" if no program has two versions.
func (n *node) version(table processes.Table) (v cluster.Version) {
	n.setupMu.RLock()
	defer n.setupMu.RUnlock()
	for _, p := range n.programs {
		if p.Upgrade == "" {
			continue
		}
		v = cluster.Old
		latest := p.latest.Load()
		other, err := os.Stat(p.Upgrade)
		if latest == nil || err != nil {
			continue
		}
		for _, m := range latest.members(table) {
			if runs, err := os.Stat(processes.Program(m.ID)); err == nil && os.SameFile(runs, other) {
				return cluster.New
			}
		}
	}
	return v
}
