package loop

import (
	"fmt"
	"slices"
	"time"

	"senkei/nemesis"
	"senkei/nemesis/scenes"
)

// This file handles a store that does not go on without some of its nodes. Most scenes wait long for a takeover, in case
// the store is slow. If it has a fixed primary, those waits would use up the run.

const (
	// briefTakeoverWait is how long a scene's fault waits for a takeover that is not expected to come.
	briefTakeoverWait = 4 * time.Second
	// longTakeoverWaitMin is the shortest wait that says something about the store if no takeover comes.
	longTakeoverWaitMin = 6 * time.Second
)

// takeoverRecord sums up how the scenes' waits for a takeover have ended.
type takeoverRecord struct {
	hasFailedOver bool // the store has replaced a leader
	waitedInVain  bool // a long wait has reached its limit
	// stalledByPause is set if that has happened under a pause.
	stalledByPause bool
	// unserved is the first fault of scenes.Availability under which the majority accepted no write, or nil.
	unserved *attempt
}

// isFutile reports whether the store seems unable to replace its leader.
func (r *takeoverRecord) isFutile() bool { return r.waitedInVain && !r.hasFailedOver }

// add records a step whose fault has run its course.
func (r *takeoverRecord) add(s *step) {
	if !s.awaitsTakeover() {
		return
	}
	a := s.attempt

	// If the store reports no leader, the fault may have hit a follower. But then the store would not have stopped.
	if at := a.expiry.takeoverAt; at > 0 {
		wasSlow := at-a.injected > briefTakeoverWait
		r.hasFailedOver = r.hasFailedOver || s.hasTarget(a.leader) || wasSlow
		return
	}

	if s.For >= longTakeoverWaitMin {
		_, isPause := s.Fault.(nemesis.Pause)
		r.waitedInVain = true
		r.stalledByPause = r.stalledByPause || isPause
	}
	if s.testsMajority() && !a.expiry.othersServed && r.unserved == nil {
		r.unserved = a
	}
}

// chooseMajorityFault makes a step that tests a bare majority pause its minority instead of killing it, if an earlier pause
// has stalled the store. It leaves all other steps alone.
//
// A killed node refuses connections, but a paused one is silent. So a store whose calls have no timeout survives only the
// kill. The earlier pause does not prove that, because it was short and its load held back most writes.
func (r *takeoverRecord) chooseMajorityFault(s *step) {
	kill, isKill := s.Fault.(nemesis.Kill)
	if isKill && s.testsMajority() && r.stalledByPause {
		s.Fault = nemesis.Pause(kill)
	}
}

// awaitsTakeover reports whether the step belongs to a scene, and its fault lasts until a takeover.
func (s *step) awaitsTakeover() bool {
	return s.Scene != "" && slices.Contains(s.EndsAfter, nemesis.Takeover)
}

// testsMajority reports whether the step's fault lasts until a bare majority serves.
func (s *step) testsMajority() bool {
	return scenes.LeavesBareMajority(s.Scene) && s.awaitsTakeover()
}

// testsPromise is like testsMajority, but only for a store that has promised to serve.
func (s *step) testsPromise() bool { return s.testsMajority() && len(s.Expect) > 0 }

// limitTakeoverWait shortens the fault of s, which is about to begin, if it would probably wait in vain.
func (lc *lifecycle) limitTakeoverWait(s *step) {
	// The test of a bare majority gets its full time. It is also the second chance of a store that had a split vote.
	needsFullTime := s.testsMajority() && lc.takeovers.unserved == nil
	if !s.awaitsTakeover() || needsFullTime {
		return
	}

	// After a crash for good, the survivors may be too few to elect a leader while one of them is away.
	if lc.takeovers.isFutile() || len(lc.crashedNodes()) > 0 {
		s.For = min(s.For, briefTakeoverWait)
	}
}

// hasBrokenPromise reports whether a bare majority has failed to serve, although the store promises that it does.
func (r *takeoverRecord) hasBrokenPromise() bool {
	return r.unserved != nil && len(r.unserved.step.Expect) > 0
}

// LacksFailover reports whether the store seems unable to replace its leader.
func (inj *Injector) LacksFailover() bool { return inj.faults.takeovers.isFutile() }

// TestsPromise reports whether the current scene has begun a fault with an expectation, and is not over yet. The run
// should then continue past its planned end, or the expectation could not be decided.
func (inj *Injector) TestsPromise() bool {
	p := inj.scenes.current
	if p == nil || p.isOver {
		return false
	}
	return slices.ContainsFunc(p.steps, func(s *step) bool { return len(s.Expect) > 0 && s.attempt != nil })
}

// Outlasted reports whether the fault of the given step, counted from 1, has been in force for at least d.
func (inj *Injector) Outlasted(step int, d time.Duration) bool {
	return slices.ContainsFunc(inj.faults.attempts, func(a *attempt) bool {
		return a.step.id == step && a.isConfirmed() && a.asApplied(inj.cluster.Now()).For >= d
	})
}

// UnservedMajority returns a warning if a bare majority accepted no write, and the store does not promise that it would.
// Otherwise it returns "".
func (inj *Injector) UnservedMajority() string {
	record := &inj.faults.takeovers
	if record.unserved == nil || record.hasBrokenPromise() {
		return ""
	}

	a := record.unserved
	return fmt.Sprintf("A majority did not serve: after the fault '%s', no write succeeded for %.0f s from %.1f s on. "+
		"If the store must survive that, add `available: majority` to its promise. If it is only slow, raise times.hold.",
		a.fault, a.step.For.Seconds(), a.injected.Seconds())
}
