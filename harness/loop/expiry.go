package loop

import (
	"cmp"
	"slices"
	"time"

	"senkei/history"
	"senkei/nemesis"
)

// This file decides when a fault that is in force expires: at its limit, after the events of nemesis.Step.EndsAfter, or
// when another partition replaces it.

// expiry is the progress of a fault towards its end. It starts afresh whenever the fault comes into force.
type expiry struct {
	awaited   nemesis.Events // the rest of EndsAfter
	waitStart time.Duration  // earlier events do not count
	announced bool           // the moment nemesis.Expires has occurred

	othersServed bool          // a node that is no target has acknowledged an update that began under the fault
	takeoverAt   time.Duration // 0 until the nemesis.Takeover
}

// awaitEnding makes the fault wait for the given events, and brings its healing forward once only delays are left.
func (s *step) awaitEnding(events nemesis.Events, now time.Duration) {
	e := &s.expiry
	e.awaited, e.waitStart = skipDelays(events, now)
	if len(s.EndsAfter) > 0 && len(e.awaited) == 0 {
		s.at = min(s.at, e.waitStart)
	}
}

// advanceEnding tells the step of an event that may end its fault.
func (s *step) advanceEnding(event nemesis.Event, now time.Duration) {
	e := s.expiry
	if s.stage == inForce && len(e.awaited) > 0 && e.awaited[0] == event && now >= e.waitStart {
		s.awaitEnding(e.awaited[1:], now)
	}
}

// watchForTakeover looks for the [nemesis.Takeover] of each fault, given an operation that has just completed.
func (inj *Injector) watchForTakeover(op history.Op) {
	for _, s := range inj.steps {
		if s.stage != inForce {
			continue
		}
		e := &s.expiry
		if op.Changed() && op.Start >= s.from && !inj.isTarget(s, op.Node) {
			e.othersServed = true
		}

		// An answer alone proves nothing, because its client may have been sent on to the old leader.
		if !e.othersServed || inj.isTarget(s, inj.leader()) {
			continue
		}
		if e.takeoverAt == 0 {
			e.takeoverAt = op.End
		}
		s.advanceEnding(nemesis.Takeover, op.End)
	}
}

func (inj *Injector) isTarget(s *step, n history.NodeID) bool {
	return slices.Contains(inj.hits[s.id], n)
}

// replaces reports whether the fault of s ends that of the other step, which is in force.
func (s *step) replaces(other *step) bool {
	partition, _ := cmp.Or(s.fault, s.Fault).(nemesis.Partition) // a replay wraps its faults until they are bound
	return other.stage == inForce && partition.Replaces(other.fault)
}

// expireReplaced makes the faults due for healing that s has replaced by coming into force.
func (inj *Injector) expireReplaced(s *step, now time.Duration) {
	for _, other := range inj.steps {
		if other != s && s.replaces(other) {
			other.at = min(other.at, now)
		}
	}
}

// announceExpiry starts the steps that wait for the fault of s to expire, if it has just done so.
func (inj *Injector) announceExpiry(s *step, now time.Duration) {
	if s.stage == inForce && s.at <= now && !s.expiry.announced {
		s.expiry.announced = true
		inj.Happened(nemesis.OfStep(s.id, nemesis.Expires), now)
	}
}

// awaitsSuccessor reports whether the expired fault of s must stay until another one is in force. It does not wait for
// a fault that lacks targets, because they may be its own.
func (inj *Injector) awaitsSuccessor(s *step, now time.Duration) bool {
	return s.stage == inForce && inj.anyStep(func(next *step) bool {
		isDue := next.stage == waiting && len(next.awaited) == 0 && next.waitStart <= now && next.bindErr == nil
		if !isDue && next.stage != injecting {
			return false
		}
		return next.replaces(s) || slices.Contains(next.After, nemesis.OfStep(s.id, nemesis.Expires))
	})
}
