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
	f := s.currentFault()
	if _, isCrash := f.(nemesis.Crash); !isCrash && !nemesis.EndsProcesses(f) {
		return false
	}
	return slices.Contains(s.damagedNodes(), n) && (s.stage == healing || s.attempt.interrupted)
}

// interruptRestarts marks the steps that lose nodes to s, whose injection begins. A healing that waits for those nodes to
// answer clients again is interrupted too.
func (lc *lifecycle) interruptRestarts(s *step) {
	for _, other := range lc.steps {
		losesNodes := other.isRestarting(s.trigger.node) && overlap(s.damagedNodes(), other.damagedNodes())
		losesAnswers := other.stage == healing && lc.silences(s, other)
		if losesNodes || losesAnswers {
			other.attempt.interrupted = true
		}
	}
}

// awaitsInterrupter reports whether a later fault still has nodes that the step must restart.
func (lc *lifecycle) awaitsInterrupter(s *step) bool {
	return s.attempt.interrupted && lc.anyStep(func(other *step) bool {
		isLater := other.isActive() && other.attempt.begun > s.attempt.begun
		return isLater && overlap(s.damagedNodes(), other.damagedNodes())
	})
}
