//go:build linux && !portable

package main

import (
	"senkei/harness/cluster/traits"
	"senkei/history"
)

var _ traits.StackReader = (*simulatedCluster)(nil)

// Stacks returns the traceback of all goroutines for each program of a node, or nothing if one of them is not running.
// The harness looks for deadlocks in them.
func (c *simulatedCluster) Stacks(id history.NodeID) (tracebacks []string) {
	_ = c.nodes[id].whileRunning(func(p *nodeProgram) { tracebacks = append(tracebacks, p.current.Stacks()) })
	return tracebacks
}
