package loop

import (
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

// step is a step of the fault schedule, together with the [lifecycle]'s progress in carrying it out.
type step struct {
	nemesis.Step
	id         int // from 1
	repetition int // the number of completed repetitions
	stage      stage
	at         time.Duration // when injection or healing is due; never while one is in progress

	// awaited lists, in order, the events and delays that must still pass before the step can start.
	awaited nemesis.Events
	// waitStart is when the step began to wait for the thing that it needs next. A step waits first for each
	// event in awaited, and then for suitable target nodes. An event that happened before waitStart does not
	// count, and the timeout for finding targets runs from waitStart.
	waitStart time.Duration
	watch     cluster.Watch // for the first event in awaited, or the function that ended the wait; may be nil
	trigger   trigger
	bindErr   error // why the step last found no targets

	attempt   *attempt // the latest one; nil before the first, and so never nil while the step is under way
	injectErr error    // the error of this repetition's latest failed injection
	retry     bool     // whether to inject again once the failed attempt is undone
}

// isUnderWay reports whether the step's fault may be affecting the cluster.
func (s *step) isUnderWay() bool { return s.stage > waiting && s.stage < finished }

// isActive reports whether the step is under way, and has not been abandoned.
func (s *step) isActive() bool { return s.stage > waiting && s.stage < abandoned }

// isActing reports whether the step's injection or healing is in progress.
func (s *step) isActing() bool { return s.stage == injecting || s.stage == healing }

// isInjected reports whether the step's fault is in force, or on its way there.
func (s *step) isInjected() bool { return s.stage == injecting || s.stage == inForce }

// isDue reports whether the step is waiting, although its time and all its events have come.
func (s *step) isDue(now time.Duration) bool {
	return s.stage == waiting && len(s.awaited) == 0 && s.waitStart <= now
}

// awaits reports whether e is the next event that the step needs in order to start.
func (s *step) awaits(e nemesis.Event) bool {
	return s.stage == waiting && len(s.awaited) > 0 && s.awaited[0] == e
}

// isRoutine reports whether the step is maintenance that the store should take in its stride.
func (s *step) isRoutine() bool {
	_, isMaintenance := s.Fault.(nemesis.Maintenance)
	return isMaintenance && s.IsMomentary() && s.Scene == ""
}

// currentFault returns the step's fault: with its targets chosen while it is under way, and otherwise as planned.
func (s *step) currentFault() nemesis.Fault {
	if s.isUnderWay() {
		return s.attempt.fault
	}
	return s.Fault
}

// damagedNodes returns the nodes that the step's fault may be stopping or throttling now; see [nemesis.Damage].
func (s *step) damagedNodes() []history.NodeID {
	if !s.isUnderWay() {
		return nil
	}
	return s.attempt.fault.Damage().Nodes
}

// hasTarget reports whether the step's latest attempt was aimed at node n.
func (s *step) hasTarget(n history.NodeID) bool {
	return s.attempt != nil && slices.Contains(s.attempt.targets, n)
}
