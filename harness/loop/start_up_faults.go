package loop

import (
	"slices"

	"senkei/history"
	"senkei/nemesis"
)

// This file lets a fault hit a node that has triggered it during its start-up.
//
// A node that is starting still belongs to the fault that stopped it, so other faults wait for it. A triggered fault cannot
// wait, or it would miss its moment. It takes the node over instead, and so interrupts the other fault's healing. That
// healing may then fail without blame. It is repeated once the node is free again.

// isRestarting reports whether the step's fault is over, except that node n has yet to come up.
func (s *step) isRestarting(n history.NodeID) bool {
	switch s.fault.(type) {
	case nemesis.Kill, nemesis.Terminate, nemesis.Power, nemesis.Crash:
		return (s.stage == healing || s.interrupted) && slices.Contains(s.fault.Damage().Nodes, n)
	default:
		return false
	}
}

// interruptRestarts marks the steps that lose nodes to s, whose injection begins.
func (inj *Injector) interruptRestarts(s *step) {
	for _, other := range inj.steps {
		if other.isRestarting(s.trigger.node) && shareNode(s.fault, other.fault) {
			other.interrupted = true
		}
	}
}

// awaitsInterrupter reports whether a later fault still has nodes that the step must restart.
func (inj *Injector) awaitsInterrupter(s *step) bool {
	return s.interrupted && inj.anyStep(func(other *step) bool {
		isUnderWay := other.fault != nil && other.stage != abandoned
		return isUnderWay && other.Begun > s.Begun && shareNode(s.fault, other.fault)
	})
}

func shareNode(a, b nemesis.Fault) bool {
	return slices.ContainsFunc(a.Damage().Nodes, func(n history.NodeID) bool { return slices.Contains(b.Damage().Nodes, n) })
}
