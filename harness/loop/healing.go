package loop

import (
	"cmp"
	"time"

	"senkei/nemesis"
)

// This file ends the faults of an [Injector].

const (
	// Healing a fault can fail for a while, for example because a node cannot rejoin without a majority, or
	// starts slowly on a busy machine. So we retry every healRetryInterval, for up to healTimeout.
	healRetryInterval = time.Second
	healTimeout       = 2 * time.Minute
)

// heal starts to undo a fault.
func (inj *Injector) heal(s *step, now time.Duration) error {
	if inj.stopsForGood(s.fault) {
		inj.leaveCrashed(s, now)
		return nil
	}
	if err := inj.recordEnd(s, now); err != nil {
		return err
	}
	if s.healDeadline == 0 {
		s.healBegan = now
		if len(s.fault.Damage().Nodes) > 0 {
			inj.recoveryBegan = now
		}
		if s.Load == nemesis.StrandedWrites {
			inj.repairedAt = now + repairTime
		}
	}
	s.stage, s.at = healing, never
	s.interrupted = false
	inj.reportFaults()
	inj.countReshaping(s)
	inj.act("heal", s, healAndConfirm(inj.stacked(s)), func(saw string, failure error) error {
		return inj.finishHealing(s, saw, failure)
	})
	return nil
}

// recordEnd records the end of the step's fault, if it was in force.
func (inj *Injector) recordEnd(s *step, now time.Duration) error {
	if s.stage != inForce {
		return nil
	}
	inj.noteIdleStall(s)
	inj.applied = append(inj.applied, s.inForceUntil(now))
	inj.Happened(nemesis.OfStep(s.id, nemesis.Ends), now)
	return inj.recorder.Heal(s.id, s.fault.Kind(), s.fault.String(), s.fault, nil, now)
}

// finishHealing handles the result of an attempt to heal the step's fault. A failed healing is retried for a
// while, and then abandoned.
func (inj *Injector) finishHealing(s *step, saw string, failure error) error {
	now := inj.cluster.Now()
	if failure != nil && s.interrupted {
		s.stage, s.at = unhealed, now
		s.healErr, s.healDeadline = nil, 0
		return nil
	}
	if err := inj.reportProbe(s, nemesis.Healed, saw, failure); err != nil {
		return err
	}
	switch {
	case failure == nil && s.retry && !inj.stopped:
		// The injection had timed out, perhaps only because the machine was overloaded. We have now undone
		// whatever it did, so try it once more. Undoing it may have restarted nodes, so count a fault event, or
		// the restart would look unexplained.
		inj.countFaultEvent(s.fault)
		s.scheduleRetry(now)
	case failure == nil:
		inj.countFaultEvent(s.fault)
		if !s.isRoutine() { // or periodic maintenance would put off the next scene for ever
			inj.service.noteCalm(now)
		}
		inj.finishRepetition(s)
		inj.Happened(nemesis.OfStep(s.id, nemesis.Over), now)
		inj.dropFinished()
	case inj.shouldRetryHealing(s, failure, now):
		s.healDeadline = cmp.Or(s.healDeadline, now+healTimeout)
		s.stage, s.at, s.healErr = unhealed, now+healRetryInterval, failure
	default:
		s.stage = abandoned
		inj.service.noteCalm(s.healBegan)
		s.healErr = failure
		return inj.recorder.Heal(s.id, s.fault.Kind(), s.fault.String(), s.fault, failure, now)
	}
	return nil
}
