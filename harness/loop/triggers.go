package loop

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"senkei/history"
	"senkei/nemesis"
)

// This file decides when a step of the fault schedule is due. A step starts either at a fixed time, or after
// a sequence of events and delays (nemesis.Step.After). For example, a step may start 100 ms after a new
// leader is elected.
//
// A step may repeat. An injection that timed out is retried once.

// schedule makes the step wait for its trigger. It is called before the step first runs, and again before each
// repetition. The trigger is either a fixed time, or a sequence of events such as the election of a new leader.
// Events that happened before "now" do not count.
func (s *step) schedule(now time.Duration) {
	s.stage, s.awaited, s.waitStart = waiting, s.After, now
	if len(s.After) == 0 {
		s.waitStart = s.plannedStart()
	}
	s.updateDueTime()
}

// plannedStart returns the time of the current repetition, for a step that waits for no events.
func (s *step) plannedStart() time.Duration { return s.At + time.Duration(s.repetition)*s.Every }

func (s *step) hasFixedEnd() bool { return s.FixedEnd && len(s.After) == 0 }

// healingTime returns when to heal a fault that has come into force just now.
func (s *step) healingTime(now time.Duration) time.Duration {
	if s.hasFixedEnd() {
		// A fault that came very late must still last long enough to meet some operations.
		return max(s.plannedStart()+s.For, now+min(s.For/2, minTimeInForce))
	}
	return max(now, s.Begun+s.Onset) + s.For
}

// followInterval is how often a step looks whether the fault that it follows has been healed.
const followInterval = 10 * time.Millisecond

// follows reports whether s is planned for the fixed end of another fault, which is not yet healed. The step then waits,
// so that a target such as "all" includes the nodes of that fault.
func (s *step) follows(other *step) bool {
	underWay := other.stage > waiting && other.stage <= healing
	if s.replaces(other) { // the other one waits instead
		return false
	}
	return underWay && other.hasFixedEnd() && len(s.After) == 0 && other.plannedStart()+other.For == s.plannedStart()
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

// Happened notifies the steps that wait for e. Steps that become due start at the next call of Due.
func (inj *Injector) Happened(e nemesis.Event, now time.Duration) {
	if e.Step() == 0 && e != nemesis.Write {
		inj.recordBehaviour(string(e), "")
	}
	inj.notify(e, now)
}

// notify is like [Injector.Happened], but does not count e as a behaviour of the store.
func (inj *Injector) notify(e nemesis.Event, now time.Duration) {
	for _, s := range inj.steps {
		s.advanceEnding(e, now)
		waitsForEvent := s.stage == waiting && len(s.awaited) > 0
		if waitsForEvent && s.awaited[0] == e && now >= s.waitStart {
			s.awaited, s.waitStart = s.awaited[1:], now
			s.updateDueTime()
		}
	}
}

// finishRepetition finishes the step's current repetition, and schedules the next one, if any.
func (inj *Injector) finishRepetition(s *step) {
	if s.retry { // there was no time for the retry
		inj.recordMiss(s, s.injectErr)
	}
	s.reset(finished)
	s.injectErr = nil
	s.repetition++
	if s.Again(s.repetition) && !inj.stopped {
		s.schedule(inj.cluster.Now())
	}
}

// reset moves the step to the given stage, and clears the state of its latest attempt.
func (s *step) reset(to stage) {
	s.stage = to
	s.fault = nil
	s.healErr, s.healDeadline = nil, 0
	s.retry, s.interrupted = false, false
	s.closeWatch()
}

// recordFailure records a failed injection. If this is the step's first failure and it is a timeout, the step gets one
// retry, because the machine may only have been overloaded.
func (s *step) recordFailure(why error) {
	s.retry = s.injectErr == nil && errors.Is(why, context.DeadlineExceeded)
	s.injectErr = why
}

// scheduleRetry makes a step due at once, to retry a failed injection. The caller must already have healed
// whatever the failed attempt did to the cluster.
func (s *step) scheduleRetry(now time.Duration) {
	s.reset(waiting)
	s.waitStart, s.at = now, now
}

// reasonNotBegun returns the reason why the step had not begun by the end of the run.
func (s *step) reasonNotBegun() error {
	if len(s.awaited) == 0 {
		return cmp.Or(s.bindErr, s.injectErr, errEnded)
	}
	if s.awaited[0].HasTrigger() {
		return reasonNotTriggered(s.awaited[0])
	}
	if s.Written > 0 { // its event has the number of a step that is not in the user's file
		return errors.New("it waited for an earlier part of the same step, which was skipped or ran out of time")
	}
	advice := ""
	if s.awaited[0] == nemesis.NewLeader {
		advice = "; an earlier step must cause an election, such as `{at: 1s, for: 2s, fault: kill, targets: leader}`"
	}
	return fmt.Errorf("it waited for %q, which did not happen%s", string(s.awaited[0]), advice)
}

// observe implements opObserver. A completed operation matters to the injector in two ways. It shows how the
// store behaves under the current faults, which guides the choice of later fault scenarios. And if it is a
// write, it may trigger a fault that is scheduled to follow a write.
func (inj *Injector) observe(op history.Op) {
	inj.service.observe(op)
	if op.Outcome == history.OK {
		inj.recordBehaviour(string(op.In.F), op.Node)
		inj.checkGuess(op)
	}
	if op.Changed() {
		inj.Happened(nemesis.Write, op.End)
	}
	inj.watchForTakeover(op)
	inj.watchStrandedWrites(op)
}
