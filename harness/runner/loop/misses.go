package loop

import (
	"errors"
	"time"

	"senkei/history"
	"senkei/nemesis"
)

// This file records the parts of the schedule that were not carried out. warnings.go words them.
//
// A repetition begins only when the previous one has been healed, so a step falls behind, and misses its last
// repetitions, if its fault takes longer than its period.

// A miss is a fault, or a number of repetitions, that did not happen as planned.
type miss struct {
	step  *step
	fault nemesis.Fault // with its targets, if it got any
	part  nemesis.Fault // the part that took effect all the same; may be nil
	why   error
	// period is when the fault should have been in force, at most.
	period history.Period

	// If due is not 0, the step began only so many of the repetitions that were due.
	begun, due int
}

func (lc *lifecycle) recordMiss(s *step, why error) { lc.recordPartialMiss(s, nil, why) }

// recordPartialMiss notes that the step's fault was not injected, except for part, which may be nil.
func (lc *lifecycle) recordPartialMiss(s *step, part nemesis.Fault, why error) {
	if s.isRoutine() && s.repetition > 0 { // other faults often get in its way; the history has each failure
		return
	}
	lc.addMiss(miss{step: s, fault: s.currentFault(), part: part, why: why})
}

func (lc *lifecycle) addMiss(m miss) {
	m.period = history.Period{From: m.step.plannedStart(), To: lc.cluster.Now() + m.step.For}
	lc.misses = append(lc.misses, m)
}

// recordBindFailure records that the injector has given up on finding targets for s.
func (lc *lifecycle) recordBindFailure(s *step, err error) {
	// Many scenes need all nodes. The user can do nothing about that, and the scene does not count as played.
	sceneLacksNodes := s.Scene != "" && len(lc.crashedNodes()) > 0
	if !sceneLacksNodes || errors.Is(err, nemesis.ErrBeyondCrashStop) {
		lc.recordMiss(s, err)
	}
}

// recordPastDeadline notes the repetitions of a waiting step that have not begun by its deadline.
func (lc *lifecycle) recordPastDeadline(s *step) {
	if s.repetition == 0 {
		lc.recordMiss(s, errPastDeadline)
		return
	}
	lc.recordMissedRepetitions(s, s.repetition, s.repetitionsDue(s.BeginBefore), errPastDeadline)
}

// recordUnreached notes the repetitions of the step that have not begun by the end of the run.
func (lc *lifecycle) recordUnreached(s *step) {
	if s.Scene != "" || s.stage == finished {
		return
	}

	begun := s.repetition
	if s.stage != waiting {
		begun++
	}
	if begun == 0 {
		lc.recordMiss(s, s.reasonNotBegun())
		return
	}
	lc.recordMissedRepetitions(s, begun, s.repetitionsDue(lc.cluster.Now()), errRunEnded)
}

// repetitionsDue returns the number of repetitions that should have begun before the given time.
func (s *step) repetitionsDue(end time.Duration) int {
	if s.Every == 0 {
		return s.Times
	}
	if s.Times == 0 {
		// An endless step is always cut short somewhere, so only whole periods count.
		return int((end - s.At) / s.Every)
	}
	return min(s.Times, int((end-s.At-1)/s.Every)+1)
}

func (lc *lifecycle) recordMissedRepetitions(s *step, begun, due int, why error) {
	isBackground := s.isRoutine() && s.Times == 0 // other faults often get in its way
	if begun >= due || isBackground {
		return
	}
	lc.addMiss(miss{step: s, fault: s.Fault, why: why, begun: begun, due: due})
}
