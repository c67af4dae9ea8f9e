package loop

import (
	"slices"
	"time"

	"senkei/nemesis"
)

// This file decides when a step of the fault schedule is due. A step starts either at a fixed time, or after
// a sequence of events and delays (nemesis.Step.After). For example, a step may start 100 ms after a new
// leader is elected.

// awaitTrigger makes the step wait for its trigger. It is called before the step first runs, and again before each
// repetition. The trigger is either a fixed time, or a sequence of events such as the election of a new leader.
// Events that happened before "now" do not count.
func (s *step) awaitTrigger(now time.Duration) {
	s.awaited, s.waitStart = s.After, now
	if len(s.After) == 0 {
		s.waitStart = s.plannedStart()
	}
	s.updateDueTime()
}

// plannedStart returns the time of the current repetition, for a step that waits for no events.
func (s *step) plannedStart() time.Duration { return s.At + time.Duration(s.repetition)*s.Every }

// isPastDeadline reports whether it is too late for the step to begin a repetition.
func (s *step) isPastDeadline(now time.Duration) bool {
	return s.BeginBefore > 0 && now >= s.BeginBefore
}

// follows reports whether s is planned for the fixed end of another fault, which is not yet healed. The step then waits,
// so that a target such as "all" includes the nodes of that fault.
func (s *step) follows(other *step) bool {
	if len(s.After) > 0 || !other.hasFixedEnd() {
		return false
	}
	if s.replaces(other) { // the other one waits instead
		return false
	}

	isOnCourse := other.isInjected() || other.stage == healing
	return isOnCourse && other.plannedStart()+other.For == s.plannedStart()
}

// updateDueTime sets s.at to the time at which the step should start. If the step still has to wait for an
// event, that time is not known yet, and s.at is set to never.
func (s *step) updateDueTime() {
	s.awaited, s.waitStart = skipDelays(s.awaited, s.waitStart)
	s.at = s.waitStart
	if len(s.awaited) > 0 {
		s.at = never
	}
}

// skipDelays removes the delays from the front of a sequence such as "100 ms, a new leader, 200 ms". It returns the rest,
// and the time at which those delays have passed if they begin at start.
func skipDelays(events nemesis.Events, start time.Duration) (nemesis.Events, time.Duration) {
	for ; len(events) > 0; events = events[1:] {
		pause, timed := events[0].Pause()
		if !timed {
			break
		}
		start += pause
	}
	return events, start
}

// notify tells the steps of an event, which may start one or end its fault.
func (lc *lifecycle) notify(e nemesis.Event, now time.Duration) {
	for _, s := range lc.steps {
		if s.stage == inForce {
			s.advanceEnding(e, now)
		}
		if s.awaits(e) && now >= s.waitStart {
			s.awaited, s.waitStart = s.awaited[1:], now

			// A scene may wait for two faults to be over, which can happen in either order.
			if s.Scene != "" && len(s.awaited) > 0 && lc.wasOver(s.awaited[0]) {
				s.awaited = s.awaited[1:]
			}
			s.updateDueTime()
		}
	}
}

// wasOver reports whether e says that a step is over, and that step has been healed.
func (lc *lifecycle) wasOver(e nemesis.Event) bool {
	return e == nemesis.OfStep(e.Step(), nemesis.Over) && slices.ContainsFunc(lc.attempts, func(a *attempt) bool {
		return a.step.id == e.Step() && a.step.stage == finished
	})
}
