package loop

import (
	"cmp"
	"errors"
	"slices"

	"senkei/history"
	"senkei/nemesis"
)

// This file holds the injector to the crash-stop model; see [nemesis.BindCrashStop]. Every run passes through here,
// wherever its schedule came from.
//
// The step of a kill takes its usual course, except that it does not restart its targets. The history records the fault's
// end only when the main phase is over, because the checks take that end as the moment from which the store must recover.

// SetCrashStop makes the injector kill only a minority of the nodes, and restart none. It calls onCrash whenever the
// injection of such a kill has ended.
func (inj *Injector) SetCrashStop(onCrash func()) { inj.faults.onCrash = onCrash }

// Crashed returns the nodes that faults have stopped for good, or are about to.
func (inj *Injector) Crashed() []history.NodeID { return inj.faults.crashedNodes() }

func (lc *lifecycle) isCrashStop() bool { return lc.onCrash != nil }

func (lc *lifecycle) stopsForGood(f nemesis.Fault) bool {
	return lc.isCrashStop() && nemesis.StopsForGood(f)
}

// crashedNodes implements [Injector.Crashed]. The nodes are in the order in which their faults began.
func (lc *lifecycle) crashedNodes() (crashed []history.NodeID) {
	if !lc.isCrashStop() {
		return nil
	}

	for _, a := range lc.attempts {
		if nemesis.StopsForGood(a.fault) {
			crashed = append(crashed, a.targets...)
		}
	}
	return crashed
}

// lastingCrashes returns the attempts that are still in force, although their steps have finished.
func (lc *lifecycle) lastingCrashes() []*attempt {
	if !lc.isCrashStop() {
		return nil
	}

	lasting := lc.selectAttempts(func(a *attempt) bool { return a.isActive() && a.step.stage == finished })
	slices.SortStableFunc(lasting, func(a, b *attempt) int { return cmp.Compare(a.healBegan, b.healBegan) })
	return lasting
}

// isRuledOutByCrashStop reports whether a fault that could not be bound never will be. That is so if it exceeds the
// model, or if it lacks nodes although only the crashed ones are missing.
func (lc *lifecycle) isRuledOutByCrashStop(bindErr error) bool {
	if errors.Is(bindErr, nemesis.ErrBeyondCrashStop) {
		return true
	}
	mayGetTargets := errors.Is(bindErr, nemesis.ErrNoLeader) || lc.anyStep((*step).isUnderWay)
	return len(lc.crashedNodes()) > 0 && !mayGetTargets
}

// EndCrashes records the end of the faults that stopped nodes for good. Their targets stay down. Call it once the
// injector has been stopped, and is idle.
func (inj *Injector) EndCrashes() error {
	var failures []error
	for _, a := range inj.faults.lastingCrashes() {
		failures = append(failures, inj.faults.endFault(a, inj.cluster.Now()))
	}
	return errors.Join(failures...)
}
