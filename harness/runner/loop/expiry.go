package loop

import (
	"slices"
	"time"

	"senkei/history"
	"senkei/nemesis"
)

// This file decides when a fault that is in force ends. It expires at the first of these moments:
//
//   - Its limit, nemesis.Step.For, has passed. That normally counts from the confirmation; see [step.awaitExpiry].
//   - The events and delays of nemesis.Step.EndsAfter have come, in order. For example, a fault with [takeover, 2s]
//     expires two seconds after the takeover. If there is no takeover, it lasts until its limit.
//   - A partition that replaces it has come into force.
//   - The main phase of the run is over ([Injector.Stop]), or a user ends it ([Injector.Shorten]).
//
// Its healing then begins at once, unless [lifecycle.mustPostponeHealing]. The limit of a scene's wait for a takeover
// comes from untilTakeover, in nemesis/scenes/elections.go, and [lifecycle.limitTakeoverWait] may lower it.

// expiry is the progress of a fault in force towards its end.
type expiry struct {
	awaited   nemesis.Events // the rest of EndsAfter
	waitStart time.Duration  // earlier events do not count
	announced bool           // the moment nemesis.Expires has occurred

	othersServed bool          // a node that is no target has acknowledged an update that began under the fault
	takeoverAt   time.Duration // 0 until the nemesis.Takeover
}

// awaitExpiry sets the end of a fault that has come into force just now.
func (s *step) awaitExpiry(now time.Duration) {
	s.at = max(now, s.attempt.begun+s.Onset) + s.For
	if s.hasFixedEnd() {
		// A fault that came very late must still last long enough to meet some operations.
		s.at = max(s.plannedStart()+s.For, now+min(s.For/2, minTimeActive))
	}

	s.awaitEnding(s.EndsAfter, now)
}

func (s *step) hasFixedEnd() bool { return s.FixedEnd && len(s.After) == 0 }

// shorten implements [Injector.Shorten].
func (s *step) shorten(at time.Duration) {
	s.For, s.Onset = 0, 0
	if s.stage == inForce {
		s.For, s.at = max(0, at-s.attempt.injected), at
	}
}

// awaitEnding makes the fault wait for the given events, and brings its healing forward once only delays are left.
func (s *step) awaitEnding(events nemesis.Events, now time.Duration) {
	e := &s.attempt.expiry
	e.awaited, e.waitStart = skipDelays(events, now)
	if len(s.EndsAfter) > 0 && len(e.awaited) == 0 {
		s.at = min(s.at, e.waitStart)
	}
}

// advanceEnding tells the step of an event that may end its fault, which is in force.
func (s *step) advanceEnding(event nemesis.Event, now time.Duration) {
	e := s.attempt.expiry
	isNext := len(e.awaited) > 0 && e.awaited[0] == event
	if isNext && now >= e.waitStart {
		s.awaitEnding(e.awaited[1:], now)
	}
}

// watchForTakeover looks for the [nemesis.Takeover] of each fault, given an operation that has just completed. A takeover
// needs two things: a node that is no target has acknowledged an update that began under the fault, and the latest known
// leader, if the store reports one, is no target.
func (lc *lifecycle) watchForTakeover(op history.Op) {
	for _, s := range lc.steps {
		if s.stage != inForce {
			continue
		}

		e := &s.attempt.expiry
		isNewUpdate := op.Wrote() && op.Start >= s.attempt.injected
		if isNewUpdate && !s.hasTarget(op.Node) {
			e.othersServed = true
		}

		// An answer alone proves nothing, because its client may have been sent on to the old leader.
		if !e.othersServed || s.hasTarget(lc.leader()) {
			continue
		}

		// A store may accept writes until it notices the fault, and none afterwards. That does not keep a promise.
		needsNewUpdate := s.testsPromise()
		if needsNewUpdate && !isNewUpdate {
			continue
		}

		if e.takeoverAt == 0 {
			e.takeoverAt = op.End
		}
		s.advanceEnding(nemesis.Takeover, op.End)
	}
}

// replaces reports whether the fault of s ends that of the other step, which is in force.
func (s *step) replaces(other *step) bool {
	partition, _ := s.currentFault().(nemesis.Partition) // a replay wraps its faults until they are bound
	return other.stage == inForce && partition.Replaces(other.attempt.fault)
}

// expireReplaced makes the faults due for healing that s has replaced by coming into force.
func (lc *lifecycle) expireReplaced(s *step, now time.Duration) {
	for _, other := range lc.steps {
		if other != s && s.replaces(other) {
			other.at = min(other.at, now)
		}
	}
}

// announceExpiry starts the steps that wait for the fault of s to expire, if it has just done so.
func (lc *lifecycle) announceExpiry(s *step, now time.Duration) {
	hasExpired := s.stage == inForce && s.at <= now
	if hasExpired && !s.attempt.expiry.announced {
		s.attempt.expiry.announced = true
		if !lc.stopped {
			lc.takeovers.add(s)
		}
		lc.notify(nemesis.OfStep(s.id, nemesis.Expires), now)
	}
}

// mustPostponeHealing reports whether a fault that is due for healing has to wait for another: one that is changing the
// same links, one that has taken over the nodes to restart, or one that must follow it without a gap. It also waits
// while the probes find out whether it has vanished, and for the restarts that began under a stall.
func (lc *lifecycle) mustPostponeHealing(s *step, now time.Duration) bool {
	if s.attempt.probes.mismatches > 0 || s.attempt.awaitsRestarts() {
		return true
	}
	return lc.areLinksChanging(s.attempt.fault) || lc.awaitsInterrupter(s) || lc.awaitsSuccessor(s, now)
}

// awaitsSuccessor reports whether the expired fault of s must stay until another one is in force. It does not wait for
// a fault that lacks targets, because they may be its own.
func (lc *lifecycle) awaitsSuccessor(s *step, now time.Duration) bool {
	return s.stage == inForce && lc.anyStep(func(next *step) bool {
		isAboutToBegin := next.isDue(now) && next.bindErr == nil
		if !isAboutToBegin && next.stage != injecting {
			return false
		}
		return next.replaces(s) || slices.Contains(next.After, nemesis.OfStep(s.id, nemesis.Expires))
	})
}
