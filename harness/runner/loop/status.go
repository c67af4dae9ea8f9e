package loop

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"senkei/history"
	"senkei/nemesis"
)

// This file answers questions about the present state of the faults. attempts.go has those about the past.

// minTimeActive is how long a fault must be in force to count as tested, so that some client operations
// overlap it. For example, if the run's first partition begins just as the time is up, the run is extended
// until the partition has lasted this long.
const minTimeActive = time.Second

// Settled reports whether no injection or healing is in progress.
func (inj *Injector) Settled() bool { return !inj.faults.anyStep((*step).isActing) }

// Idle reports whether the injector is done with every fault that it has started. That means that each such
// fault has been healed, or that the injector has given up on healing it.
func (inj *Injector) Idle() bool { return !inj.faults.anyStep((*step).isActive) }

// Active returns a description of each fault that is in force.
func (inj *Injector) Active() []string { return inj.faults.describe((*attempt).isActive) }

// Held returns a description of each fault that may still affect the cluster. Unlike Active, it includes the
// faults that are being injected or healed, and those whose healing failed.
func (inj *Injector) Held() []string { return inj.faults.describe(func(*attempt) bool { return true }) }

// Healing returns a description of each fault that should have ended, but is not known to be healed.
func (inj *Injector) Healing() []string {
	return inj.faults.describe(func(a *attempt) bool { return a.ended != never })
}

func (lc *lifecycle) describe(matches func(*attempt) bool) (texts []string) {
	for _, a := range lc.openAttempts() {
		if matches(a) {
			texts = append(texts, a.fault.String())
		}
	}
	return texts
}

// openAttempts returns the attempts whose faults may be affecting the cluster.
func (lc *lifecycle) openAttempts() []*attempt {
	open := lc.lastingCrashes()
	for _, s := range lc.steps {
		if s.isUnderWay() {
			open = append(open, s.attempt)
		}
	}
	return open
}

// reportFaults passes the faults in force to the callback of [Injector.OnFaults].
func (lc *lifecycle) reportFaults() {
	if lc.onFaults == nil {
		return
	}

	now := lc.cluster.Now()
	var faults nemesis.Schedule
	for _, a := range lc.openAttempts() {
		if a.isActive() {
			faults = append(faults, a.asApplied(now))
		}
	}
	lc.onFaults(faults, now)
}

// HealedBut reports whether every fault has been healed, with one exception: a fault whose healing failed with
// one of the given errors counts as healed too.
//
// The map "left" lists the nodes that those excepted faults hit. For each node, it gives the time at which the
// injector first tried to heal the fault.
func (inj *Injector) HealedBut(reasons ...error) (left map[history.NodeID]time.Duration, ok bool) {
	left = map[history.NodeID]time.Duration{}
	for _, s := range inj.faults.steps {
		if !s.isUnderWay() {
			continue
		}
		if !slices.ContainsFunc(reasons, func(reason error) bool { return errors.Is(s.attempt.healErr, reason) }) {
			return nil, false
		}
		for _, n := range s.damagedNodes() {
			left[n] = s.attempt.healBegan
		}
	}
	return left, true
}

// Owes reports whether the injector needs more time to finish its first test of one of the given kinds of fault.
// If so, the run should continue past its planned end.
//
// For example, it returns true if the run's first partition is overdue, is being injected, or has been in force
// too briefly to have tested anything.
func (inj *Injector) Owes(kinds []string) bool {
	now := inj.cluster.Now()
	isTested := func(kind string) bool {
		return slices.ContainsFunc(inj.faults.attempts, func(a *attempt) bool { return a.hasTested(kind, now) })
	}

	return inj.faults.anyStep(func(s *step) bool {
		isPending := s.isDue(now) || s.isInjected() || s.retry
		return isPending && slices.Contains(kinds, s.Fault.Kind()) && !isTested(s.Fault.Kind())
	})
}

// hasTested reports whether the attempt applied a fault of the given kind, which has ended or has been in force for
// minTimeActive.
func (a *attempt) hasTested(kind string, now time.Duration) bool {
	if !a.isApplied() || cmp.Or(a.part, a.fault).Kind() != kind {
		return false
	}
	return a.ended != never || now-a.injected >= min(a.step.For, minTimeActive)
}

// Touched lets the caller find out whether a fault has disturbed node n during some period. A fault counts if it
// lists n in nemesis.Damage.Nodes. That covers faults that stop, freeze or remove the node, CPU and memory limits,
// disk faults other than a slow disk, and user-defined faults.
//
// times is a counter that goes up whenever such a fault starts or ends on n, and "now" is true while such a fault
// is active.
//
// Call Touched at the start and at the end of the period. The node was left alone if the counter is unchanged
// and "now" is false.
func (inj *Injector) Touched(n history.NodeID) (times int, now bool) {
	damagesNode := func(s *step) bool { return slices.Contains(s.damagedNodes(), n) }
	return inj.faults.faultEvents[n], inj.faults.anyStep(damagesNode)
}

// countFaultEvent notes for [Injector.Touched] that the step's fault starts, or has been healed.
func (lc *lifecycle) countFaultEvent(s *step) {
	for _, n := range s.damagedNodes() {
		lc.faultEvents[n]++
	}
}

// othersDamageNodes reports whether the fault of another step than s may be stopping or throttling a node.
func (lc *lifecycle) othersDamageNodes(s *step) bool {
	return lc.anyStep(func(other *step) bool { return other != s && len(other.damagedNodes()) > 0 })
}
