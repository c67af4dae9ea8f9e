package loop

import (
	"cmp"
	"slices"
	"time"

	"senkei/history"
	"senkei/nemesis"
)

// This file holds the record of the faults, and derives from it all that the injector reports of the past.

// An attempt is one injection of a step's fault, and all that came of it. A step has one for each repetition and each
// retry. Its times come in this order, and each is never until it has come:
//
//	begun         injected          ended, healBegan        healed
//	  |--------------|=====================|------------------|
//	    may be there    in force, if the       may be there
//	                    injection succeeded
type attempt struct {
	step    *step
	fault   nemesis.Fault    // with its targets chosen
	targets []history.NodeID // see nemesis.HitBy

	// These are the fields Led, Guess and Triggered of a recorded nemesis.Step.
	leader, guess history.NodeID
	triggered     string

	planned   time.Duration // when a step that waits for no events should have begun
	begun     time.Duration
	injected  time.Duration // when the fault was confirmed, or the injection failed
	ended     time.Duration // when the healing began, the injection failed, or a vanished fault was last seen
	healBegan time.Duration
	healed    time.Duration // when the healing was confirmed

	// The injection.
	isRetry     bool // the previous attempt timed out
	injectErr   error
	part        nemesis.Fault // the part of a failed injection that is known to have taken effect; may be nil
	missedPoint bool          // the fault did not meet its crash point, or the function that it stalls
	request     requestResult

	// The time in force.
	expiry     expiry
	isUnseen   bool // other faults have hidden it from every probe so far
	probes     probeState
	unobserved probeFailure // the first periodic probe that could not observe the fault
	vanished   probeFailure // the periodic probe that found the fault gone

	// The healing.
	healErr      error         // of the latest try
	healDeadline time.Duration // 0 until a try fails
	interrupted  bool          // a later fault took over nodes that this one was restarting; see start_up_faults.go
	// runtimeFailedToHeal is set if a try failed for another reason than a node that exited or stayed silent.
	runtimeFailedToHeal bool

	// A crash on a stalled disk; see stalled_restarts.go.
	handedOver []history.NodeID // of the crash: the targets that it has left to a stall
	restarts   stalledRestarts  // of the stall
}

func newAttempt(s *step, bound nemesis.Fault, leader history.NodeID, now time.Duration) *attempt {
	return &attempt{
		step: s, fault: bound, targets: nemesis.HitBy(bound), isRetry: s.injectErr != nil,
		leader: leader, guess: s.Guess, triggered: s.describeTrigger(),
		planned: s.plannedStart(), begun: now, injected: never, ended: never, healBegan: never, healed: never,
	}
}

func (a *attempt) isConfirmed() bool { return a.injected != never && a.injectErr == nil }

func (a *attempt) isActive() bool { return a.isConfirmed() && a.ended == never }

// isPartial reports whether the injection failed, but is known to have hit some of its targets.
func (a *attempt) isPartial() bool { return a.part != nil }

// isApplied reports whether the fault, or a part of it, is known to have been in force.
func (a *attempt) isApplied() bool { return a.isConfirmed() || a.isPartial() }

// isSeen reports whether the fault was applied, and a probe has seen that.
func (a *attempt) isSeen() bool { return a.isApplied() && !a.isUnseen }

// hasFired reports whether the fault took effect as it was meant to.
func (a *attempt) hasFired() bool { return a.isConfirmed() && !a.missedPoint && a.request != ignored }

// asApplied returns the record of an applied fault. One that is still in force lasts until now.
func (a *attempt) asApplied(now time.Duration) nemesis.Step {
	applied := nemesis.Step{
		Begun: a.begun, At: a.injected, Fault: cmp.Or(a.part, a.fault),
		Load: a.step.Load, Led: a.leader, Guess: a.guess, Triggered: a.triggered,
	}
	if !a.fault.Damage().Momentary {
		applied.For = min(a.ended, now) - a.injected
	}
	return applied
}

// selectAttempts returns the attempts that match, in the order in which their injections ended.
func (lc *lifecycle) selectAttempts(matches func(*attempt) bool) (found []*attempt) {
	for _, a := range lc.attempts {
		if matches(a) {
			found = append(found, a)
		}
	}
	slices.SortStableFunc(found, func(a, b *attempt) int { return cmp.Compare(a.injected, b.injected) })
	return found
}

// Attempted returns every fault whose injection began, without durations. Unlike [Injector.Applied], it includes the
// injections that failed, which may have done damage too.
func (inj *Injector) Attempted() (attempted nemesis.Schedule) {
	for _, a := range inj.faults.attempts {
		attempted = append(attempted, nemesis.Step{At: a.begun, Fault: a.fault})
	}
	return attempted
}

// Applied returns the faults that have been in force so far, with their actual times.
func (inj *Injector) Applied() (applied nemesis.Schedule) {
	// Of the faults that came into force at one instant, the one that ended first is listed first.
	attempts := inj.faults.selectAttempts((*attempt).isApplied)
	slices.SortStableFunc(attempts, func(a, b *attempt) int { return cmp.Compare(a.ended, b.ended) })

	now := inj.cluster.Now()
	for _, a := range attempts {
		applied = append(applied, a.asApplied(now))
	}
	return applied.Sorted()
}

// Seen returns the faults of [Injector.Applied] without those of [Injector.Unseen]. Only these count as tested.
func (inj *Injector) Seen() (seen nemesis.Schedule) {
	now := inj.cluster.Now()
	for _, a := range inj.faults.selectAttempts((*attempt).isSeen) {
		seen = append(seen, a.asApplied(now))
	}
	return seen
}

// Unseen returns the faults of [Injector.Applied] that no probe has seen.
func (inj *Injector) Unseen() (unseen []nemesis.UnseenFault) {
	for _, a := range inj.faults.attempts {
		if a.isUnseen {
			unseen = append(unseen, nemesis.UnseenFault{Step: a.step.id, Kind: a.fault.Kind(), At: a.begun})
		}
	}
	return unseen
}

// Partial returns the times of those faults in [Injector.Applied] that are only a part of a failed injection.
func (inj *Injector) Partial() (times []time.Duration) {
	for _, a := range inj.faults.selectAttempts((*attempt).isPartial) {
		times = append(times, a.injected)
	}
	return times
}

// Fired returns the number of a step for each time that its fault took effect. It leaves out the faults that missed their
// crash point or their function, and the requests that got no answer.
func (inj *Injector) Fired() (steps []int) {
	for _, a := range inj.faults.selectAttempts((*attempt).hasFired) {
		steps = append(steps, a.step.id)
	}
	return steps
}

// HasFired reports whether a fault of the given kind is among those of [Injector.Fired].
func (inj *Injector) HasFired(kind string) bool {
	return slices.ContainsFunc(inj.faults.attempts, func(a *attempt) bool { return a.hasFired() && a.fault.Kind() == kind })
}

// targetsOfStep returns the nodes that the latest attempt of the given step was aimed at.
func (lc *lifecycle) targetsOfStep(id int) []history.NodeID {
	for _, a := range slices.Backward(lc.attempts) {
		if a.step.id == id {
			return a.targets
		}
	}
	return nil
}
