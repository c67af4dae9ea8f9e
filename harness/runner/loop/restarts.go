package loop

import (
	"context"
	"errors"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

// This file decides for how long the injector tries to heal a fault whose target does not come back.

// exitedHealTimeout is how long a node is restarted if it exits each time. It leaves time for a stale lock to expire,
// or for a peer to come up.
const exitedHealTimeout = 30 * time.Second

// StartTimeouts returns for how long a node may fail to start while no fault is in force: by exiting each time, or by
// running without serving. The latter gets twice the time to recover, because a busy machine looks the same.
func (inj *Injector) StartTimeouts() (exiting, silent time.Duration) {
	return startTimeouts(inj.service.recoveryTime)
}

func startTimeouts(recoveryTime time.Duration) (exiting, silent time.Duration) {
	if recoveryTime > defaultRecoveryTime { // the store is known to be slow
		return recoveryTime, 2 * recoveryTime
	}
	return min(recoveryTime, exitedHealTimeout), 2 * recoveryTime
}

// shouldRetryHealing reports whether to try again after the healing of the attempt's fault has failed.
func (lc *lifecycle) shouldRetryHealing(a *attempt, failure error, now time.Duration) bool {
	if a.healDeadline > 0 && now >= a.healDeadline {
		return false
	}
	if lc.isSimulator() { // the simulator has its own rules for liveness
		return true
	}

	exiting, silent := startTimeouts(lc.service.recoveryTime)
	switch {
	case errors.Is(failure, cluster.ErrExited) && leavesProcessesAlive(a.fault):
		return a.healErr == nil // its healing starts no process, so one more look is enough
	case errors.Is(failure, cluster.ErrExited):
		return now < a.healBegan+exiting
	case errors.Is(failure, cluster.ErrSilent):
		mayLackPeers := lc.anyStep((*step).isInjected)
		return mayLackPeers || now < max(a.healBegan, lc.service.calmSince)+silent
	default:
		return true
	}
}

// leavesProcessesAlive reports whether f only holds up the processes of its targets.
func leavesProcessesAlive(f nemesis.Fault) bool {
	switch f.(type) {
	case nemesis.Pause, nemesis.CPU:
		return true
	default:
		return false
	}
}

// exitExplains reports whether the healing of f failed because a target has exited. The runtime does not say so if the
// node had crashed before it was paused, or if it opened its port before it exited.
func exitExplains(ctx context.Context, c cluster.Cluster, f nemesis.Fault, failure error) bool {
	wasRestarted := slices.Contains(f.Needs(), cluster.CanKill) && errors.Is(failure, nemesis.ErrProbeMismatch)
	if !wasRestarted && !leavesProcessesAlive(f) {
		return false
	}

	inspector, err := cluster.As[cluster.Inspector](c)
	if err != nil {
		return false
	}
	return slices.ContainsFunc(f.Damage().Nodes, func(n history.NodeID) bool {
		is, err := inspector.Inspect(ctx, n)
		return err == nil && (is.State == cluster.Stopped || is.State == cluster.Mixed)
	})
}

// Restarting reports whether a fault that took node n down should have ended, but is not known to be healed. It returns
// when the healing began, and the error of the latest attempt, if there was one.
func (inj *Injector) Restarting(n history.NodeID) (since time.Duration, restarting bool, failure error) {
	for _, s := range inj.faults.steps {
		if !slices.Contains(s.damagedNodes(), n) || slices.Contains(s.attempt.handedOver, n) {
			continue
		}
		if s.stage == healing || s.attempt.healErr != nil {
			return s.attempt.healBegan, true, s.attempt.healErr
		}
	}
	return 0, false, nil
}
